// The healthy instances of a service in Consul, without a Consul agent. Link memberlist::consul.
//
//   auto watch = memberlist::serf::watch_service(node, {.name = "db"});
//   if (auto found = (*watch)->instances())
//       for (const auto& instance : *found) call(instance.address, instance.port);
//
// docs/consul.md is the guide.
#pragma once

#include <functional>

#include "serf/consul_services.hpp"

namespace memberlist::serf {

/// One instance of a service.
struct ConsulInstance {
    std::string node{};  ///< The name of the instance's node.
    std::string id{};    ///< The service id, unique on that node.
    /// The instance's own address, or else its node's. May be a host name.
    std::string address{};
    /// Zero if the instance was registered without a port.
    std::uint16_t port = 0;
    std::vector<std::string> tags{};              ///< As registered.
    std::map<std::string, std::string> meta{};    ///< As registered.
    ConsulHealth health = ConsulHealth::passing;  ///< The worst of its checks and its node's.
    /// The instance's weight for its current `health`.
    std::uint16_t weight = 1;

    friend bool operator==(const ConsulInstance&, const ConsulInstance&) = default;
};

/// The instances that Consul last reported. Copies share the list, which never changes.
struct ConsulInstances {
    /// Sorted by node and id. Never null.
    std::shared_ptr<const std::vector<ConsulInstance>> list = std::make_shared<std::vector<ConsulInstance>>();
    /// The time since a leader last confirmed the list, which it does about twice a minute.
    Duration age{};
    /// Fails while no leader confirms the list, and says why.
    Result<void> status = {};

    auto begin() const { return list->begin(); }       ///< The first instance.
    auto end() const { return list->end(); }           ///< Past the last instance.
    std::size_t size() const { return list->size(); }  ///< The number of instances.
    bool empty() const { return list->empty(); }       ///< Whether Consul lists no instance.
    /// `index` must be below size().
    const ConsulInstance& operator[](std::size_t index) const { return (*list)[index]; }
};

/// Which instances to watch.
struct ConsulQuery {
    std::string name{};    ///< The name of the service to watch.
    std::string tag = {};  ///< Only instances with this tag. Empty: all.
    /// Leaves out instances with a warning, which Consul's DNS offers by default.
    bool only_passing = false;
    /// Called on the watch's thread with the first list, with the first list that a leader
    /// confirms, and with each list that differs from the one before. May be null.
    std::function<void(const ConsulInstances&)> on_change = {};
    /// Another datacenter, to which our servers pass the queries on. Empty: the node's own.
    std::string datacenter = {};
};

/// Follows a service for as long as it exists, with a thread and a connection of its own. It holds
/// a handle to the node. The destructor waits only for a running `on_change`. Thread-safe.
class ConsulWatch {
public:
    virtual ~ConsulWatch() = default;
    /// Returns the last list, also during an outage. If the servers have had no leader since the
    /// watch began, the list is one server's own copy. Does not block. An error means that the
    /// instances are not known yet, and says why.
    virtual Result<ConsulInstances> instances() const = 0;
    /// Waits for the first list that a leader confirms. Without a leader, it also returns a
    /// server's copy that is not empty, if Consul's `discovery_max_stale` allows that; the list's
    /// `status` then fails. `Duration::max()` means no limit, and `0s` that it does not wait.
    /// Errors:
    /// - `timed_out`: the detail says what is in the way. The watch goes on trying.
    /// - `would_deadlock`: the call would have to wait in a callback, or on a thread that runs the
    ///   node's context. serf/asio.hpp has async_wait_until_known().
    virtual Result<ConsulInstances> wait_until_known(Duration timeout) const = 0;

#ifndef DOXYGEN
    // Not for applications: what async_wait_until_known() calls. The defaults suit a mock.
    virtual const Memberlist& node_of_async_wait() const { return detail::stopped_memberlist(); }
    virtual void begin_async_wait(Duration timeout, Completion<ConsulInstances> done, OpId) const {
        const Result<ConsulInstances> known = wait_until_known(timeout);
        done.call_with_detail(known ? Error(Errc::ok) : known.error(), known ? *known : ConsulInstances());
    }
#endif
};

/// Starts to watch a service. The token needs service:read on the service, and node:read on its
/// nodes. A watch without a token warns once if it has found no instance while Consul denies by
/// default. Failures are retried and go to `log`, which may be null. Errors:
/// - `invalid_argument`: `node` is not from consul_config(), or the detail names the field or file.
Result<std::unique_ptr<ConsulWatch>> watch_service(const Serf& node, ConsulQuery query,
                                                   const ConsulApi& api = ConsulApi::from_environment(),
                                                   LogSink log = stderr_sink());

}  // namespace memberlist::serf
