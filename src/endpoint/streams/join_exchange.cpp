#include "endpoint/streams/join_exchange.hpp"

#include "endpoint/streams/push_pull_exchange.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> JoinExchange::open(StreamHandle& stream) {
    is_connected_ = true;
    joins_.on_connected(attempt_);
    attempt_.told_incarnation = swim_.state().incarnation;
    if (attempt_.step == JoinStep::check) {
        swim_.counters().count<&Stats::join_checks>();
        stream.send_empty_state();
    } else {
        attempt_.packets_before = swim_.state().counters.datagrams_received;
        swim_.on_join_sent(stream.now(), stream.peer());
        stream.send_local_state(true);
    }
    return Next::listen;
}

Result<Next> JoinExchange::on_message(StreamHandle&, const wire::StreamMessage& message) {
    if (auto checked = check_is_push_pull(message); !checked) return checked.error();
    return Next::more;
}

Result<Next> JoinExchange::resume(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto& remote = std::get<wire::PushPull>(message);
    const auto merged = swim_.merge(stream.now(), stream.peer(), remote, merge_, effects_);
    if (!merged) return merged.error();
    if (!*merged) return Next::more;
    const core::NodeContext& us = swim_.state();
    const bool may_be_balanced = us.members.live_count() > 2 && is_check_through_proxy();
    auto next = joins_.on_reply(attempt_,
                                {.record = merge_.own_record(),
                                 .lists_others = merge_.lists_others(),
                                 .may_be_ours = stream.has_accepted_since_dial(),
                                 .may_be_balanced = may_be_balanced,
                                 .has_packets = us.counters.datagrams_received > attempt_.packets_before},
                                us.incarnation);
    if (!next) return Next::finish;
    attempt_ = std::move(*next);
    return Next::await_end;
}

// However the stream ended: what we told the peer is merged, or it never will be.
void JoinExchange::on_end(StreamHandle&) { joins_.ask_again(attempt_); }

bool JoinExchange::is_check_through_proxy() const {
    const core::NodeContext& us = swim_.state();
    return attempt_.step == JoinStep::check && us.has_company() &&
           us.members.find_live(attempt_.to) == nullptr;
}

void JoinExchange::on_failure(StreamHandle& stream, const Error& error) {
    // Another backend may be down, which says nothing about the one that answered.
    if (is_check_through_proxy()) return joins_.on_joined(attempt_);
    joins_.on_failure(attempt_, error,
                      is_connected_ ? explain_exchange_failure(error, stream.message_type())
                                    : explain_dial_failure(error, stream.peer()));
}

}  // namespace memberlist::endpoint
