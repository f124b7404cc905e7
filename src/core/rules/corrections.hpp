// Corrections: sends a member's current state directly to a peer whose view is out of date, for
// example to a live member that we believe dead. Go waits until gossip or a push/pull reaches the
// peer.
//
// Bounded: at most two packets per subject and probe interval, and a fixed number of subjects per
// interval. Corrections go only to addresses from the member table, so nobody can aim them at a
// third party. Not thread-safe.
#pragma once

#include <string_view>

#include "base/rate_limit.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

class Corrections {
public:
    explicit Corrections(NodeContext& context) : context_(context) {}

    // Tells `gone` that we believe it dead or left, after a peer called it alive at an outdated
    // incarnation. It was probably restarted, and can now refute at once.
    void correct_restarted(TimePoint now, Member& gone, Effects& out);

    // Tells a member that we believe it dead, after a ping from its address. Its own probes do not
    // show that, because dead members get acks like everybody else.
    void correct_false_death(TimePoint now, const wire::Source& source, Effects& out);

    // Tells `accuser` that `gone` has left, after `accuser` suspected it and knew nothing newer
    // about it than we do. Nobody else would confirm the suspicion, so the accuser would wait for
    // the longest timeout and then declare `gone` failed. Says nothing about a failed member, which
    // may still refute the suspicion, unless we have found its port closed.
    void correct_accuser(TimePoint now, Member& gone, std::string_view accuser, Effects& out);

    // Sends a dead message about `dead` directly to the members, for a death that no suspicion has
    // preceded. In a small cluster, Go's gossip may miss a member, and then nobody would confirm
    // that member's own suspicion.
    void announce_verdict(const Member& dead, Effects& out);

    // Tells `suspect` that we suspect it, after we took the suspicion from a push/pull and gossiped
    // nothing. The accuser may have used up its gossip while the suspect was cut off. No node
    // passes on a suspicion of itself, so we do not become a further accuser.
    void warn_suspect(TimePoint now, Member& suspect, Effects& out);

    // Sends a live member both versions of its record, ours and `theirs`, if they differ at the
    // same incarnation; the member refutes the wrong one. One version stems from before a restart
    // of the member, or from an accusation that overtook the member's own message. Go keeps both
    // versions until the nodes that store them have a push/pull with the member itself. Pass
    // records from push/pulls only: after gossip, half the cluster would correct one member at
    // once.
    void report_divergence(TimePoint now, MemberId id, const wire::PushNodeState& theirs, Effects& out);

private:
    bool is_at(const Member& member, const wire::NilableBytes& address, std::uint16_t port) const;
    bool contradicts(const Member& member, const wire::PushNodeState& theirs) const;
    bool fits_a_packet(const wire::Alive& alive) const;
    // Whether a correction about `member` may be sent now. If so, counts it against the rate
    // limits.
    bool may_correct(TimePoint now, Member& member);
    void tell(const Member& gone, const Member& receiver, Effects& out);

    NodeContext& context_;
    // Limits the members that we send corrections about. A push/pull between two halves of a
    // cluster may list hundreds of outdated members; gossip corrects the rest.
    RateLimit subjects_{32, context_.config.probe_interval};
};

}  // namespace memberlist::core
