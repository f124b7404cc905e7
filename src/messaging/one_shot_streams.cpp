#include "messaging/one_shot_streams.hpp"

#include "base/assert.hpp"

namespace memberlist::messaging {

bool OneShotStreams::send(TimePoint now, Wire& wire) {
    while (empty() ||
           (open_.size() < open_max && commons_.one_shots.size() < PeerCommons::doubtful_streams_max)) {
        const auto next = queue_.messages().upper_bound(last_);
        if (next == queue_.messages().end()) break;
        if (!commons_.has_free_stream()) return !empty();
        auto& [message_id, message] = *next;
        MEMBERLIST_ASSERT(open_.size() < open_max && message.stage != Stage::handed_over);
        last_ = message_id;
        message.stage = Stage::handed_over;
        const OpId stream =
            wire.send_one_shot(message.to, std::move(message.message), message.wanted_until());
        commons_.one_shots.emplace(stream, message.to.name);
        open_.emplace(stream, message_id);
        stalls_at_ = now + 2 * commons_.context.probe_timeout;
    }
    return true;
}

bool OneShotStreams::on_written(OpId stream, const Error& result) {
    const auto written = open_.extract(stream);
    if (written.empty()) return false;
    queue_.end(written.mapped(), {.error = result});
    // After a timeout, the unsent messages fail too. Otherwise each of them would hold a stream
    // until its own timeout, and crowd out the messages to other members.
    if (result.code == Errc::timed_out)
        queue_.fail_if(result, [](const Outgoing& message) { return message.stage == Stage::unsent; });
    return true;
}

// A stream whose message is no longer queued may go on until `stalls_at_`, because a Go member logs
// each stream that breaks off.
void OneShotStreams::cancel_unwanted(TimePoint now, Wire& wire) {
    if (now < stalls_at_) return;
    for (const auto& [stream, message_id] : open_) {
        if (!queue_.messages().contains(message_id)) wire.cancel_one_shot(stream);
    }
}

}  // namespace memberlist::messaging
