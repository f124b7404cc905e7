// Makes text from the network safe to print. Names, payloads and error texts are chosen by peers:
// they may contain any bytes, and megabytes of them.
//
// The library calls render_text() for log lines and for errors that quote a peer. Call it where
// your program prints names or payloads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "memberlist/export.hpp"

namespace memberlist {

/// The library shows this many bytes of a name. Pass a constant such as this to render_text().
inline constexpr std::size_t name_bytes_shown = 128;
/// The library shows this many bytes of a payload.
inline constexpr std::size_t payload_bytes_shown = 256;
/// The library shows this many bytes of a peer's error text.
inline constexpr std::size_t error_bytes_shown = 512;
/// The library shows this many bytes of a whole error message, which may quote several peers.
inline constexpr std::size_t message_bytes_shown = 4096;

// How bytes that cannot be printed are shown.
enum class TextForm : std::uint8_t {
    /// Valid UTF-8: bytes that are not valid become U+FFFD. Control characters are kept, so use
    /// this only for formats that escape them, such as JSON.
    utf8,
    /// One line. Printable ASCII and the character "…" are kept; all other bytes become "\xHH".
    printable,
    /// As `printable`, in quotes, with quotes and backslashes escaped.
    quoted,
    /// The value in `key=value` output, such as `node=NAME`: quoted if it is empty or contains
    /// spaces, quotes, backslashes, "=" or bytes that are not printable.
    field,
    /// A part of a sentence: quoted if it contains "=" or bytes that are not printable.
    sentence,
};

// Returns `text` in the given form. If it is longer than `limit` bytes, returns its beginning,
// which never ends inside a UTF-8 sequence, and "… N bytes", where N is the size of `text`. No form
// escapes a "…" that `text` itself contains. The cost depends on `limit`, not on the size of
// `text`. Thread-safe.
MEMBERLIST_API std::string render_text(std::string_view text, std::size_t limit, TextForm form);

}  // namespace memberlist
