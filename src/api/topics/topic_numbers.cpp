#include "api/topics/topic_numbers.hpp"

#include <chrono>
#include <tuple>
#include <utility>

#include "memberlist/memberlist.hpp"

namespace memberlist::api {

namespace {

constexpr std::uint64_t in_microseconds(std::chrono::microseconds time) {
    return static_cast<std::uint64_t>(time.count());
}

}  // namespace

TopicNumbers::TopicNumbers(std::string name, std::shared_ptr<Clock> clock, const MemberView& view,
                           TopicBroadcasts& broadcasts, Telemetry telemetry)
    : name_(std::move(name)),
      clock_(std::move(clock)),
      view_(view),
      broadcasts_(broadcasts),
      telemetry_(std::move(telemetry)),
      last_(time_of_day()) {}

// In microseconds since 1970.
std::uint64_t TopicNumbers::time_of_day() const {
    const auto time = clock_ != nullptr ? clock_->time_of_day() : std::chrono::system_clock::now();
    const auto microseconds = std::chrono::duration_cast<std::chrono::microseconds>(time.time_since_epoch());
    return microseconds.count() > 0 ? in_microseconds(microseconds) : 1;
}

std::uint64_t TopicNumbers::highest_plausible() const {
    return time_of_day() + in_microseconds(std::chrono::hours(24));
}

std::uint64_t TopicNumbers::next(Memberlist& node, TimePoint now) {
    note_use();
    ask(node, now);
    has_broadcast_ = true;
    return ++last_;
}

void TopicNumbers::on_joined(Memberlist& node, TimePoint now, const std::string& member) {
    if (members_to_meet_ != 0 && member != name_) {
        --members_to_meet_;
        to_ask_.push_back(member);
    }
    if (is_used_) ask(node, now);
}

void TopicNumbers::ask(Memberlist& node, TimePoint now) {
    if (to_ask_.empty() || is_muted_) return;
    answers_due_ = now + longest_wait;
    for (const std::string& member : std::exchange(to_ask_, {})) {
        const auto to = view_.find(member);
        if (!to) continue;
        asked_.insert(member);
        std::ignore =
            node.send_best_effort(to->to_node(), encode_number_message({.sender = name_, .highest = {}}));
    }
}

void TopicNumbers::expire(TimePoint now) {
    if (answers_due_ && now >= *answers_due_) is_waiting_ = false;
    if (!renewals_.take(now)) return;
    answered_.clear();
    accepts_unasked_ = true;
}

bool TopicNumbers::on_message(Memberlist& node, const NumberMessage& message) {
    if (!message.highest) return answer(node, message.sender);
    continue_from(message);
    return true;
}

// Limited, because anybody can ask in a member's name, and a small packet holds hundreds of
// questions.
bool TopicNumbers::answer(Memberlist& node, std::string_view member) {
    const auto to = view_.find(member);
    if (!to || is_muted_) return true;
    if (answered_.size() == answers_per_second || !answered_.emplace(member).second) return false;
    std::ignore = node.send_best_effort(
        to->to_node(),
        encode_number_message({.sender = name_, .highest = broadcasts_.highest_number(std::string(member))}));
    return true;
}

void TopicNumbers::continue_from(const NumberMessage& answer) {
    const bool was_asked = asked_.erase(std::string(answer.sender)) != 0;
    const bool were_held_back = is_waiting_;
    if (was_asked && asked_.empty()) is_waiting_ = false;
    // A number close to the highest plausible one would make others refuse our next broadcasts.
    const std::uint64_t limit = time_of_day() + in_microseconds(std::chrono::hours(12));
    if (*answer.highest <= last_ || *answer.highest > limit) return;
    // Anybody can send an answer that we did not ask for.
    if (!was_asked && (!has_broadcast_ || !std::exchange(accepts_unasked_, false))) return;
    last_ = *answer.highest;
    // Members that have already received a broadcast would deliver it again under another number.
    if (were_held_back) broadcasts_.renumber(name_, [this] { return ++last_; });
    telemetry_.log.warn("our clock is behind that of our last run; broadcasts on topics continue its numbers",
                        {{"told_by", answer.sender}, {"number", *answer.highest}});
    telemetry_.metrics.count("memberlist.topics.renumbered");
}

}  // namespace memberlist::api
