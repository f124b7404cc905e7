// Not for applications: what Serf's async_ functions need with standalone Asio and Boost.Asio
// alike.
#pragma once

#include <concepts>
#include <memory>
#include <optional>

#include "memberlist/executor.hpp"
#include "serf/event_channel.hpp"
#include "serf/serf.hpp"

// Only declared, because a program need not have Consul's component.
namespace memberlist::serf {
class ConsulRegistration;
class ConsulWatch;
struct ConsulInstances;
}  // namespace memberlist::serf

namespace memberlist::detail {

// Gives an EventChannel the functions with which NextEvent reads an EventStream.
class MEMBERLIST_API ChannelReader {
public:
    explicit ChannelReader(const serf::EventChannel& events);

    ReadId reserve();
    void start_wait(ReadId id, Completion<> ready);
    void cancel_next(ReadId id);
    std::optional<serf::EventChannel::Record> try_next();

private:
    friend std::optional<Executor> given_executor(const ChannelReader& events) { return events.executor(); }
    std::optional<Executor> executor() const;

    std::shared_ptr<ChannelQueue> queue_;
};

}  // namespace memberlist::detail
