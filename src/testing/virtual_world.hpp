// VirtualWorld: connects a simulated world (sim::World) to the VirtualEngines on its hosts. It runs
// their tasks, and hands each node's reports (such as events and the results of calls) to that
// node's listener. The engines and their testing::Network share its ownership.
//
// A step is one call into a node's protocol code. Tasks posted to an engine run at once or, if
// posted within a step or a callback, as soon as that step or callback returns. Reports are
// delivered after the step that made them. So steps never nest, as in production. A task for a node
// that is busy computing (sim::World::spend()) waits until the node has read the input that arrived
// meanwhile, as in an event loop. Single-threaded.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <variant>

#include "memberlist/completion.hpp"
#include "memberlist/testing.hpp"
#include "net/engine.hpp"
#include "net/engine_thread.hpp"
#include "testing/world/world.hpp"

namespace memberlist::testing {

class VirtualWorld final : private sim::Observer {
public:
    explicit VirtualWorld(std::uint64_t seed) : world_(seed) { world_.add_observer(*this); }

    sim::World& world() { return world_; }
    const sim::World& world() const { return world_; }
    std::chrono::system_clock::time_point time_of_day() const;
    void set_clocks_back(Duration time) { set_back_ += time; }
    // Sets the handler that sees every packet that a node sends; null for none. The packet is valid
    // during the call only. The handler may replace itself.
    void watch_packets(std::function<void(const Packet&)> handler) {
        on_packet_ = std::make_shared<const std::function<void(const Packet&)>>(std::move(handler));
    }

    void attach(sim::HostId host, net::EngineListener& listener) { nodes_[host] = &listener; }
    void detach(sim::HostId host) { nodes_.erase(host); }

    // Whether a step or a callback is running.
    bool is_busy() const { return is_busy_; }
    void post(sim::HostId host, Completion<> task);
    // Pauses the process on `host`, if one runs, for `duration`, and holds back its tasks and
    // reports meanwhile.
    void pause(sim::HostId host, Duration duration);
    // Ends the pause of `host` early: its process resumes before the next task runs. Does nothing
    // if the host is not paused.
    void end_pause(sim::HostId host);
    // Handles the next event if it is due by `end`. Otherwise moves the time to `end` and returns
    // false.
    bool advance(TimePoint end);
    // Hands the queued reports (such as events and the results of calls) to the nodes' listeners.
    void deliver();

private:
    using Report = std::variant<endpoint::Announce, endpoint::Finish, endpoint::KeptReport>;

    struct HeldTasks {
        std::vector<Completion<>> tasks;
        bool is_scheduled = false;
    };

    struct Pause {
        TimePoint end;
        std::vector<Completion<>> tasks;
        std::vector<Report> reports;
    };

    // Marks the world as busy, and this thread as working for a node, for the lifetime of this
    // object.
    class Busy {
    public:
        explicit Busy(bool& flag) : flag_(flag), before_(std::exchange(flag, true)) {}
        ~Busy() { flag_ = before_; }
        Busy(const Busy&) = delete;
        Busy& operator=(const Busy&) = delete;

    private:
        bool& flag_;
        const bool before_;
        const net::EngineThread::Work work_;
    };

    void on_action(sim::HostId host, const endpoint::Action& action, BytesView datagram) override;
    void on_step(sim::HostId host) override;
    void run_tasks();
    void schedule_held_tasks();

    sim::World world_;
    std::map<sim::HostId, net::EngineListener*> nodes_;
    std::deque<std::pair<sim::HostId, Report>> reports_;
    std::deque<std::pair<sim::HostId, Completion<>>> tasks_;
    std::map<sim::HostId, HeldTasks> held_;
    std::map<sim::HostId, Pause> pauses_;
    std::shared_ptr<const std::function<void(const Packet&)>> on_packet_;
    Duration set_back_{};
    bool is_busy_ = false;
};

}  // namespace memberlist::testing
