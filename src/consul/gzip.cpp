#include "consul/gzip.hpp"

#include <algorithm>
#include <boost/beast/zlib/inflate_stream.hpp>
#include <boost/crc.hpp>
#include <optional>

namespace memberlist::consul {

namespace {

namespace zlib = boost::beast::zlib;

// The checksum and the size of the text, four bytes each.
constexpr std::size_t trailer_bytes = 8;

Error broken_gzip() { return {Errc::malformed_message, "the answer's gzip is broken"}; }

std::uint32_t little_endian(std::string_view bytes) {
    std::uint32_t number = 0;
    for (std::size_t i = 0; i < bytes.size(); ++i)
        number |= std::uint32_t{static_cast<std::uint8_t>(bytes[i])} << (8 * i);
    return number;
}

// Strips the gzip header, and returns what follows: the compressed blocks and the trailer.
std::optional<std::string_view> without_header(std::string_view member) {
    constexpr std::size_t fixed_bytes = 10;
    constexpr unsigned has_header_checksum = 2;
    constexpr unsigned has_extra = 4;
    constexpr unsigned has_name = 8;
    constexpr unsigned has_comment = 16;
    if (member.size() < fixed_bytes || !member.starts_with("\x1f\x8b\x08")) return std::nullopt;
    const unsigned flags = static_cast<std::uint8_t>(member[3]);
    std::size_t end = fixed_bytes;
    if ((flags & has_extra) != 0) end += 2 + little_endian(member.substr(end, 2));
    for (const unsigned has_text : {has_name, has_comment}) {
        if ((flags & has_text) != 0) end = std::min(member.find('\0', end), member.size()) + 1;
    }
    if ((flags & has_header_checksum) != 0) end += 2;
    if (end + trailer_bytes > member.size()) return std::nullopt;
    return member.substr(end);
}

// The inflater looks a few bits ahead, so `blocks` includes the trailer.
Result<std::string> inflate(std::string_view blocks, std::size_t bytes_max) {
    zlib::inflate_stream inflater;
    zlib::z_params progress{};
    progress.next_in = blocks.data();
    progress.avail_in = blocks.size();
    std::string piece(std::size_t{64} << 10, '\0');
    std::string text;
    for (boost::beast::error_code error; error != zlib::error::end_of_stream;) {
        progress.next_out = piece.data();
        progress.avail_out = piece.size();
        inflater.write(progress, zlib::Flush::none, error);
        // The inflater leaves output space unused only at the end, at a fault, or for lack of
        // input.
        const bool is_stuck = error || progress.avail_out > 0;
        if (is_stuck && error != zlib::error::end_of_stream) return broken_gzip();
        const std::size_t size = piece.size() - progress.avail_out;
        if (size > bytes_max - text.size()) return Errc::limit_exceeded;
        text.append(piece, 0, size);
    }
    return text;
}

}  // namespace

Result<std::string> gunzip(std::string_view compressed, std::size_t bytes_max) {
    const auto blocks = without_header(compressed);
    if (!blocks) return broken_gzip();
    auto text = inflate(*blocks, bytes_max);
    if (!text) return text;
    const std::string_view trailer = blocks->substr(blocks->size() - trailer_bytes);
    boost::crc_32_type checksum;
    checksum.process_bytes(text->data(), text->size());
    if (little_endian(trailer.substr(0, 4)) != checksum.checksum() ||
        little_endian(trailer.substr(4)) != static_cast<std::uint32_t>(text->size()))
        return broken_gzip();
    return text;
}

}  // namespace memberlist::consul
