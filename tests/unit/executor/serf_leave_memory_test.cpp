// One allocation after the other fails during a Serf node's leave, which must still end. The node
// has its own thread, because Asio's strands end the process if they lack memory.
#include "support/failing_allocations.hpp"
#include "unit/executor/server.hpp"
#include "unit/net/hand_clock.hpp"
#include "unit/net/memory_transport.hpp"

namespace memberlist::test::serf_leave_memory_test {

// Returns false if the leave has needed fewer than `k` allocations.
bool leave_without_allocation(std::size_t k, bool has_peer) {
    const auto clock = std::make_shared<HandClock>();
    const auto board = std::make_shared<Switchboard>();
    const auto create = [&](const std::string& name, const std::string& address) {
        serf::Config config = serf::Config::lan();
        config.node.name = name;
        config.node.log = nullptr;
        config.node.clock = clock;
        config.node.probe_interval = 1h;  // the clock outruns the nodes' threads
        config.node.transport = std::make_shared<MemoryTransport>(board, address);
        return serf::Serf::create(config).value();
    };
    std::atomic<int> calls = 0;
    std::atomic<bool> has_failed = false;
    serf::Serf node = create("a", "10.1.0.1:7946");
    const serf::Serf peer = create("b", "10.1.0.2:7946");
    std::atomic<bool> has_joined = !has_peer;
    const auto pass_time_until = [&](const std::function<bool()>& holds) {
        return eventually([&] {
            clock->advance(clock->now() + 200ms);
            return holds();
        });
    };
    if (has_peer)
        node.start_join({"10.1.0.2:7946"}, no_timeout,
                        [&](std::error_code, const JoinSummary&) { has_joined = true; });
    REQUIRE(pass_time_until([&] { return has_joined.load(); }));

    Memberlist(node.memberlist()).defer([k](std::error_code) { allocations_until_failure = k; });
    node.start_leave([&](std::error_code) {
        has_failed = std::exchange(allocations_until_failure, 0) == 0;
        ++calls;
    });
    INFO("allocation " << k);
    CHECK(pass_time_until([&] { return calls > 0; }));
    node.shutdown();
    CHECK(calls == 1);
    return has_failed;
}

TEST_CASE("the completion of Serf::start_leave() is called, wherever memory runs out") {
    const bool has_peer = GENERATE(false, true);
    std::size_t k = 1;
    while (k < 1'000 && leave_without_allocation(k, has_peer)) ++k;
    CHECK(k > 10);
}

}  // namespace memberlist::test::serf_leave_memory_test
