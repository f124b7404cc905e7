#include "memberlist/encoding.hpp"

#include <algorithm>
#include <optional>

#include "memberlist/text.hpp"

namespace memberlist {

namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";
constexpr std::string_view base64_digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

Error bad(std::string text) { return Error{Errc::invalid_argument, std::move(text)}; }

bool is_space(char c) { return std::string_view(" \t\r\n\v\f").find(c) != std::string_view::npos; }

std::optional<std::uint8_t> hex_value(char c) {
    const char lower = c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c;
    const auto value = hex_digits.find(lower);
    if (value == std::string_view::npos) return std::nullopt;
    return static_cast<std::uint8_t>(value);
}

// Decodes one group of four digits, given without its padding.
bool append_base64_group(std::string_view digits, Bytes& out) {
    std::uint32_t group = 0;
    for (std::size_t i = 0; i < 4; ++i) {
        const auto value = i < digits.size() ? base64_digits.find(digits[i]) : 0;
        if (value == std::string_view::npos) return false;
        group = group << 6 | static_cast<std::uint32_t>(value);
    }
    for (std::size_t i = 0; i + 1 < digits.size(); ++i) {
        out.push_back(static_cast<std::uint8_t>(group >> (16 - 8 * i)));
    }
    return true;
}

}  // namespace

std::string to_hex(BytesView bytes) {
    std::string text;
    text.reserve(2 * bytes.size());
    for (const auto byte : bytes) {
        text += hex_digits[byte >> 4];
        text += hex_digits[byte & 15];
    }
    return text;
}

Result<Bytes> parse_hex(std::string_view text) {
    Bytes bytes;
    std::size_t digits = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (is_space(text[i])) continue;
        const auto value = hex_value(text[i]);
        if (!value)
            return bad("not hexadecimal at character " + std::to_string(i + 1) + ": " +
                       render_text(text.substr(i, 1), 1, TextForm::quoted));
        if (digits++ % 2 == 0) bytes.push_back(0);
        bytes.back() = static_cast<std::uint8_t>(bytes.back() << 4 | *value);
    }
    if (digits % 2 != 0) return bad("has an odd number of hexadecimal digits");
    return bytes;
}

std::string to_base64(BytesView bytes) {
    std::string text;
    for (std::size_t i = 0; i < bytes.size(); i += 3) {
        const BytesView group = bytes.subspan(i, std::min<std::size_t>(3, bytes.size() - i));
        std::uint32_t bits = 0;
        for (std::size_t k = 0; k < 3; ++k) bits = bits << 8 | (k < group.size() ? group[k] : 0U);
        for (std::size_t k = 0; k < 4; ++k)
            text += k <= group.size() ? base64_digits[bits >> (18 - 6 * k) & 63] : '=';
    }
    return text;
}

Result<Bytes> parse_base64(std::string_view text) {
    Bytes bytes;
    // Reserve all memory now: the bytes may be a key, and growing would leave a copy behind.
    bytes.reserve(text.size() / 4 * 3);
    const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
    bool is_valid = text.size() % 4 == 0;
    for (std::size_t i = 0; is_valid && i < text.size(); i += 4) {
        const std::size_t digits = i + 4 == text.size() ? 4 - padding : 4;
        is_valid = append_base64_group(text.substr(i, digits), bytes);
    }
    if (!is_valid) return bad("must be base64 with padding");
    return bytes;
}

}  // namespace memberlist
