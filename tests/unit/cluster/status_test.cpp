// memberlist::status: a node's state as JSON and for Prometheus.
#include "memberlist/status.hpp"

#include <nlohmann/json.hpp>

#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;
using testing::Network;

TEST_CASE("status_json has the node, its members and its counters") {
    Network network;
    Config config = named("a");
    config.metadata = Bytes{0x01, 0xff};
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    REQUIRE(b.join("a"));
    network.run_for(10s);
    const auto status = nlohmann::json::parse(status_json(b));
    CHECK(status["node"] == "b");
    REQUIRE(status["members"].size() == 2);
    CHECK(status["members"][0]["name"] == "a");
    CHECK(status["members"][0]["state"] == "alive");
    CHECK(status["members"][0]["meta_hex"] == "01ff");
    CHECK_FALSE(status["members"][1].contains("meta_hex"));
    CHECK(status["stats"]["alive"] == 2);
    CHECK(status["stats"]["probes"] == b.stats().probes);
}

TEST_CASE("prometheus_text has Go's names where Go has the metric") {
    Network network;
    const auto nodes = cluster(network, 3);
    network.run_for(10s);
    const std::string text = prometheus_text(nodes[0]);
    INFO(text);
    CHECK_THAT(text, Catch::Contains("memberlist_node_instances{node_state=\"alive\"} 3\n"));
    CHECK_THAT(text, Catch::Contains("# TYPE memberlist_health_score gauge\nmemberlist_health_score 0\n"));
    CHECK_THAT(text, Catch::Contains("# TYPE memberlist_msg_alive counter\nmemberlist_msg_alive " +
                                     std::to_string(nodes[0].stats().alive_messages) + "\n"));
}

TEST_CASE("collected metrics have the names and types that go-metrics gives them") {
    Network network;
    CollectedMetrics metrics;
    const Memberlist a = create(network, "a");
    metrics.counter("memberlist.udp.sent", 100, {});
    metrics.counter("memberlist.udp.sent", 20, {});
    metrics.gauge("memberlist.size.local", 7, {});
    for (int i = 0; i < 100; ++i) metrics.sample("serf.coordinate.adjustment-ms", 2, {});
    const std::string text = prometheus_text(a, &metrics);
    INFO(text);
    CHECK_THAT(text, Catch::Contains("# HELP memberlist_udp_sent Bytes sent in datagrams.\n"
                                     "# TYPE memberlist_udp_sent counter\nmemberlist_udp_sent 120\n"));
    CHECK_THAT(text, Catch::Contains("# TYPE memberlist_size_local gauge\nmemberlist_size_local 7\n"));
    CHECK_THAT(text, Catch::Contains("# TYPE serf_coordinate_adjustment_ms summary\n"
                                     "serf_coordinate_adjustment_ms_count 100\n"
                                     "serf_coordinate_adjustment_ms_sum 200\n"));
    CHECK_THAT(text, Catch::Contains("\nserf_coordinate_adjustment_ms{quantile=\"0.99\"} 2\n"));
    CHECK(metrics.total("memberlist.udp.sent") == 120);
    CHECK(metrics.total("memberlist.size.local") == 0);
    CHECK(metrics.total("memberlist.udp.received") == 0);
}

TEST_CASE("a metric that stats() has appears once, with the current value") {
    Network network;
    Config config = named("a");
    const auto metrics = std::make_shared<CollectedMetrics>();
    config.metrics = metrics;
    const Memberlist a = *network.create(config);
    metrics->gauge("memberlist.health.score", 5, {});
    const std::string text = prometheus_text(a, metrics.get());
    const std::string type = "# TYPE memberlist_health_score gauge\nmemberlist_health_score ";
    CHECK_THAT(text, Catch::Contains(type + "0\n") && !Catch::Contains(type + "5\n"));
    CHECK(text.find("# TYPE memberlist_msg_alive ") == text.rfind("# TYPE memberlist_msg_alive "));
}

TEST_CASE("the name of a user event cannot break the text for Prometheus") {
    Network network;
    CollectedMetrics metrics;
    metrics.counter("serf.events.\n{a} \xff\"", 1, {});
    metrics.counter("serf.events.", 1, {});
    CHECK_THAT(prometheus_text(create(network, "a"), &metrics),
               Catch::Contains("\nserf_events___a____ 1\n") && Catch::Contains("\nserf_events_ 1\n"));
}

TEST_CASE("prometheus_text escapes names") {
    Network network;
    Memberlist odd = create(network, R"(a"\)");
    Memberlist b = create(network, "b");
    REQUIRE(odd.join({"b"}));
    b.shutdown();
    network.run_for(10s);
    CHECK_THAT(prometheus_text(odd), Catch::Contains(R"(memberlist_accusations{accuser="a\"\\"} )"));
}
