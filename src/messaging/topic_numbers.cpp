#include "messaging/topic_numbers.hpp"

#include <chrono>
#include <utility>

namespace memberlist::messaging {

namespace {

constexpr std::uint64_t in_microseconds(std::chrono::microseconds time) {
    return static_cast<std::uint64_t>(time.count());
}

}  // namespace

std::uint64_t TopicNumbers::highest_plausible() const {
    return context_.time_of_day() + in_microseconds(std::chrono::hours(24));
}

void TopicNumbers::start_from_clock() {
    last_ = context_.time_of_day();
    context_.telemetry.log.warn(
        "our clock has been set back by over a day; broadcasts on topics take their numbers from it again");
    context_.telemetry.metrics.count("memberlist.topics.renumbered");
}

void TopicNumbers::on_broadcast(TimePoint now) {
    note_use();
    ask(now);
    has_broadcast_ = true;
}

void TopicNumbers::on_joined(TimePoint now, const std::string& member) {
    if (members_to_meet_ != 0 && member != context_.name) {
        --members_to_meet_;
        to_ask_.push_back(member);
    }
    if (is_used_) ask(now);
}

void TopicNumbers::ask(TimePoint now) {
    if (to_ask_.empty() || is_muted_) return;
    answers_due_ = now + longest_wait;
    for (const std::string& member : std::exchange(to_ask_, {})) {
        const auto to = context_.host.find_member(member);
        if (!to) continue;
        asked_.insert(member);
        outbox_.add_notice(now, to->to_node(),
                           encode_number_message({.sender = context_.name, .highest = {}}));
    }
}

void TopicNumbers::expire(TimePoint now) {
    if (answers_due_ && now >= *answers_due_) is_waiting_ = false;
    if (!renewals_.take(now)) return;
    answered_.clear();
    accepts_unasked_ = true;
}

bool TopicNumbers::on_message(TimePoint now, const NumberMessage& message) {
    if (!message.highest) return answer(now, message.sender);
    continue_from(message);
    return true;
}

// Tells the member the highest broadcast number that we have received from it. These answers are
// rate-limited, because anybody can ask in a member's name, and a small packet holds hundreds of
// questions.
bool TopicNumbers::answer(TimePoint now, std::string_view member) {
    const auto to = context_.host.find_member(member);
    if (!to || is_muted_) return true;
    if (answered_.size() == answers_per_second || !answered_.emplace(member).second) return false;
    outbox_.add_notice(now, to->to_node(),
                       encode_number_message({.sender = context_.name,
                                              .highest = broadcasts_.highest_number(std::string(member))}));
    return true;
}

void TopicNumbers::continue_from(const NumberMessage& answer) {
    const bool was_asked = asked_.erase(std::string(answer.sender)) != 0;
    if (was_asked && asked_.empty()) is_waiting_ = false;
    // Ignore a number close to highest_plausible(). Continuing from there would make the other
    // members refuse our next broadcasts.
    const std::uint64_t limit = context_.time_of_day() + in_microseconds(std::chrono::hours(12));
    if (*answer.highest <= last_ || *answer.highest > limit) return;
    // Anybody can send an answer that we did not ask for. So we accept such an answer only if we
    // have broadcast, and only once until expire() renews that allowance.
    if (!was_asked && (!has_broadcast_ || !std::exchange(accepts_unasked_, false))) return;
    last_ = *answer.highest;
    context_.telemetry.log.warn(
        "our clock is behind that of our last run; broadcasts on topics continue its numbers",
        {{"told_by", answer.sender}, {"number", *answer.highest}});
    context_.telemetry.metrics.count("memberlist.topics.renumbered");
}

}  // namespace memberlist::messaging
