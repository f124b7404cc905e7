// World: simulates hosts, their processes and the network between them. Time is virtual, and all
// randomness comes from one seed.
//
// Every process is the same endpoint::Endpoint that runs in production. The world takes the place
// of the network and the clock: it delivers input, performs the requested actions in order, and
// calls the process at its deadline.
//
// An event costs the same with ten hosts as with ten thousand. Hosts are found by address in a hash
// table, and a host has at most one valid wake-up event; stale ones are ignored when they come due.
// Single-threaded.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/telemetry.hpp"
#include "endpoint/endpoint.hpp"
#include "testing/world/effects_hash.hpp"
#include "testing/world/event_queue.hpp"
#include "testing/world/host.hpp"
#include "testing/world/network.hpp"
#include "testing/world/sim_entropy.hpp"
#include "testing/world/slot_table.hpp"
#include "testing/world/virtual_streams.hpp"

namespace memberlist::sim {

// Callbacks for everything that happens in a World. Event logs, traces and the simulator's rule
// checker (Auditor) implement this interface; the World knows nothing about them.
struct Observer {
    virtual ~Observer() = default;

    // A process was created, and takes its first step next.
    virtual void on_boot(HostId, const endpoint::EndpointConfig&) {}
    // A process ended. Its object is destroyed already.
    virtual void on_crash(HostId) {}

    // A process requested an action. Called in order; `datagram` holds the bytes of a SendDatagram.
    virtual void on_action(HostId, const endpoint::Action&, BytesView /*datagram*/) {}
    // A process has handled one input (a step), and all the actions that it asked for have been
    // performed.
    virtual void on_step(HostId) {}
    // An operation, such as a join, is about to start. Exactly one endpoint::Finish action must
    // follow.
    virtual void on_operation(HostId, OpId) {}
    // A process wrote to a World::hashing_logger().
    virtual void on_log(HostId, const LogRecord&) {}
};

class World {
public:
    explicit World(std::uint64_t seed);
    World(const World&) = delete;
    World& operator=(const World&) = delete;

    // `observer` must outlive every step of the world.
    void add_observer(Observer& observer) { observers_.push_back(&observer); }

    // --- hosts and their processes ---
    HostId add_host(std::string name, const SocketAddress& address);
    // Starts a process on a host where none runs. `seed` initializes the process's random
    // generator.
    void boot(HostId id, endpoint::EndpointConfig config, core::Questions questions, std::uint64_t seed,
              Telemetry telemetry = Telemetry{Logger{}});
    // Returns a logger, to be passed to boot(), that mixes log lines of all levels into
    // effects_hash().
    Logger hashing_logger(HostId id);
    // Kills the process. With `power_off` the whole machine is off: it no longer refuses dials.
    void crash(HostId id, bool power_off = false);
    // Changes the address of a host. No process may be running there, since the process would not
    // notice the change.
    void move(HostId id, const SocketAddress& address);
    // Stops the process, as SIGSTOP does. Its operating system still receives packets, up to the
    // size of a socket buffer, and still accepts connections.
    void pause(HostId id);
    // Holds back the packets that the process sends and everything that it receives, while its
    // timers keep running.
    void block_packets(HostId id) { at(id).is_blocked = true; }
    // Undoes pause() and block_packets().
    void resume(HostId id);
    void set_skew(HostId id, std::int64_t skew_ppm);
    // Makes the clock of a host jump ahead.
    void step_clock(HostId id, Duration time);
    // Sets how long the process takes to read each packet. Default: no time.
    void set_read_time(HostId id, Duration time) { at(id).read_time = time; }
    // Simulates a computation that takes the process `time`. The process's own time runs ahead of
    // the world's, so its next actions take effect that much later. Its input and its timers wait
    // until the world has caught up.
    void spend(HostId id, Duration time) { at(id).works_until = now_at(id) + time; }
    // Puts a TCP proxy in front of the host. While no process runs on the host, the proxy accepts
    // dials and closes them.
    void set_proxy(HostId id, bool has_proxy) { at(id).has_proxy = has_proxy; }
    // Sets the bytes that the host's proxy sends before it closes, as a server of another protocol
    // would. Default: none.
    void set_greeting(HostId id, Bytes greeting) { at(id).greeting = std::move(greeting); }
    // Turns a host without a process into a load balancer, which forwards each stream to one of
    // `backends`, drawn at random. That backend may be the dialer itself. Packets are not
    // forwarded. If no process runs on the backend, the dial fails as a direct dial would, or,
    // after set_proxy() for `id`, is accepted and closed.
    void set_backends(HostId id, std::vector<HostId> backends) { at(id).backends = std::move(backends); }

