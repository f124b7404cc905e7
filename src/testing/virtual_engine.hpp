// VirtualEngine: runs one node on a simulated host of a VirtualWorld. It implements net::Engine
// without sockets, threads or real time.
#pragma once

#include <algorithm>

#include "net/refusals.hpp"
#include "testing/virtual_world.hpp"

namespace memberlist::testing {

class VirtualEngine final : public net::Engine {
public:
    // `host` must exist in `world`, and no process may be running on that host.
    VirtualEngine(std::shared_ptr<VirtualWorld> world, sim::HostId host, net::EngineConfig config,
                  net::EngineListener& listener);
    ~VirtualEngine() override;

    const SocketAddress& bound_address() const override { return world_->world().host(host_).address; }
    const endpoint::StreamLimits& stream_limits() const override { return stream_limits_; }
    TimePoint now() const override { return std::max(world_->world().now_at(host_), stopped_at_); }
    Result<void> start(const std::shared_ptr<void>& owner) override;
    void post(Completion<> command) override;
    void shutdown() override;
    bool must_not_wait() const override { return world_->is_busy() || net::EngineThread::is_current(); }
    bool runs_by_itself() const override { return false; }
    // Advances the simulation until `is_done` returns true. Throws std::runtime_error if that takes
    // more than a day of virtual time.
    void run_until(FunctionRef<bool()> is_done) override;
    void step(Input input) override;
    // Only callbacks spend time (sim::World::spend()), and the node reads nothing meanwhile.
    Duration time_in_callbacks() const override { return now() - world_->world().now(); }
    // Gives tests the underlying simulation, to inject faults that testing::Network does not offer.
    sim::World& world() { return world_->world(); }
    sim::HostId host() const { return host_; }
    void set_clocks_back(Duration time) { world_->set_clocks_back(time); }

private:
    void stop();

    const std::shared_ptr<VirtualWorld> world_;
    const sim::HostId host_;
    net::EngineConfig config_;  // start() moves the endpoint's part out of this configuration.
    const endpoint::StreamLimits stream_limits_ = config_.endpoint.streams;
    net::EngineListener& listener_;
    std::weak_ptr<void> owner_;
    bool is_stopped_ = false;
    // The time at which this engine stopped, and the least that now() returns. A process can run
    // ahead of the world's time (sim::World::spend()), and the world forgets that lead when the
    // process ends. Without this value, now() would then go backwards.
    TimePoint stopped_at_{};
    net::Refusals refusals_;
};

}  // namespace memberlist::testing
