#include "doctor/pace_diagnosis.hpp"

#include <algorithm>

#include "doctor/finding_text.hpp"
#include "doctor/loss_diagnosis.hpp"
#include "doctor/stall_diagnosis.hpp"

namespace memberlist::tools {

namespace {

// When a member pings another at our request, it drops an answer that takes longer than its own
// probe timeout, so we never see that answer. Members do not tell us their timeout. These limits
// assume 500 ms, the default, and 100 ms, as with Config::fast(), less a fifth for the network
// between the two members.
constexpr std::chrono::milliseconds relayed_delay_max{400};
constexpr std::chrono::milliseconds fast_relayed_delay_max{80};

// How promptly a member has answered.
struct Timing {
    Pace pace = Pace::steady;
    Duration slowest_answer{};

    bool is_unsteady() const { return pace != Pace::steady; }
    bool is_too_slow_for_relays() const { return is_unsteady() || slowest_answer >= relayed_delay_max; }
    // A connection takes two round trips: one to open it, and one for the question.
    bool is_too_slow_for_streams(Duration timeout) const {
        return is_unsteady() || 2 * slowest_answer >= timeout;
    }
};

// The worst timing that the member may have had, which excuses a silence.
Timing possible_timing(const Observations& seen, const ObservedMember& member) {
    return {shares_stall(seen, member) ? Pace::late : member.pace, member.slowest_answer};
}

// The timing without what our own stalls may have added. Only this much is blamed on the member.
Timing proven_timing(const Observations& seen, const ObservedMember& member) {
    if (shares_stall(seen, member)) return {};
    const Duration slowest = std::max(member.slowest_answer - seen.own_stall, Duration::zero());
    const bool may_be_our_timeout =
        slowest <= seen.timeout && (has_stalled(seen) || member.slowest_answer > seen.timeout);
    return {may_be_our_timeout ? Pace::steady : member.pace, slowest};
}

bool has_failed_path(const Observations& seen, std::size_t member) {
    return std::ranges::any_of(seen.paths, [&](const ObservedPath& path) {
        const bool both_answer =
            seen.members[path.from].answers_packets && seen.members[path.to].answers_packets;
        const bool works = path.is_answered || (path.passes_forward == true && path.passes_back == true);
        return (path.from == member || path.to == member) && both_answer && !works;
    });
}

// Returns the names of the tests that got no answer, and are inconclusive if this member has that
// timing.
std::vector<std::string> tests_without_result(const Observations& seen, std::size_t index,
                                              const Timing& timing) {
    const ObservedMember& member = seen.members[index];
    std::vector<std::string> tests;
    if (timing.is_unsteady() && member.answers_packets && member.packet_bytes < seen.packet_bytes)
        tests.emplace_back("large packets");
    if (has_timed_out(member.stream) && timing.is_too_slow_for_streams(seen.timeout))
        tests.emplace_back("connections");
    if (timing.is_unsteady() && member.dials_back == false) tests.emplace_back("the way back");
    if (timing.is_too_slow_for_relays() && has_failed_path(seen, index))
        tests.emplace_back("the paths to other members");
    return tests;
}

std::string symptom_of(const Timing& timing) {
    if (timing.pace == Pace::stopped) return "answered at first, but stopped during the check";
    const auto slowest = std::chrono::duration_cast<std::chrono::milliseconds>(timing.slowest_answer);
    const bool is_measured = slowest >= std::chrono::milliseconds(100);
    return is_measured ? "is slow: an answer took " + std::to_string(slowest.count()) + " ms"
                       : "is slow: it answers, but not always in time";
}

// Returns the median of the slowest answers of the members that answer pings.
Duration usual_delay(const Observations& seen) {
    std::vector<Duration> delays;
    for (const ObservedMember& member : seen.members) {
        if (member.answers_packets) delays.push_back(member.slowest_answer);
    }
    if (delays.empty()) return Duration::zero();
    const auto median = delays.begin() + (std::ssize(delays) - 1) / 2;
    std::ranges::nth_element(delays, median);
    return *median;
}

}  // namespace

LateMembers late_members(const Observations& seen) {
    // A quarter of our default timeout is the members' default probe timeout.
    const Duration late_from = usual_delay(seen) + seen.timeout / 4;
    LateMembers late;
    for (const ObservedMember& member : seen.members) {
        const Timing timing = proven_timing(seen, member);
        if (timing.pace == Pace::late || timing.slowest_answer >= late_from) late.insert(&member);
    }
    return late;
}

bool pace_explains_stream(const Observations& seen, const ObservedMember& member) {
    return has_timed_out(member.stream) &&
           possible_timing(seen, member).is_too_slow_for_streams(seen.timeout);
}

bool pace_explains_path(const Observations& seen, const ObservedPath& path) {
    return possible_timing(seen, seen.members[path.from]).is_too_slow_for_relays() ||
           possible_timing(seen, seen.members[path.to]).is_too_slow_for_relays();
}

std::string doubt_about_paths(const Observations& seen, const std::vector<std::string>& ends) {
    const ObservedMember* slowest = nullptr;
    for (const ObservedMember& member : seen.members) {
        if (std::ranges::find(ends, member.name) == ends.end()) continue;
        if (slowest == nullptr || member.slowest_answer > slowest->slowest_answer) slowest = &member;
    }
    if (slowest == nullptr || slowest->slowest_answer < fast_relayed_delay_max) return {};
    const auto delay = std::chrono::duration_cast<std::chrono::milliseconds>(slowest->slowest_answer);
    return "An answer of " + shown(slowest->name) + " took " + std::to_string(delay.count()) +
           " ms. If the members' probe timeout is that short, as with the preset fast, the packets may be "
           "late rather than lost. ";
}

std::set<std::string> tests_spoiled_by_stall(const Observations& seen) {
    std::set<std::string> spoiled;
    for (std::size_t i = 0; i < seen.members.size(); ++i) {
        const ObservedMember& member = seen.members[i];
        const auto by_member = tests_without_result(seen, i, proven_timing(seen, member));
        for (std::string& test : tests_without_result(seen, i, possible_timing(seen, member))) {
            if (std::ranges::count(by_member, test) == 0) spoiled.insert(std::move(test));
        }
    }
    return spoiled;
}

void diagnose_pace(const Observations& seen, std::vector<Finding>& findings) {
    const LateMembers late = late_members(seen);
    for (std::size_t i = 0; i < seen.members.size(); ++i) {
        const ObservedMember& member = seen.members[i];
        // Another node answers at this member's address, which gets a finding of its own.
        if (member.is_other_node) continue;
        const Timing timing = proven_timing(seen, member);
        const std::vector<std::string> untested = tests_without_result(seen, i, timing);
        // Do not report a member that stopped after passing all tests; it may just have left.
        const bool has_spoiled_tests = !untested.empty() && !loss_explains_silence(seen, member);
        if (!late.contains(&member) && !has_spoiled_tests) continue;
        std::string problem = shown(member) + " " + symptom_of(timing);
        if (!untested.empty()) problem += ", so the doctor could not test " + shown(untested);
        findings.push_back(
            {.severity = member.state == NodeState::dead ? Severity::error : Severity::warning,
             .kind = "slow",
             .members = {member.name},
             .problem = problem + ".",
             .advice = "The process may be paused, overloaded or stopping, or the way to it is slow, and "
                       "others may take it for failed. Look at its CPU usage, its limits and its log, then "
                       "run the doctor again."});
    }
}

}  // namespace memberlist::tools
