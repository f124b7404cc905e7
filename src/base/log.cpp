#include "memberlist/log.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <vector>

#include "base/fork.hpp"
#include "base/overloaded.hpp"
#include "os/process.hpp"

namespace memberlist {

std::string_view log_level_name(LogLevel level) noexcept {
    constexpr std::array<std::string_view, 5> names{"TRACE", "DEBUG", "INFO", "WARN", "ERR"};
    return names[static_cast<std::size_t>(level)];
}

std::string LogValue::to_string(TextForm form) const {
    const auto shown_error = [form](std::string_view text) {
        return render_text(text, message_bytes_shown, form);
    };
    return std::visit(Overloaded{
                          [form](std::string_view text) { return render_text(text, name_bytes_shown, form); },
                          [](const SocketAddress* address) { return address->to_string(); },
                          [&](const Error* error) {
                              return error->detail.empty() ? shown_error(error->code.message())
                                                           : shown_error(error->detail);
                          },
                          [&](const std::error_code& error) { return shown_error(error.message()); },
                          [](auto number) { return std::to_string(number); },
                      },
                      value_);
}

std::optional<std::string_view> LogValue::whole_text() const {
    const auto* const text = std::get_if<std::string_view>(&value_);
    return text == nullptr ? std::nullopt : std::optional(*text);
}

bool LogValue::is_error() const {
    return std::holds_alternative<const Error*>(value_) || std::holds_alternative<std::error_code>(value_);
}

namespace {

// Appends the record's message to `line`, with each {placeholder} replaced by its field. Marks
// those fields in `is_used`.
void append_message(const LogRecord& record, std::vector<bool>& is_used, std::string& line) {
    const auto append_literal = [&line](std::string_view text) {
        line.append(render_text(text, message_bytes_shown, TextForm::printable));
    };
    std::string_view rest = record.message;
    while (!rest.empty()) {
        const std::size_t open = rest.find('{');
        const std::size_t close = rest.find('}', std::min(open, rest.size()));
        if (close == std::string_view::npos) break;
        append_literal(rest.substr(0, open));
        const std::string_view key = rest.substr(open + 1, close - open - 1);
        rest.remove_prefix(close + 1);
        const auto field = std::find_if(record.fields.begin(), record.fields.end(),
                                        [&](const LogField& f) { return f.key == key; });
        if (field == record.fields.end()) {
            line.append("{").append(key).append("}");
            continue;
        }
        is_used[static_cast<std::size_t>(field - record.fields.begin())] = true;
        line.append(field->value.to_string(field->value.is_error() ? TextForm::sentence : TextForm::field));
    }
    append_literal(rest);
}

}  // namespace

std::string render(const LogRecord& record) {
    std::string line;
    std::vector<bool> is_used(record.fields.size());
    append_message(record, is_used, line);
    for (std::size_t i = 0; i < record.fields.size(); ++i) {
        if (is_used[i]) continue;
        line.append(" ").append(record.fields[i].key).append("=");
        line.append(record.fields[i].value.to_string(TextForm::field));
    }
    return line;
}

std::string log_line(const LogRecord& record) {
    const std::time_t time = std::chrono::system_clock::to_time_t(record.time);
    // The C library locks its time zone data, and the child of a fork must not inherit that lock.
    const NoForks no_forks;
    const std::tm local = os::local_time(time);
    std::array<char, 32> stamp{};
    const std::size_t length = std::strftime(stamp.data(), stamp.size(), "%Y/%m/%d %H:%M:%S", &local);

    std::string line(stamp.data(), length);
    line.append(" [").append(log_level_name(record.level)).append("] memberlist: ");
    return line.append(render(record)).append("\n");
}

}  // namespace memberlist
