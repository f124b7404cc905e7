// Writer: appends msgpack values to a buffer; encoded_value.hpp has their forms.
//
// The output is complete only after finish(): until then it may have spare bytes at its end,
// because growing it for each value would take longer than writing the values.
#pragma once

#include <cstdint>
#include <string_view>

#include "memberlist/bytes.hpp"
#include "msgpack/encoded_value.hpp"

namespace memberlist::msgpack {

class Writer {
public:
    // Appends to `out`, which must outlive this object and not change until finish().
    explicit Writer(Bytes& out) : out_(out), size_(out.size()) {}
    void finish() {
        if (size_ != out_.size()) out_.resize(size_);
    }

    void write_nil() { append(nil_head); }
    void write_array_head(std::uint32_t elements) { append(array_head(elements)); }
    void write_map_head(std::uint32_t entries) { append(map_head(entries)); }
    // The head of text or bytes; the caller appends the content after finish().
    void write_raw_head(std::uint32_t size) { append(raw_head(size)); }

    // Writes a number, text or bytes.
    template <class T>
    void write(const T& value) {
        append(value);
    }
    template <class T>
    void write(const T*) = delete;  // would silently convert to bool

    // For values written with put(): returns where the next `bytes` bytes go. Call end_at() with
    // the end of what was written there.
    std::uint8_t* room_for(std::size_t bytes) {
        if (out_.size() - size_ < bytes) out_.resize(size_ + bytes);
        return out_.data() + size_;
    }
    void end_at(const std::uint8_t* end) { size_ = static_cast<std::size_t>(end - out_.data()); }

private:
    template <class T>
    void append(const T& value) {
        const std::size_t bytes = encoded_bytes(value);
        if (out_.size() - size_ < bytes) add_spare_room(bytes);
        end_at(put(out_.data() + size_, value));
    }
    void add_spare_room(std::size_t bytes);

    Bytes& out_;
    std::size_t size_;  // the end of the written bytes in `out_`
};

}  // namespace memberlist::msgpack
