// FieldScan: finds the fields of an encoded struct that may be too large to be read at once. Reads
// a limited number of values per call, and nothing twice, however deeply they are nested.
//
// Accepts a map in any order, or nil. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "memberlist/bytes.hpp"
#include "msgpack/value_head.hpp"

namespace memberlist::serf {

class FieldScan {
public:
    static constexpr std::size_t names_max = 6;

    // `names` are the names of the fields to find in `input`. Both outlive this object.
    FieldScan(std::span<const std::string_view> names, BytesView input);

    // Reads up to `values` values, and subtracts the number that it has read from `values`. Returns
    // whether the scan is complete.
    bool advance(std::size_t& values);
    // Whether the input is malformed or ends too early.
    bool has_failed() const { return has_failed_; }
    // The encoded value of a field, by the position of its name; empty if the struct does not have
    // it.
    BytesView operator[](std::size_t name) const { return fields_.at(name); }
    // The bytes after the struct.
    BytesView rest() const { return rest_; }

private:
    std::optional<msgpack::ValueHead> take();
    void begin_field();
    void skip_value();

    std::span<const std::string_view> names_;
    std::array<BytesView, names_max> fields_;
    BytesView rest_;
    std::uint64_t fields_left_ = 0;
    // The current field: its name, where its value begins, and how many values it still has.
    std::size_t name_ = 0;
    BytesView value_;
    std::uint64_t values_left_ = 0;
    bool has_failed_ = false;
};

}  // namespace memberlist::serf
