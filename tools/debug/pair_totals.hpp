// PairTotals counts, for each pair of members in a capture, the pings, their answers, the requests
// for an indirect ping, and the accusations.
//
// It reads only UDP packets. A message counts once, however often it is repeated or captured.
// Memory grows with the pairs, up to `pairs_max`, and with the routes from one address to another,
// up to two for each of those pairs. It also holds the pings of the last ten seconds. No I/O; not
// thread-safe.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "dissect/arrival.hpp"
#include "dissect/layer.hpp"

namespace memberlist::tools {

// What the member `from` has done about the member `to`. An address stands in for a name that the
// capture does not reveal. The names come from the network, and are not escaped.
struct PairTotal {
    std::string from;
    std::string to;
    std::uint64_t answered = 0;
    std::uint64_t unanswered = 0;
    std::uint64_t unknown = 0;            ///< The capture cannot show whether these were answered.
    std::uint64_t indirect_requests = 0;  ///< One for each probe, however many helpers were asked.
    std::uint64_t accusations = 0;        ///< One per incarnation, suspected or declared dead.

    std::uint64_t pings() const { return answered + unanswered + unknown; }
    std::uint64_t troubles() const { return unanswered + indirect_requests + accusations; }
};

class PairTotals {
public:
    // The default has room for all pairs of 1,000 members.
    explicit PairTotals(std::size_t pairs_max = 1'000'000) : pairs_max_(pairs_max) {}

    // `tree` is the decoded arrival.
    void add(const Arrival& arrival, const Layer& tree);
    // Ends the capture. Returns the pairs, those with the most troubles first.
    std::vector<PairTotal> finish();

    // The limit at which the rest of the capture was left out, such as "1000000 pairs", if any.
    const std::optional<std::string>& exceeded_limit() const { return exceeded_limit_; }

private:
    // A time of the capture. In this unit, no difference of two times overflows.
    using Moment = std::chrono::milliseconds;
    using Route = std::pair<SocketAddress, SocketAddress>;  // from, to

    // A member by its name or, if a message has none, by its address.
    using Member = std::variant<std::string, SocketAddress>;

    struct Pair {
        std::uint64_t answered = 0;
        std::uint64_t silent = 0;  // unanswered, provided that the capture shows the way back
        std::uint64_t unknown = 0;
        std::uint64_t indirect_requests = 0;
        std::uint64_t accusations = 0;
        Route way_back;                                   // of the latest ping
        std::vector<std::uint64_t> accused_incarnations;  // the latest few
    };

    using Pairs = std::map<std::pair<Member, Member>, Pair>;

    // The messages that share a sequence number of one member.
    struct Probe {
        Moment begun{};
        Pair* pinged = nullptr;          // null until the ping is seen
        const Member* target = nullptr;  // the second half of the key of `pinged`
        Route way_back;
        // How many packets of the sender were unreadable before the ping.
        std::uint64_t unreadable_before = 0;
        bool has_asked_others = false;
        // Whether the sender has sent an unreadable packet between the ping and an ack.
        bool may_have_asked_others = false;
        std::vector<SocketAddress> acked_by;
    };
    using ProbeId = std::pair<SocketAddress, std::uint64_t>;  // where answers go, and the number

    void on_ping(const Arrival& packet, const Layer& ping);
    void on_indirect_ping(const Arrival& packet, const Layer& request);
    void on_ack(const Arrival& packet, const Layer& ack);
    void on_accusation(const Layer& accusation);
    // These two return null, and set `exceeded_limit_`, if there is no room for a new entry.
    std::uint64_t* unreadable_on_route_of(const Arrival& packet);
    Pairs::value_type* entry_of(Member from, Member to);
    std::size_t routes_max() const { return 2 * pairs_max_; }
    Probe& probe_of(const ProbeId& id);
    Probe& probe_of_sender(const Arrival& packet, const Layer& message);
    Member member_at(const SocketAddress& address, const std::string& name);
    void judge_oldest_probe();
    bool is_other_member(const SocketAddress& address, const Probe& probe) const;
    std::uint64_t unreadable_from(const SocketAddress& sender) const;
    // How many packets on this route could not be read; absent if no packet took it.
    std::optional<std::uint64_t> unreadable_on(const Route& route) const;
    bool shows_way_back(const Pair& pair) const;
    std::string name_of(const Member& member) const;

    std::size_t pairs_max_;
    std::optional<std::string> exceeded_limit_;
    Moment now_{};
    Pairs pairs_;  // never erased: probes point into it
    std::map<ProbeId, Probe> probes_;
    std::deque<ProbeId> probes_in_order_;
    // Each route that a packet took, by destination and then source, with the number of its packets
    // that could not be read.
    std::map<SocketAddress, std::map<SocketAddress, std::uint64_t>> routes_to_;
    std::size_t routes_ = 0;
    std::map<SocketAddress, std::uint64_t> unreadable_from_;  // the same packets, by source
    std::map<SocketAddress, std::string> names_;
    // For the address from which a member sends: the one at which it asks for answers. They differ
    // behind a NAT, and on a host with several addresses.
    std::map<SocketAddress, SocketAddress> advertised_;
};

}  // namespace memberlist::tools
