#include "messaging/singles.hpp"

namespace memberlist::messaging {

bool Singles::send(TimePoint now, Wire& wire) {
    while (empty() ||
           (open_.size() < open_max && commons_.singles.size() < PeerCommons::doubtful_streams_max)) {
        const auto next = queue_.messages().upper_bound(last_);
        if (next == queue_.messages().end()) break;
        if (!commons_.has_free_stream()) return !empty();
        auto& [ticket, message] = *next;
        last_ = ticket;
        message.stage = Stage::sent;
        message.mode = SendMode::stream;  // its bytes are gone, so it can take no other path
        const OpId single = wire.send_single(message.to, std::move(message.message), message.wanted_until());
        commons_.singles.emplace(single, message.to.name);
        open_.emplace(single, ticket);
        stalls_at_ = now + 2 * commons_.context.probe_timeout;
    }
    return true;
}

bool Singles::on_written(OpId single, const Error& result) {
    const auto written = open_.extract(single);
    if (written.empty()) return false;
    queue_.end(written.mapped(), {.error = result});
    // The member takes no streams, and its queue must not crowd out the others.
    if (result.code == Errc::timed_out)
        queue_.fail_if(result, [](const Outgoing& message) { return message.stage == Stage::unsent; });
    return true;
}

// A stream that makes progress may finish, because Go logs one that breaks off.
void Singles::cancel_unwanted(TimePoint now, Wire& wire) {
    if (now < stalls_at_) return;
    for (const auto& [single, ticket] : open_) {
        if (!queue_.messages().contains(ticket)) wire.cancel_single(single);
    }
}

}  // namespace memberlist::messaging
