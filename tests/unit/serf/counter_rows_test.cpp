// Serf's counters reach the sink and Prometheus.
#include "serf/core/counter_rows.hpp"

#include "memberlist/status.hpp"
#include "serf/core/codec.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::counter_rows_test {

TEST_CASE("every counter at the end of Serf's Stats has a row") {
    const Stats stats;
    const std::uint64_t* expected = &stats.coordinate_resets;
    for (const CounterRow& row : counter_rows) CHECK(&(stats.*row.field) == expected++);
    CHECK(static_cast<const void*>(expected) == static_cast<const void*>(&stats + 1));
}

TEST_CASE("the messages that Serf drops are counted and explained for Prometheus") {
    Network network;
    const auto metrics = std::make_shared<CollectedMetrics>();
    Config config = named("us");
    config.node.metrics = metrics;
    const TestNode us = create(network, std::move(config));
    Memberlist sender = network.create(named("sender").node).value();
    const auto send = [&](const Bytes& message) {
        REQUIRE(sender.send_reliable(us.serf.memberlist().local_node(), message));
        network.run_for(100ms);
    };
    send({200});
    send({200});
    send(encode_message(MessageType::user_event,
                        UserEventMessage{.time = ~LamportTime{0}, .name = "late", .payload = {}}));
    send(Bytes(70'000, 3));
    const Stats stats = us.serf.stats();
    CHECK(stats.malformed_messages == 2);
    CHECK(stats.implausible_messages == 1);
    CHECK(stats.excess_messages == 1);
    const std::string text = prometheus_text(us.serf.memberlist(), metrics.get());
    for (const CounterRow& row : counter_rows) {
        CHECK(metrics->total(row.metric) == stats.*row.field);
        CHECK_THAT(text, Catch::Contains(row.help));
    }
}

}  // namespace memberlist::serf::counter_rows_test
