#include "doctor/stall_diagnosis.hpp"

#include "doctor/finding_text.hpp"

namespace memberlist::tools {

bool has_stalled(const Observations& seen) { return 4 * seen.own_stall >= seen.timeout; }

bool stall_explains(const Observations& seen, StreamAnswer answer) {
    return has_stalled(seen) && has_timed_out(answer);
}

bool shares_stall(const Observations& seen, const ObservedMember& member) {
    return has_stalled(seen) && !member.is_on_other_host();
}

bool stall_explains_pings(const Observations& seen, const ObservedMember& member) {
    // If the member refuses our request for its list, it has a fault that no stall causes.
    const bool has_refused = member.stream != StreamAnswer::understood && !has_timed_out(member.stream);
    if (member.answers_packets || has_refused) return false;
    // Over streams, a node with another name is known by its hanging up, and not by its silence.
    return seen.uses_udp ? shares_stall(seen, member) : has_stalled(seen) && !member.is_other_node;
}

void diagnose_stall(const Observations& seen, std::set<std::string> untested,
                    std::vector<Finding>& findings) {
    for (const ObservedTarget& target : seen.targets) {
        if (target.is_resolved && stall_explains(seen, target.answer)) untested.insert(target.text);
    }
    for (const ObservedMember& member : seen.members) {
        if (stall_explains(seen, member.stream)) untested.insert("connections");
        if (stall_explains_pings(seen, member)) untested.insert(seen.uses_udp ? "UDP" : "connections");
        if (has_stalled(seen) && member.dials_back == false) untested.insert("the way back");
    }
    if (!has_stalled(seen) && untested.empty()) return;
    const auto stall = std::chrono::duration_cast<std::chrono::milliseconds>(seen.own_stall);
    std::string problem = "The doctor's own process stalled for " + std::to_string(stall.count()) + " ms";
    if (!untested.empty())
        problem += ", so it could not test " + shown(std::vector(untested.begin(), untested.end()));
    // A check that has reached no member must not pass for one with a mere warning.
    findings.push_back(
        {.severity = seen.members.empty() ? Severity::error : Severity::warning,
         .kind = "doctor-stalled",
         .members = {},
         .problem = problem + ".",
         .advice = "This host is overloaded, or the doctor was paused, so it may have missed faults. Run it "
                   "again, on a host with CPU time to spare or with a longer --timeout."});
}

}  // namespace memberlist::tools
