#include "serf/event_channel.hpp"

#include <utility>

#include "serf/channel_writer.hpp"
#include "serf/detail/async_calls.hpp"

namespace memberlist::serf {

EventChannel::EventChannel(EventStreamLimits limits)
    : queue_(std::make_shared<detail::ChannelQueue>(limits)) {}

Result<EventChannel::Record> EventChannel::next(Duration timeout) { return queue_->next(timeout); }
std::optional<EventChannel::Record> EventChannel::try_next() { return queue_->try_next(); }

}  // namespace memberlist::serf

namespace memberlist::detail {

ChannelReader::ChannelReader(const serf::EventChannel& events) : queue_(ChannelQueue::of(events)) {}

ReadId ChannelReader::reserve() { return queue_->reserve(); }
void ChannelReader::start_wait(ReadId id, Completion<> ready) { queue_->start_wait(id, std::move(ready)); }
void ChannelReader::cancel_next(ReadId id) { queue_->cancel_next(id); }
std::optional<serf::EventChannel::Record> ChannelReader::try_next() { return queue_->try_next(); }
std::optional<Executor> ChannelReader::executor() const { return queue_->given_executor(); }

}  // namespace memberlist::detail