    // Makes the process on host `id` take one step: invokes `call` with the process, the host's
    // time and a list for actions, and then performs the actions that the process has asked for.
    template <class Call>
    void step(HostId id, Call&& call) {
        Host& host = at(id);
        MEMBERLIST_ASSERT(host.process != nullptr);
        actions_.clear();
        call(*host.process, host.clock.show(now_at(id)), actions_);
        const TimePoint of_world = std::exchange(now_, now_at(id));
        perform(id, host);
        now_ = of_world;
    }
    // Begins an operation, such as a join, in the process on host `id`.
    void begin(HostId id, OpId operation_id, endpoint::Operation operation) {
        for (Observer* observer : observers_) observer->on_operation(id, operation_id);
        step(id, [&](endpoint::Endpoint& process, TimePoint now, endpoint::Actions& out) {
            process.begin(now, operation_id, std::move(operation), out);
        });
    }

    // --- the name server ---
    // Makes `name` resolve to `addresses`. Each lookup takes `delay`. Names that were never set do
    // not resolve.
    void set_name(const std::string& name, const std::vector<SocketAddress>& addresses, Duration delay) {
        names_[name] = {addresses, delay};
    }
    std::size_t lookups() const { return lookups_; }

    // --- time ---
    TimePoint now() const { return now_; }
    // The time that the process on host `id` has reached. It is ahead of now() while the process is
    // busy computing (spend()).
    TimePoint now_at(HostId id) const { return std::max(now_, host(id).works_until); }
    // Handles the next event if it is due by `end`. Otherwise moves the time to `end` and returns
    // false.
    bool advance(TimePoint end);
    // Calls `call` at the time `at`, after any events that were already scheduled for the same
    // time.
    void call_at(TimePoint at, std::function<void()> call);

    // --- queries ---
    const Host& host(HostId id) const { return hosts_[static_cast<std::size_t>(id)]; }
    const endpoint::Endpoint& process(HostId id) const { return *host(id).process; }
    std::size_t host_count() const { return hosts_.size(); }
    HostId find(const SocketAddress& address) const;
    Network& network() { return network_; }
    const Network& network() const { return network_; }
    VirtualStreams& streams() { return streams_; }
    const VirtualStreams& streams() const { return streams_; }
    Rng& rng() { return rng_; }
    std::uint64_t events() const { return events_; }
    std::uint64_t effects_hash() const { return hash_.value(); }

private:
    friend class VirtualStreams;

    // A packet in flight.
    struct Packet {
        SocketAddress from;
        SocketAddress to;
        Bytes data;
    };

    struct NameEntry {
        std::vector<SocketAddress> addresses;
        Duration delay{};
    };

    Host& at(HostId id) { return hosts_[static_cast<std::size_t>(id)]; }
    void perform(HostId id, Host& host);
    void hash(HostId id, const endpoint::Action& action, BytesView datagram);
    void send(HostId id, const SocketAddress& to_address, BytesView data);
    void launch(TimePoint at, HostId to, const SocketAddress& from, const SocketAddress& address,
                BytesView data);
    void resolve(HostId id, const endpoint::ResolveSeed& asked);
    void arm(HostId id, Host& host);
    void arm_again(HostId id, Host& host);
    void handle(const SimEvent& event);
    bool defer(const SimEvent& event);
    bool wait_for_work(const Host& host, const SimEvent& event);
    bool wait_for_turn(Host& host, const SimEvent& event);
    void wake(HostId id, TimePoint at);
    void deliver(const SimEvent& event);
    void refuse(HostId sender, HostId receiver);

    Rng rng_;
    SimEntropy entropy_;
    TimePoint now_{1000s};
    EventQueue queue_;
    Network network_;
    std::deque<Host> hosts_;
    // Never iterated, so that the hash order cannot affect a simulation.
    std::unordered_map<SocketAddress, HostId> by_address_;
    SlotTable<Packet> packets_;
    SlotTable<std::function<void()>> calls_;
    VirtualStreams streams_{*this};
    std::map<std::string, NameEntry> names_;
    std::size_t lookups_ = 0;
    std::vector<Observer*> observers_;
    endpoint::Actions actions_;  // filled by each step; a member to reuse its memory
    EffectsHash hash_;
    std::uint64_t events_ = 0;
};

}  // namespace memberlist::sim
