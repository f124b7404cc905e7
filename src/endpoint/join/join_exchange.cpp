#include "endpoint/join/join_exchange.hpp"

#include <algorithm>

#include "core/state/answer_address.hpp"
#include "endpoint/streams/push_pull_exchange.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> JoinExchange::open(StreamHandle& stream) {
    const core::NodeContext& us = swim_.state();
    connected_ = stream.now();
    told_incarnation_ = us.incarnation;
    joins_.report(attempt_, [&](AddressJoin& join) { join.on_connected(us.counters.datagrams_received); });
    if (is_check()) swim_.counters().count<&Stats::join_checks>();
    if (is_ping()) {
        const wire::Ping ping{.seq_no = 1, .node = us.local.name, .source = core::source_of(us)};
        stream.send([&](Bytes& out) { wire::encode(ping, out); });
    } else {
        is_look() || is_check() ? stream.send_empty_state() : stream.send_local_state(true);
    }
    return Next::listen;
}

Result<Next> JoinExchange::on_message(StreamHandle&, const wire::StreamMessage& message) {
    if (!is_ping()) return expect_push_pull(message);
    const bool is_acked = std::holds_alternative<wire::Ack>(message);
    joins_.report(attempt_, [&](AddressJoin& join) { join.on_own_name_asked(is_acked); });
    return Next::finish;
}

Result<Next> JoinExchange::resume(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto& remote = std::get<wire::PushPull>(message);
    if (is_look()) return check_cluster(stream.now(), remote);
    const auto merged = swim_.merge(stream.now(), stream.peer(), remote, merge_, effects_);
    if (!merged) return merged.error();
    if (!*merged) return next_slice_of(merge_);
    const core::NodeContext& us = swim_.state();
    const bool is_advertised = us.members.find_live(attempt_.to) != nullptr;
    // An address that another member advertises cannot lead to us. That spares the member a ping
    // for our name, about which Go would log a warning.
    const JoinReply reply{.record = merge_.own_record(),
                          .lists_others = merge_.lists_others(),
                          .may_be_ours = !is_advertised && stream.was_joined_since_dial(),
                          .may_be_balanced = !is_advertised && us.members.live_count() > 2,
                          .told_incarnation = told_incarnation_,
                          .incarnation = us.incarnation,
                          .packets_received = us.counters.datagrams_received};
    Next next = Next::finish;
    joins_.report(attempt_, [&](AddressJoin& join) {
        join.on_reply(reply);
        if (join.state() == AddressJoin::State::awaiting_merge) next = Next::await_end;
    });
    return next;
}

Next JoinExchange::check_cluster(TimePoint now, const wire::PushPull& remote) {
    if (!cluster_check_) cluster_check_.emplace(swim_.state(), "", attempt_.to);
    if (!cluster_check_->advance(remote)) return Next::more;
    const auto permission = swim_.reconnector().on_seed_checked(now, attempt_.to, cluster_check_->findings());
    const bool lists_us = cluster_check_->lists_us_as_alive();
    joins_.report(attempt_, [&](AddressJoin& join) { join.on_look(permission, lists_us); });
    return Next::finish;
}

// However the stream has ended, the peer has merged our state by now, or never will.
void JoinExchange::on_end(StreamHandle& stream) {
    const core::SwimConfig& config = swim_.state().config;
    // The exchange has taken at least one round trip, so its duration is enough for an ack.
    const Duration round_trip = stream.now() - connected_.value_or(stream.now());
    const Duration timeout = std::min(round_trip + core::shortcut_timeout(config), config.probe_timeout);
    joins_.report(attempt_, [&](AddressJoin& join) {
        const bool is_pinged = join.wants_echo() && swim_.ping_seed(stream.now(), attempt_.to, effects_);
        join.on_merged(stream.now(), is_pinged ? std::optional(timeout) : std::nullopt,
                       config.gossip_interval);
    });
}

void JoinExchange::on_failure(StreamHandle& stream, const Error& error) {
    // A node with another name closes the stream without an answer to our ping.
    if (is_ping()) return joins_.report(attempt_, [](AddressJoin& join) { join.on_own_name_asked(false); });
    const core::NodeContext& us = swim_.state();
    if (is_look()) swim_.reconnector().on_seed_silent(attempt_.to);
    const Error shown = connected_ ? explain_exchange_failure(error, stream.message_type(), keyring_,
                                                              stream.is_state_too_large())
                                   : explain_dial_failure(error, stream.peer());
    const bool may_be_proxy = us.has_peers() && us.members.find_live(attempt_.to) == nullptr;
    joins_.report(
        attempt_, [&](AddressJoin& join) { join.on_failure(shown, may_be_proxy); }, &error);
}

}  // namespace memberlist::endpoint
