// The encoding of Serf's RPC, for the client and the agent: msgpack values, one after the other,
// without lengths. Accepts every form that go-msgpack decodes into a field of Go's type. No I/O.
#pragma once

#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <type_traits>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/error.hpp"

namespace memberlist::serf::rpc {

// A decoded msgpack value. Objects sort their keys, as Go does.
using Value = nlohmann::json;

// Splits what the peer sends into values.
class Reader {
public:
    // `value_bytes_max`: the longest value to wait for.
    explicit Reader(std::size_t value_bytes_max) : value_bytes_max_(value_bytes_max) {}

    static constexpr std::size_t depth_max = 64;

    std::size_t value_bytes_max() const { return value_bytes_max_; }
    void set_value_bytes_max(std::size_t bytes) { value_bytes_max_ = bytes; }

    void add(BytesView bytes) { append(input_, bytes); }
    // Takes the next value and returns `ok`. Returns `truncated` if more bytes are needed, and
    // another error if the bytes are malformed, nested too deeply or too long.
    Errc next(Value& value);

private:
    Errc measure();

    std::size_t value_bytes_max_;
    Bytes input_;
    // The progress of measure(): bytes seen, and how many values are still to come at each level.
    std::size_t seen_ = 0;
    std::vector<std::uint64_t> open_{1};
};

// Encodes a request to the agent. `body` is null if the request has no body.
Bytes request(std::uint64_t id, std::string_view command, const Value& body);
// A message to the client: an answer to the request `id`, or a record of the stream that it
// started. `body`: null if there is none.
Bytes message(std::uint64_t id, const std::string& error, const Value& body);

// Bytes as Go writes them: null if there are none.
Value binary(BytesView bytes);

// Returns a struct as an object. It may also arrive as null, or as an array of its fields in the
// order of `fields`, whose names are separated by spaces. Throws nlohmann::json::exception for any
// other value. Go: decode.go kStruct.
Value as_struct(Value value, std::string_view fields);

// These functions read one field of a struct. A field that is missing or null is empty. Each throws
// nlohmann::json::exception, whose text names the field, if the field has an unexpected type or is
// out of range.
std::string text_of(const Value& value, const char* field);
bool flag_of(const Value& value, const char* field);
std::vector<std::string> texts_of(const Value& value, const char* field);
std::map<std::string, std::string> map_of(const Value& value, const char* field);
// Returns the field, or 0 if it is empty.
Value number_between(const Value& value, const char* field, std::int64_t least, std::uint64_t most);
template <class Number>
Number number_of(const Value& value, const char* field) {
    if constexpr (std::is_integral_v<Number>) {
        using Limits = std::numeric_limits<Number>;
        return number_between(value, field, static_cast<std::int64_t>(Limits::min()),
                              static_cast<std::uint64_t>(Limits::max()))
            .template get<Number>();
    } else {
        const auto found = value.find(field);
        return found == value.end() || found->is_null() ? Number{} : found->template get<Number>();
    }
}

}  // namespace memberlist::serf::rpc
