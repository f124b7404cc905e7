// CorrectionChecker: checks the rate limits on corrections, the packets that tell a peer directly
// that its view of a member is out of date (core/rules/corrections.hpp). A node may send
// corrections about a member once per probe interval, and about a limited number of members per
// interval. If it declares a member dead because of a closed port, it may send that verdict to each
// member once.
#pragma once

#include <deque>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "memberlist/address.hpp"
#include "memberlist/time.hpp"
#include "sim/checkers/findings.hpp"

namespace memberlist::sim {

class CorrectionChecker {
public:
    // One correction may take two packets: if a member has two different records at one
    // incarnation, both are sent.
    static constexpr std::size_t packets_per_subject = 2;
    // A node may correct 32 members per interval. We allow twice that, because the sliding window
    // that we check can overlap two of the node's intervals.
    static constexpr std::size_t packets_per_interval = 2 * 32 * packets_per_subject;

    // The corrections that one process has sent recently.
    struct History {
        struct Recent {
            TimePoint since{};
            std::size_t packets = 0;
        };
        std::unordered_map<std::string, Recent> by_subject;
        std::deque<TimePoint> packets;  // when each packet of the last interval was sent
        TimePoint last_verdict{};
        std::set<SocketAddress> told_of_verdict;
    };

    explicit CorrectionChecker(Findings& findings) : findings_(findings) {}

    // Call it when `sender` has sent a correction about the member `subject`. `now` is on the
    // sender's own clock.
    void on_correction(std::string_view sender, std::string_view subject, TimePoint now, Duration interval,
                       History& history) {
        History::Recent& recent = history.by_subject[std::string(subject)];
        if (recent.packets == 0 || now - recent.since >= interval) recent = {now, 0};
        if (++recent.packets > packets_per_subject || (recent.packets > 1 && recent.since != now)) {
            findings_.add("correction",
                          std::string(sender) + " sent too many corrections about " + std::string(subject));
        }
        while (!history.packets.empty() && now - history.packets.front() >= interval)
            history.packets.pop_front();
        history.packets.push_back(now);
        if (history.packets.size() > packets_per_interval) {
            findings_.add("correction",
                          std::string(sender) + " sent corrections about too many members in an interval");
        }
    }

    void on_verdict(std::string_view sender, const SocketAddress& to, TimePoint now, History& history) {
        if (history.last_verdict != now) history.told_of_verdict.clear();
        history.last_verdict = now;
        if (!history.told_of_verdict.insert(to).second)
            findings_.add("correction", std::string(sender) + " sent its verdict to a member twice");
    }

private:
    Findings& findings_;
};

}  // namespace memberlist::sim
