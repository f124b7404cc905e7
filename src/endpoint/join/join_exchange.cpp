#include "endpoint/join/join_exchange.hpp"

#include <algorithm>

#include "base/backoff.hpp"
#include "endpoint/streams/push_pull_exchange.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> JoinExchange::open(StreamHandle& stream) {
    connected_ = stream.now();
    joins_.on_connected(attempt_);
    attempt_.told_incarnation = swim_.state().incarnation;
    if (is_doubted_) {
        stream.send_empty_state();
    } else if (attempt_.step == JoinStep::check) {
        swim_.counters().count<&Stats::join_checks>();
        stream.send_empty_state();
    } else {
        attempt_.packets_before = swim_.state().counters.datagrams_received;
        stream.send_local_state(true);
    }
    return Next::listen;
}

Result<Next> JoinExchange::on_message(StreamHandle&, const wire::StreamMessage& message) {
    return expect_push_pull(message);
}

Result<Next> JoinExchange::resume(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto& remote = std::get<wire::PushPull>(message);
    if (is_doubted_) return check_cluster(stream.now(), remote);
    const auto merged = swim_.merge(stream.now(), stream.peer(), remote, merge_, effects_);
    if (!merged) return merged.error();
    if (!*merged) return next_slice_of(merge_);
    const core::NodeContext& us = swim_.state();
    const bool may_be_balanced = us.members.live_count() > 2 && is_check_through_proxy();
    // Another member's address needs no ping for our own name, about which Go would warn.
    const bool may_be_ours = stream.was_joined_since_dial() && us.members.find_live(attempt_.to) == nullptr;
    auto next = joins_.on_reply(attempt_,
                                {.record = merge_.own_record(),
                                 .lists_others = merge_.lists_others(),
                                 .may_be_ours = may_be_ours,
                                 .may_be_balanced = may_be_balanced,
                                 .has_packets = us.counters.datagrams_received > attempt_.packets_before},
                                us.incarnation);
    if (!next) return Next::finish;
    attempt_ = std::move(*next);
    return Next::await_end;
}

Next JoinExchange::check_cluster(TimePoint now, const wire::PushPull& remote) {
    if (!cluster_check_) cluster_check_.emplace(swim_.state(), "", attempt_.to);
    if (!cluster_check_->advance(remote)) return Next::more;
    joins_.on_look(attempt_,
                   swim_.reconnector().on_seed_checked(now, attempt_.to, cluster_check_->findings()),
                   cluster_check_->lists_us_as_alive());
    return Next::finish;
}

// However the stream ended: what we told the peer is merged, or it never will be.
void JoinExchange::on_end(StreamHandle& stream) {
    if (attempt_.step == JoinStep::echo) {
        attempt_.step = JoinStep::check;
        const core::SwimConfig& config = swim_.state().config;
        // The exchange has taken at least a round trip.
        const Duration patience =
            std::min(stream.now() - connected_.value_or(stream.now()) + core::shortcut_timeout(config),
                     config.probe_timeout);
        if (swim_.ping_seed(stream.now(), attempt_.to, effects_))
            return joins_.ask_again_at(stream.now() + patience, attempt_);
    }
    if (attempt_.inconclusive_checks == 0) return joins_.ask_again(attempt_);
    const Backoff rounds{.first = swim_.state().config.gossip_interval};
    joins_.ask_again_at(stream.now() + rounds.after(attempt_.inconclusive_checks), attempt_);
}

bool JoinExchange::is_check_through_proxy() const {
    const core::NodeContext& us = swim_.state();
    return attempt_.step == JoinStep::check && us.has_peers() && us.members.find_live(attempt_.to) == nullptr;
}

void JoinExchange::on_failure(StreamHandle& stream, const Error& error) {
    if (is_doubted_) swim_.reconnector().on_seed_silent(attempt_.to);
    // Another backend may be down, which says nothing about the one that answered.
    if (is_check_through_proxy()) return joins_.on_joined(attempt_);
    joins_.on_failure(attempt_, error,
                      connected_ ? explain_exchange_failure(error, stream.message_type(), keyring_)
                                 : explain_dial_failure(error, stream.peer()));
}

}  // namespace memberlist::endpoint
