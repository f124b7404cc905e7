#include "endpoint/join_echoes.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::endpoint {

void JoinEchoes::start(TimePoint now, const JoinAttempt& attempt, core::Effects& out) {
    const core::NodeContext& us = swim_.state();
    if (attempt.inconclusive_checks > 0) {
        const Duration pause = us.config.gossip_interval * (1 << (attempt.inconclusive_checks - 1));
        return echoes_.push_back({.attempt = attempt, .seq_no = {}, .deadline = now + pause});
    }
    const auto live = us.members.live();
    const auto seed = std::find_if(live.begin(), live.end(), [&](core::MemberId id) {
        return us.members[id].address() == attempt.to && us.members[id].has_answered;
    });
    if (seed == live.end()) return ask_for_check(attempt);
    echoes_.push_back({.attempt = attempt,
                       .seq_no = swim_.send_bare_ping(us.members[*seed], out),
                       .deadline = now + core::shortcut_timeout(us.config)});
}

void JoinEchoes::on_message(TimePoint now, const SocketAddress& from, const wire::PacketMessage& message) {
    if (const auto* const ack = std::get_if<wire::Ack>(&message)) {
        for (Echo& echo : echoes_) {
            if (echo.seq_no == ack->seq_no) echo.deadline = now;  // its gossip comes next
        }
    }
    const auto* const alive = std::get_if<wire::Alive>(&message);
    if (alive == nullptr || !is_about_us(*alive)) return;
    for (auto echo = echoes_.begin(); echo != echoes_.end();) {
        if (echo->attempt.to != from) {
            ++echo;
            continue;
        }
        const JoinAttempt attempt = std::move(echo->attempt);
        echo = echoes_.erase(echo);
        joins_.on_joined(attempt);
    }
}

bool JoinEchoes::is_about_us(const wire::Alive& alive) const {
    const core::NodeContext& us = swim_.state();
    return us.is_self(alive.node) &&
           us.address_in(alive.address.bytes, alive.port) == us.self_member().address();
}

void JoinEchoes::on_deadline(TimePoint now) {
    for (auto echo = echoes_.begin(); echo != echoes_.end();) {
        if (echo->deadline > now) {
            ++echo;
            continue;
        }
        echo->deadline = now + core::retry_pause;  // in case memory runs out
        ask_for_check(echo->attempt);
        echo = echoes_.erase(echo);
    }
}

std::optional<TimePoint> JoinEchoes::next_deadline() const {
    if (echoes_.empty()) return std::nullopt;
    return std::ranges::min_element(echoes_, {}, &Echo::deadline)->deadline;
}

void JoinEchoes::ask_for_check(JoinAttempt attempt) {
    attempt.step = JoinStep::check;
    joins_.ask_again(attempt);
}

}  // namespace memberlist::endpoint
