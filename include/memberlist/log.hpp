// Structured log records. The library builds them; a sink formats and writes them.
//
// Building a record does not allocate, and values are rendered only if the sink asks. Where
// Go's memberlist logs the same thing, the rendered record matches Go's line, with a few
// exceptions, so that operators can search their logs for the lines they know.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "memberlist/address.hpp"
#include "memberlist/error.hpp"
#include "memberlist/export.hpp"
#include "memberlist/text.hpp"

namespace memberlist {

// The severity of a record. Go's lines say ERR for `error`.
enum class LogLevel : std::uint8_t { trace, debug, info, warn, error };

// Returns "TRACE", "DEBUG", "INFO", "WARN" or "ERR", as in Go's lines. `level` must be one of the
// five.
MEMBERLIST_API std::string_view log_level_name(LogLevel level) noexcept;

// The value of a field. Borrows text, addresses and errors: valid only during the sink's call.
class MEMBERLIST_API LogValue {
public:
    // Text; not copied. It may come from the network.
    LogValue(std::string_view text) : value_(text) {}
    // NUL-terminated text; not copied.
    LogValue(const char* text) : value_(std::string_view(text)) {}
    // Text; not copied.
    LogValue(const std::string& text) : value_(std::string_view(text)) {}
    // An address; not copied.
    LogValue(const SocketAddress& address) : value_(&address) {}
    // An error with its detail; not copied.
    LogValue(const Error& error) : value_(&error) {}
    // An error code.
    LogValue(const std::error_code& error) : value_(error) {}
    // A signed number of any size.
    template <std::signed_integral T>
    LogValue(T number) : value_(static_cast<std::int64_t>(number)) {}
    // An unsigned number of any size.
    template <std::unsigned_integral T>
    LogValue(T number) : value_(static_cast<std::uint64_t>(number)) {}

    // Returns the value as text. Truncates text after 128 bytes and an error after 4096, as
    // render_text() does, because both may come from the network. By default, the result may
    // contain line breaks. A sink that writes lines must escape it; render() does.
    std::string to_string(TextForm form = TextForm::utf8) const;
    // Returns the whole, unmodified text if the value is text. It may be megabytes long, so
    // truncate it before you copy or print it.
    std::optional<std::string_view> whole_text() const;
    // Whether the value is an error, rather than a string, an address or a number.
    bool is_error() const;

private:
    std::variant<std::string_view, const SocketAddress*, const Error*, std::error_code, std::int64_t,
                 std::uint64_t>
        value_;
};

// One named value of a record.
struct LogField {
    std::string_view key;  ///< In snake_case; a key has the same meaning in all records.
    LogValue value;        ///< Text, an address, an error or a number.
};

// One log record. Valid only during the sink's call.
struct LogRecord {
    /// The severity, at least Config::log_level.
    LogLevel level;
    /// The message, in which "{key}" stands for the value of that field, as in "Suspect {node} has
    /// failed, no acks received".
    std::string_view message;
    /// All fields, including those that the message does not mention.
    std::span<const LogField> fields;
    /// The name of the node that wrote it.
    std::string_view node = {};
    /// The wall-clock time (Clock::time_of_day()).
    std::chrono::system_clock::time_point time = {};
};

// Renders a record as one line, without time, level or line break. Fields that the message mentions
// are inserted there; the others follow as " key=value". Values may come from hostile peers, so
// they are truncated to the same lengths as in LogValue::to_string() and escaped as
// TextForm::field. An error that the message mentions is printed without quotes where possible, as
// in Go (TextForm::sentence).
MEMBERLIST_API std::string render(const LogRecord& record);

// Receives log records. Called on the node's thread, and by Memberlist::create() before that thread
// runs; one call at a time for each node. Must not block for long, because the node waits.
using LogSink = std::function<void(const LogRecord&)>;

// Returns the line that Go's library would write: "2026/01/02 15:04:05 [WARN] memberlist: ", the
// rendered record and a line break. The time is the record's, in the local time zone. Thread-safe.
MEMBERLIST_API std::string log_line(const LogRecord& record);

// Returns a sink that writes log_line() to standard error. While standard error accepts no data,
// for example because nobody reads the pipe, lines are lost. The next line that can be written is
// followed by the number of lost lines.
MEMBERLIST_API LogSink stderr_sink();

}  // namespace memberlist
