#include "serf/core/snapshot.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "base/plain_text.hpp"

namespace memberlist::serf {

namespace {

constexpr std::string_view alive = "alive: ";
constexpr std::string_view not_alive = "not-alive: ";
constexpr std::string_view answered = "# answered: ";
constexpr std::string_view failed = "# failed: ";
constexpr std::string_view clock = "clock: ";
constexpr std::string_view event_clock = "event-clock: ";
constexpr std::string_view query_clock = "query-clock: ";
constexpr std::string_view coordinate = "coordinate: ";  // written by old versions
constexpr std::array line_beginnings{alive, not_alive,   answered,    failed,
                                     clock, event_clock, query_clock, coordinate};

// After a power failure, a file can have zeros in place of its last lines.
constexpr std::string_view padding(" \t\r\0", 4);

// Returns whether `line` begins with `prefix`, and removes it.
bool take(std::string_view& line, std::string_view prefix) {
    if (!line.starts_with(prefix)) return false;
    line.remove_prefix(prefix.size());
    return true;
}

std::string_view trim_end(std::string_view text) {
    return text.substr(0, text.find_last_not_of(padding) + 1);
}

// Removes the padding before a line and a carriage return after it. Blanks at the end stay, because
// they may belong to a name.
std::string_view bare_line(std::string_view line) {
    line.remove_prefix(std::min(line.find_first_not_of(padding), line.size()));
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

bool read_time(std::string_view text, LamportTime& time) {
    const auto read = parse_number<LamportTime>(trim_end(text));
    if (read) time = *read;
    return read.has_value();
}

// Splits "NAME ADDRESS" at the last space: a name may contain spaces, an address cannot.
std::optional<SnapshotMember> read_member(std::string_view text) {
    text = trim_end(text);
    const std::size_t space = text.rfind(' ');
    if (space == std::string_view::npos) return std::nullopt;
    return SnapshotMember{.name = std::string(text.substr(0, space)),
                          .address = std::string(text.substr(space + 1))};
}

bool read_node(std::string_view text, bool has_failed, Snapshot& snapshot) {
    const auto member = read_member(text);
    if (!member) return false;
    (has_failed ? snapshot.nodes : snapshot.failed).erase(member->name);
    (has_failed ? snapshot.failed : snapshot.nodes).insert_or_assign(member->name, member->address);
    return true;
}

bool read_record(std::string_view line, bool keeps_left, Snapshot& snapshot) {
    if (take(line, alive)) return read_node(line, false, snapshot);
    if (take(line, failed)) return read_node(line, true, snapshot);
    if (take(line, not_alive)) {
        snapshot.nodes.erase(std::string(line));
        snapshot.failed.erase(std::string(line));
        return true;
    }
    if (take(line, answered)) {
        snapshot.answered.emplace(line);
        return true;
    }
    if (take(line, clock)) return read_time(line, snapshot.clocks.clock);
    // A process that is leaving still writes clocks after its "leave" line. Those clocks keep their
    // mark in `snapshot.doubted`; only the clocks of the next process clear it. The lines of the
    // next process begin with a member line for itself.
    const bool is_next_run = !snapshot.nodes.empty();
    if (take(line, query_clock)) {
        if (!read_time(line, snapshot.clocks.query_clock)) return false;
        if (is_next_run) snapshot.doubted.query_clock = false;
        return true;
    }
    if (take(line, event_clock)) {
        if (!read_time(line, snapshot.clocks.event_clock)) return false;
        if (is_next_run) snapshot.doubted.event_clock = false;
        snapshot.has_event_clock = true;
        return true;
    }
    if (trim_end(line) != snapshot_leave) return line.starts_with(coordinate);
    if (!keeps_left) {
        snapshot.nodes.clear();
        snapshot.failed.clear();
        snapshot.answered.clear();
        snapshot.doubted = {.event_clock = true, .query_clock = true};
    }
    return true;
}

void read_line(std::string_view whole, bool keeps_left, Snapshot& snapshot) {
    const std::string_view line = bare_line(whole);
    if (read_record(line, keeps_left, snapshot)) {
        ++snapshot.known_lines;
    } else if (!line.empty()) {
        if (!line.starts_with('#')) ++snapshot.unknown_lines;
        const auto begins = [&](std::string_view beginning) { return line.starts_with(beginning); };
        if (std::ranges::none_of(line_beginnings, begins)) snapshot.foreign_text.append(whole).append("\n");
    }
}

// Whether a "NAME ADDRESS" line was cut off. A port that has lost digits is recognized only if an
// earlier line has the whole address.
bool is_cut_member(std::string_view text, const Snapshot& snapshot) {
    const auto member = read_member(text);
    if (!member || !SocketAddress::parse(member->address)) return true;
    const auto earlier = snapshot.nodes.find(member->name);
    return earlier != snapshot.nodes.end() && earlier->second != member->address &&
           earlier->second.starts_with(member->address);
}

// Whether a last line without a line break is only the first part of a snapshot's line. It may
// also be whole, if an editor has saved the file, or no snapshot's line at all.
bool is_cut(std::string_view line, const Snapshot& snapshot) {
    line = trim_end(bare_line(line));
    const auto is_cut_time = [&](LamportTime earlier) {
        LamportTime time = 0;
        return !read_time(line, time) || time < earlier;
    };
    if (take(line, alive) || take(line, failed)) return is_cut_member(line, snapshot);
    if (take(line, clock)) return is_cut_time(snapshot.clocks.clock);
    if (take(line, event_clock)) return is_cut_time(snapshot.clocks.event_clock);
    if (take(line, query_clock)) return is_cut_time(snapshot.clocks.query_clock);
    const auto is_begun = [&](std::string_view word) { return word != line && word.starts_with(line); };
    return is_begun(snapshot_leave) || std::ranges::any_of(line_beginnings, is_begun);
}

}  // namespace

std::string snapshot_line(const KnownMember& member) {
    if (member.status == MemberStatus::left) return snapshot_line_to_forget(member.name);
    return snapshot_line(SnapshotMember{.name = member.name,
                                        .address = member.address.to_string(),
                                        .has_answered = member.has_answered,
                                        .has_failed = member.status == MemberStatus::failed});
}

std::string snapshot_line(const SnapshotMember& member) {
    std::string lines;
    if (member.has_answered) lines.append(answered).append(member.name).append("\n");
    if (member.has_failed) lines.append(not_alive).append(member.name).append("\n");
    lines.append(member.has_failed ? failed : alive).append(member.name).append(" ").append(member.address);
    return lines;
}

std::string snapshot_line_to_forget(const std::string& name) { return std::string(not_alive) + name; }

std::string snapshot_lines(const SnapshotClocks& clocks, const SnapshotClocks& before) {
    std::string lines;
    const auto add = [&](std::string_view name, LamportTime now, LamportTime then) {
        if (now != then) lines.append(name).append(std::to_string(now)).append("\n");
    };
    add(clock, clocks.clock, before.clock);
    add(event_clock, clocks.event_clock, before.event_clock);
    add(query_clock, clocks.query_clock, before.query_clock);
    return lines;
}

Snapshot parse_snapshot(std::string_view text, bool keeps_left) {
    Snapshot snapshot;
    take(text, "\xef\xbb\xbf");  // the byte order mark
    for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
        read_line(text.substr(0, end), keeps_left, snapshot);
        text.remove_prefix(end + 1);
    }
    if (is_cut(text, snapshot)) {
        snapshot.cut_bytes = text.size();
    } else {
        read_line(text, keeps_left, snapshot);
    }
    return snapshot;
}

}  // namespace memberlist::serf
