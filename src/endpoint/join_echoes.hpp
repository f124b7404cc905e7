// JoinEchoes: finds out with one ping that a seed has accepted us (JoinStep::echo).
//
// A node gossips about each member that it accepts, and adds gossip to its acks (Go: state.go
// aliveNode; net.go sendMsg). So if our own alive message comes back from the seed, the seed lists
// us. An ack without it proves nothing, and neither does silence: then the join goes on with its
// check, which costs the seed a copy of its whole state. Go has no counterpart. Not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "core/swim.hpp"
#include "endpoint/join_operations.hpp"

namespace memberlist::endpoint {

class JoinEchoes {
public:
    // `swim` and `joins` outlive this object.
    JoinEchoes(core::Swim& swim, JoinOperations& joins) : swim_(swim), joins_(joins) {}

    // Pings the member at the attempt's address. If there is none, as behind a load balancer, asks
    // for the check at once. After inconclusive checks, waits 1, 2, 4 and 8 rounds of gossip first.
    void start(TimePoint now, const JoinAttempt& attempt, core::Effects& out);
    void on_message(TimePoint now, const SocketAddress& from, const wire::PacketMessage& message);
    // Asks for the checks that are due. Call it after each packet, too.
    void on_deadline(TimePoint now);
    std::optional<TimePoint> next_deadline() const;
    bool empty() const { return echoes_.empty(); }

private:
    struct Echo {
        JoinAttempt attempt;
        std::optional<std::uint32_t> seq_no;
        TimePoint deadline;
    };

    bool is_about_us(const wire::Alive& alive) const;
    void ask_for_check(JoinAttempt attempt);

    core::Swim& swim_;
    JoinOperations& joins_;
    std::vector<Echo> echoes_;
};

}  // namespace memberlist::endpoint
