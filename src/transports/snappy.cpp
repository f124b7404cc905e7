#include <snappy.h>

#include "memberlist/transports.hpp"
#include "transports/snappy.hpp"

namespace memberlist::transports {

Result<void> expand_snappy(BytesView data, std::size_t output_max, Bytes& out) {
    // The highest ratio that Snappy can reach: a copy instruction of 3 bytes yields up to 64.
    constexpr std::size_t ratio_max = 22;
    const Error malformed{Errc::malformed_compression, "snappy: invalid block"};
    const std::string_view block = as_text(data);
    std::size_t claimed = 0;
    if (block.empty() || !snappy::GetUncompressedLength(block.data(), block.size(), &claimed))
        return malformed;
    if (claimed > output_max)
        return Error{Errc::limit_exceeded,
                     "decompressed message is larger than limit (" + std::to_string(output_max) + ")"};
    if (claimed / ratio_max > block.size()) return malformed;
    const std::size_t start = out.size();
    out.resize(start + claimed);
    if (snappy::RawUncompress(block.data(), block.size(), reinterpret_cast<char*>(out.data() + start)))
        return {};
    out.resize(start);
    return malformed;
}

Result<void> decompress_snappy(std::uint8_t algorithm, BytesView data, std::size_t output_max, Bytes& out) {
    constexpr std::uint8_t algorithm_snappy = 1;
    if (algorithm != algorithm_snappy) return Errc::unknown_compression;
    return expand_snappy(data, output_max, out);
}

}  // namespace memberlist::transports
