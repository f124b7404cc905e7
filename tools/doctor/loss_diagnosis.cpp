#include "doctor/loss_diagnosis.hpp"

#include <algorithm>
#include <span>

#include "doctor/finding_text.hpp"

namespace memberlist::tools {

namespace {

using Members = std::vector<const ObservedMember*>;

// If both of two members lose two in five pings, all attempts of a ping between them fail once in
// a thousand times. Beyond that, the chance rises steeply.
bool is_very_lossy(const ObservedMember& member) {
    return is_lossy(member) && 5 * member.pings.lost() > 2 * member.pings.sent;
}

// Whether the member's count of pings says something about the network. Our packets to a member on
// this host pass no link.
bool measures_network(const ObservedMember& member) {
    return member.pings.sent > 0 && !member.is_on_this_host();
}

PingCount sum_of(std::span<const ObservedMember* const> members) {
    PingCount sum;
    for (const ObservedMember* member : members) {
        sum.sent += member->pings.sent;
        sum.answered += member->pings.answered;
    }
    return sum;
}

// Whether the loss is that of the `lossy` members, and not that of the network or of this host. On
// a lossy network, some members stay below the limit of is_lossy() by chance, but not far below.
bool stand_out(const Members& lossy, Members others) {
    std::erase_if(others, [](const ObservedMember* member) { return !measures_network(*member); });
    const PingCount theirs = sum_of(lossy);
    const PingCount usual = sum_of(others);
    return others.size() >= lossy.size() && 4 * usual.lost() * theirs.sent < theirs.lost() * usual.sent;
}

// Formats counts as "6 of 26 to n5, and 0 of 84 to the others".
std::string counts_text(const Members& lossy, Members others) {
    constexpr std::size_t names_max = 5;
    const auto text_of = [](const PingCount& count, const std::string& to) {
        return std::to_string(count.lost()) + " of " + std::to_string(count.sent) + " to " + to;
    };
    std::string text;
    for (std::size_t i = 0; i < lossy.size(); ++i) {
        if (i < names_max) {
            text += (i == 0 ? "" : ", ") + text_of(lossy[i]->pings, shown(lossy[i]->name));
        } else {
            others.push_back(lossy[i]);
        }
    }
    const PingCount rest = sum_of(others);
    return rest.sent == 0 ? text : text + ", and " + text_of(rest, "the others");
}

}  // namespace

// Of the 20 pings that a member gets, a good network loses up to three now and then. A single
// gap is what a restart of the member leaves.
bool is_lossy(const ObservedMember& member) {
    const PingCount& pings = member.pings;
    return pings.lost() >= 4 && 10 * pings.lost() >= pings.sent && pings.gaps > 1;
}

bool loss_explains_silence(const Observations& seen, const ObservedMember& member) {
    if (member.pings.sent > 0) return is_very_lossy(member);
    // A member that answers no ping has no count, so the counts of the others stand in for it.
    const auto very_lossy = std::ranges::count_if(seen.members, is_very_lossy);
    return 2 * very_lossy > std::ranges::count_if(seen.members, measures_network);
}

void diagnose_loss(const Observations& seen, std::vector<Finding>& findings) {
    Members lossy;
    Members others;
    for (const ObservedMember& member : seen.members) (is_lossy(member) ? lossy : others).push_back(&member);
    if (lossy.empty()) return;
    std::ranges::sort(lossy, [](const ObservedMember* a, const ObservedMember* b) {
        const std::size_t of_a = a->pings.lost() * b->pings.sent;
        const std::size_t of_b = b->pings.lost() * a->pings.sent;
        return of_a != of_b ? of_a > of_b : a->name < b->name;
    });
    std::vector<std::string> names;
    for (const ObservedMember* member : lossy) names.push_back(member->name);

    std::string advice =
        stand_out(lossy, others)
            ? "The other members lose far fewer, so look at the link and the firewall of " + shown(names) +
                  "."
            : "The fault may be in the network, or in this host's own link. To tell which, run the doctor on "
              "another host.";
    if (std::ranges::any_of(seen.members, is_very_lossy))
        advice += " So much loss can hide other faults, so run the doctor again once it is mended.";
    findings.push_back(
        {.severity = Severity::warning,
         .kind = "loss",
         .members = std::move(names),
         .problem = "Pings from this host, or their answers, get lost: " + counts_text(lossy, others) + ".",
         .advice = std::move(advice)});
}

}  // namespace memberlist::tools
