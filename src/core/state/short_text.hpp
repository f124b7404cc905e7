// ShortText: a byte string of fixed length. Stores up to 88 bytes in place, enough for news about a
// member with a name of up to 16 bytes, an IPv4 address and no metadata. As separate heap blocks,
// such strings would be scattered and keep pages in use.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <string_view>

#include "memberlist/bytes.hpp"

namespace memberlist::core {

class ShortText {
public:
    // Joins `first` and `second`.
    ShortText(std::string_view first, BytesView second) {
        const std::size_t size = first.size() + second.size();
        if (size > near_.size()) far_ = std::make_unique_for_overwrite<std::uint8_t[]>(size);
        std::copy(second.begin(), second.end(), std::copy(first.begin(), first.end(), data()));
    }

    std::uint8_t* data() { return far_ ? far_.get() : near_.data(); }
    const std::uint8_t* data() const { return far_ ? far_.get() : near_.data(); }

private:
    std::unique_ptr<std::uint8_t[]> far_;
    std::array<std::uint8_t, 88> near_;
};

}  // namespace memberlist::core
