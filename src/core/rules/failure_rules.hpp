// FailureRules: applies suspect and dead messages to the member table. A suspicion begins, is
// confirmed and runs out; a member fails or leaves (SWIM section 4.2; Go: state.go suspectNode,
// deadNode). Packets, push/pulls, our own probes and our own leave all come through here.
// Membership handles alive messages.
//
// Queues accepted messages for gossip and reports the changes as events. Ignores stale and
// implausible messages, and refutes accusations of ourselves. Not thread-safe.
#pragma once

#include <optional>

#include "base/rate_limit.hpp"
#include "core/gossip/broadcaster.hpp"
#include "core/rules/corrections.hpp"
#include "core/rules/refutation.hpp"
#include "core/state/node_context.hpp"

namespace memberlist::core {

class FailureRules {
public:
    FailureRules(NodeContext& context, Broadcaster& broadcaster, Refutation& refutation,
                 Corrections& corrections)
        : context_(context), broadcaster_(broadcaster), refutation_(refutation), corrections_(corrections) {}

    void on_suspect(TimePoint now, const wire::Suspect& suspect, Effects& out);
    void on_dead(TimePoint now, const wire::Dead& dead, Effects& out,
                 std::optional<OpId> waiter = std::nullopt);
    // Records and announces that we have left, and tells nobody else.
    void leave_silently(TimePoint now, Effects& out);
    // A peer's table lists the member as a suspect; `suspect.from` is ourselves. Suspects it too
    // and tells it so, but waits for an accuser before it gossips the suspicion.
    void on_suspected_elsewhere(TimePoint now, const wire::Suspect& suspect, Effects& out);
    // A peer's table lists the member as dead; `dead.from` is ourselves. Suspects the member so
    // that it can refute. Declares an unreachable member dead, because it has had its time to
    // refute.
    void on_failed_elsewhere(TimePoint now, const wire::Dead& dead, Effects& out);

    // The member's suspicion has run out: it becomes dead, or unreachable if so configured.
    void on_suspicion_timeout(TimePoint now, MemberId id, Effects& out);
    // The member's suspicion has lasted so long that we may have missed its refutation. Fetches the
    // member's own record with a push/pull (a "look").
    void on_look_due(TimePoint now, MemberId id, Effects& out);
    // Our probe has shown that the member's process, at this incarnation, has ended.
    void on_port_closed(TimePoint now, MemberId id, std::uint32_t incarnation, Effects& out);
    // The application declares an unreachable member dead. Ignored for any other member.
    void confirm_dead(TimePoint now, std::string_view name, Effects& out);
    // The application declares that a failed or unreachable member has left for good. Returns false
    // if no such member is known. Sends the message that the member itself would have sent.
    bool remove_failed_node(TimePoint now, std::string_view name, Effects& out);
    // Ends the member's suspicion, if any: the member is alive or gone.
    void end_suspicion(Member& member);
    // Notes that the member lists of our joins disagree on whether `name` is alive (see
    // DisputedMembers). `members` is the size of the list that raises the dispute.
    void on_disputed(TimePoint now, std::string_view name, std::size_t members);

private:
    bool believes(const Member& member, std::uint32_t incarnation, std::string_view from);
    bool is_accusation_of_us_refutable(std::uint32_t incarnation, std::string_view from);
    bool was_just_cut_off(TimePoint now, std::string_view name) const;
    bool has_suspected_another(TimePoint now, const Member& accused) const;
    bool is_early_verdict(TimePoint now, const Member& member, std::string_view from) const;
    void doubt_verdict(TimePoint now, MemberId id, const wire::Dead& dead, Effects& out);
    void reschedule_suspicion(MemberId id);
    void confirm_suspicion(TimePoint now, MemberId id, const wire::Suspect& suspect);
    SuspicionTimeouts timeouts() const;
    // `accuser` is nullopt if the suspicion comes from a peer's table, which names no accuser.
    void start_suspicion(TimePoint now, MemberId id, std::uint32_t incarnation,
                         std::optional<std::string_view> accuser, Effects& out);
    void plan_look(TimePoint now, MemberId id);
    void note_accuser(std::string_view accuser);
    void remember(TimePoint now, const Member& member, bool has_left);
    void stop_looking_for(TimePoint now, const wire::Dead& leave, bool is_gone);
    void mark_unreachable(TimePoint now, Member& member, Effects& out);

    NodeContext& context_;
    Broadcaster& broadcaster_;
    Refutation& refutation_;
    Corrections& corrections_;
    RateLimit looks_{2, context_.config.probe_interval};
};

}  // namespace memberlist::core
