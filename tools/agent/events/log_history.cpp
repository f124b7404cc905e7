#include "agent/events/log_history.hpp"

#include <algorithm>
#include <cctype>
#include <iterator>
#include <utility>

#include "agent/system/error_output.hpp"

namespace memberlist::agent {

namespace {

std::string without_line_break(std::string line) {
    line.pop_back();
    return line;
}

std::string lost_line(std::uint64_t count) {
    const LogField field{"count", count};
    return without_line_break(
        log_line({LogLevel::warn,
                  "{count} log lines of any level were dropped here, because there were too many",
                  {&field, 1},
                  {},
                  std::chrono::system_clock::now()}));
}

}  // namespace

// Go: serf.go handleNodeJoin, handleNodeLeave, handleNodeUpdate, reap.
std::string member_note(serf::MemberChange change, const serf::Member& member) {
    const std::string name = render_text(member.name, name_bytes_shown, TextForm::sentence);
    const std::string with_address = name + ' ' + member.address.ip.to_string();
    switch (change) {
        case serf::MemberChange::join: return "serf: EventMemberJoin: " + with_address;
        case serf::MemberChange::leave: return "serf: EventMemberLeave: " + with_address;
        case serf::MemberChange::failed: return "serf: EventMemberFailed: " + with_address;
        case serf::MemberChange::update: return "serf: EventMemberUpdate: " + name;
        case serf::MemberChange::reap: return "serf: EventMemberReap: " + name;
    }
    return {};
}

LogSink LogHistory::keep(LogSink next) {
    return [this, next = std::move(next)](const LogRecord& record) {
        next(record);
        if (record.level > LogLevel::debug || admit(debug_lines_, record.time))
            add(record.level, without_line_break(log_line(record)));
    };
}

void LogHistory::note(const std::string& text) {
    const auto now = std::chrono::system_clock::now();
    if (!admit(notes_, now)) return;
    add(LogLevel::info, without_line_break(go_agent_line({LogLevel::info, text, {}, {}, now})));
}

// Go: agent.go eventLoop.
void LogHistory::note(const serf::Event& event) {
    const auto received = [this](const char* kind, std::string_view name) {
        note("agent: Received event: " + (kind + render_text(name, name_bytes_shown, TextForm::sentence)));
    };
    if (const auto* members = std::get_if<serf::MemberEvent>(&event)) {
        for (const serf::Member& member : members->members) note(member_note(members->change, member));
        received("", member_change_name(members->change));
    }
    if (const auto* user = std::get_if<serf::UserEvent>(&event)) received("user-event: ", user->name);
    if (const auto* query = std::get_if<serf::Query>(&event)) received("query: ", query->name);
}

// Returns whether `quota` allows another line in this second. Called on the node's thread, before
// the line is formatted. A refused line still uses up a number, so readers can see how many are
// missing.
bool LogHistory::admit(Quota& quota, std::chrono::system_clock::time_point time) {
    const std::lock_guard lock(mutex_);
    const auto second = std::chrono::floor<std::chrono::seconds>(time);
    if (std::exchange(quota.second, second) != second) quota.lines = 0;
    if (quota.lines == quota.lines_per_second) {
        ++last_;
        return false;
    }
    ++quota.lines;
    return true;
}

void LogHistory::add(LogLevel level, std::string line) {
    constexpr std::size_t lines_max = 512;  // Go's agent keeps the same number of lines.
    {
        const std::lock_guard lock(mutex_);
        lines_.push_back({++last_, level, std::move(line)});
        if (lines_.size() > lines_max) lines_.pop_front();
    }
    watchers_.notify();
}

std::vector<LogHistory::Line> LogHistory::after(std::uint64_t number) const {
    const std::lock_guard lock(mutex_);
    const auto first =
        std::find_if(lines_.begin(), lines_.end(), [&](const Line& line) { return line.number > number; });
    return {first, lines_.end()};
}

Result<LogReader> LogReader::create(const LogHistory& log, std::string level) {
    std::transform(level.begin(), level.end(), level.begin(),
                   [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
    for (const LogLevel known :
         {LogLevel::trace, LogLevel::debug, LogLevel::info, LogLevel::warn, LogLevel::error}) {
        if (log_level_name(known) == level) return LogReader(log, known);
    }
    return Error{Errc::invalid_argument, "Unknown log level: " + level};
}

std::vector<std::string> LogReader::next() {
    std::vector<std::string> lines;
    for (LogHistory::Line& line : log_->after(last_line_)) {
        const std::uint64_t lost = line.number - last_line_ - 1;
        if (last_line_ != 0 && lost != 0) lines.push_back(lost_line(lost));
        last_line_ = line.number;
        if (line.level >= level_) lines.push_back(std::move(line.text));
    }
    return lines;
}

}  // namespace memberlist::agent
