#include "endpoint/join/join_attempt.hpp"

namespace memberlist::endpoint {

namespace {

JoinVerdict judge_absence(const JoinAttempt& attempt, const JoinReply& reply) {
    using Kind = JoinVerdict::Kind;
    constexpr std::uint8_t inconclusive_checks_max = 4;  // after 1, 2, 4 and 8 rounds of gossip
    if (!reply.may_be_balanced) return {Kind::refused};
    if (attempt.inconclusive_checks < inconclusive_checks_max) return {Kind::unproven, JoinStep::check};
    const bool is_name_taken = reply.record && !reply.record->is_here;
    return {reply.has_packets || is_name_taken ? Kind::refused : Kind::joined};
}

}  // namespace

JoinVerdict judge_reply(const JoinAttempt& attempt, const JoinReply& reply, std::uint32_t incarnation) {
    using Kind = JoinVerdict::Kind;
    const auto& record = reply.record;
    const bool lists_us = record && record->is_here && record->is_live();
    if (attempt.step == JoinStep::check)
        return lists_us ? JoinVerdict{Kind::joined} : judge_absence(attempt, reply);

    const bool is_up_to_date =
        lists_us && record->state == NodeState::alive && record->incarnation == incarnation;
    // Anybody else lists itself, too. So a proxy or a service address has led us back.
    if (is_up_to_date && !reply.lists_others) return {Kind::ourselves};
    if (is_up_to_date && reply.may_be_ours) return {Kind::unproven, JoinStep::ping};
    if (is_up_to_date) return {Kind::joined};
    const bool lists_us_as_gone = record && record->is_here && !record->is_live();
    const bool was_in_vain = lists_us_as_gone && record->incarnation >= attempt.told_incarnation;
    const bool is_repeated = was_in_vain && attempt.step == JoinStep::push;
    if (is_repeated) return {Kind::unproven, JoinStep::push_again};
    // A peer that has refused us may answer a ping with our death, and we would refute our way in.
    return {Kind::unproven, lists_us_as_gone ? JoinStep::check : JoinStep::echo};
}

Error refusal_of(const std::optional<core::OwnRecord>& record) {
    const std::string answered = "the peer answered, but ";
    const std::string guess = ": refused by its merge delegate, its allowed networks or its versions?";
    if (!record) return {Errc::join_refused, answered + "does not list us" + guess};
    const std::string state(node_state_name(record->state));
    if (!record->is_here) {
        return {Errc::join_refused,
                answered + "knows our name as that of a node at " + record->address.to_string() +
                    ", which is " + state +
                    "; if this node has restarted at a new address, that record has to expire, "
                    "which --dead-node-reclaim-time (Config::dead_node_reclaim_time) on the other "
                    "members speeds up; otherwise, give each node its own name"};
    }
    return {Errc::join_refused, answered + "lists us as " + state + guess};
}

}  // namespace memberlist::endpoint
