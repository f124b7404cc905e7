#include "core/rules/refutation.hpp"

#include <algorithm>

#include "core/state/alive_message.hpp"

namespace memberlist::core {

std::uint32_t Refutation::raise_above(std::uint32_t accused) {
    const std::uint32_t highest = std::max(context_.incarnation, accused);
    context_.incarnation = highest == incarnation_last ? highest : highest + 1;
    return context_.incarnation;
}

void Refutation::refute(TimePoint now, std::uint32_t accused) {
    Member& self = context_.members[context_.self];
    const AliveMessage present(self);
    wire::Alive answer = *present;
    answer.incarnation = raise_above(accused);
    // Go keys this broadcast by our IP, so it does not replace our older alive message. Ours is
    // keyed by name and does.
    broadcaster_.broadcast(now, self.name(), answer);
    broadcaster_.mark_refutation(self.name());
    // Update our record only after the refutation is queued. If memory runs out before that, the
    // next accusation must not look outdated.
    self.incarnation = answer.incarnation;
    context_.adjust_health(+1);
    context_.counters.count<&Stats::refutations>();
}

void Refutation::answer(TimePoint now, std::string_view accuser, Effects& out) {
    if (!context_.config.answers_accusers || context_.is_leaving) return;
    const auto id = context_.members.find(accuser);
    if (!id || *id == context_.self || !answers_.take(now)) return;
    ++context_.counters.direct_answers;
    const Member& receiver = context_.members[*id];
    out.begin_packet(receiver.address(), understands_crc(receiver.versions()));
    out.add_message(*AliveMessage(context_.self_member()));
}

}  // namespace memberlist::core
