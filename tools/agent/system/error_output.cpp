#include "agent/system/error_output.hpp"

#include <unistd.h>

#include <functional>
#include <nlohmann/json.hpp>

#include "io/line_queue.hpp"
#include "io/standard_streams.hpp"
#include "status/name_text.hpp"
#include "text/iso_time.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

// At debug level, peers can cause any number of lines. This bounds how fast they fill a disk.
constexpr std::size_t log_bytes_per_second = 1024 * 1024;
constexpr std::size_t log_burst_bytes = 64 * log_bytes_per_second;

std::string dropped_line(tools::LineClock::Time time, std::size_t count) {
    const LogField field{"count", count};
    return log_line(
        {LogLevel::warn,
         "{count} lines were dropped here, because standard error was full or there were too many",
         {&field, 1},
         {},
         time});
}

// Puts the node's name first, like the prefix of a Go logger, so that the rest equals Go's line.
std::string text_line(const LogRecord& record, const std::string& line) {
    return render_text(record.node, name_bytes_shown, TextForm::field) + " " + line;
}

std::string json_line(const LogRecord& record) {
    nlohmann::ordered_json json{{"time", tools::iso_time(record.time)},
                                {"level", log_level_name(record.level)},
                                {"node", status::name_text(record.node)},
                                {"message", render(record)}};
    for (const LogField& field : record.fields) {
        const auto text = field.value.whole_text();
        json["fields"][std::string(field.key)] = text ? status::name_text(*text) : field.value.to_string();
    }
    return tools::json_text(json) + "\n";
}

// Never destroyed: other threads may still print while the process ends.
tools::LineQueue& lines() {
    static auto* const queue = new tools::LineQueue({.descriptor = STDERR_FILENO,
                                                     .bytes_per_second = log_bytes_per_second,
                                                     .burst_bytes = log_burst_bytes,
                                                     .dropped_line = dropped_line});
    return *queue;
}

// Returns the function that formats the messages of complain(). error_log() replaces it. It is
// never destroyed, because a signal or the deadline of a stop may come while the process ends.
std::function<std::string(const std::string&, LogLevel)>& complaint_line() {
    static auto* const line = new std::function<std::string(const std::string&, LogLevel)>(
        [](const std::string& message, LogLevel) { return tools::complaint("memberlist-agent", message); });
    return *line;
}

}  // namespace

std::string record_line(OutputFormat format, const LogRecord& record) {
    return format == OutputFormat::json ? json_line(record) : text_line(record, log_line(record));
}

std::string go_agent_line(const LogRecord& record) {
    const std::string empty = log_line({record.level, {}, {}, {}, record.time});
    return empty.substr(0, empty.find(']')) + "] " + std::string(record.message) + '\n';
}

void print_go_agent_line(OutputFormat format, const LogRecord& record) {
    lines().push(format == OutputFormat::json ? json_line(record) : text_line(record, go_agent_line(record)));
}

LogSink error_log(OutputFormat format, const std::string& node) {
    complaint_line() = [format, node](const std::string& message, LogLevel level) {
        const std::string text = render_text(message, message_bytes_shown, TextForm::printable);
        return record_line(format, {level, text, {}, node, std::chrono::system_clock::now()});
    };
    return [format](const LogRecord& record) { lines().push(record_line(format, record)); };
}

void complain(const std::string& message, LogLevel level) { lines().push(complaint_line()(message, level)); }

void finish_errors(std::chrono::milliseconds limit) { lines().finish(limit); }

}  // namespace memberlist::agent
