// Every number in Stats has a row, and reaches the JSON, Prometheus and the sink.
#include "base/counter_rows.hpp"

#include <algorithm>
#include <set>

#include "memberlist/status.hpp"
#include "status/json.hpp"
#include "support/catch.hpp"
#include "support/metrics_recorder.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::counter_rows_test {

using namespace std::chrono_literals;

// Initializes a field of any type.
struct AnyField {
    template <class Type>
    operator Type() const;
};

template <class Struct, class... Fields>
constexpr std::size_t count_fields() {
    if constexpr (requires { Struct{Fields{}..., AnyField{}}; }) {
        return count_fields<Struct, Fields..., AnyField>();
    } else {
        return sizeof...(Fields);
    }
}

// A node that has gossiped, sent and received, missed events, and lost its cluster for a while.
struct BusyNode {
    explicit BusyNode(const std::shared_ptr<MetricsSink>& sink) : node(start(sink)) {
        const EventStream unread = node.events({.events = 1});
        std::vector<Memberlist> others = test::cluster(network, 3);
        REQUIRE(node.join("n0"));
        REQUIRE(others.back().join("us"));
        REQUIRE(node.send_reliable(others.front().local_node(), as_bytes("hello")));
        REQUIRE(others.front().send_best_effort(node.local_node(), as_bytes("hello")));
        REQUIRE(node.broadcast("topic", "text"));
        network.run_for(10s);
        network.partition({"us"});
        network.run_for(2min);
        network.heal();
        network.run_for(5min);
    }

    Memberlist start(const std::shared_ptr<MetricsSink>& sink) {
        Config config = test::named("us");
        config.metrics = sink;
        return network.create(config).value();
    }

    testing::Network network;
    Memberlist node;
};

TEST_CASE("every number in Stats has one row, and the JSON has it under the row's name") {
    constexpr std::size_t lists = 3;  // top_accusers, drops, tables
    CHECK(count_fields<Stats>() == std::size(counter_rows) + lists);
    Stats stats;
    std::uint32_t number = 0;
    for (const CounterRow& row : counter_rows) {
        ++number;
        std::visit(
            [&]<class Type>(Type Stats::*field) {
                if constexpr (std::is_same_v<Type, Duration>) {
                    stats.*field = std::chrono::milliseconds(number);
                } else {
                    stats.*field = number;
                }
            },
            row.field);
    }
    const status::Json json = status::to_json(stats);
    REQUIRE(json.size() == std::size(counter_rows) + lists);
    number = 0;
    for (const CounterRow& row : counter_rows) CHECK(json.at(row.name) == ++number);
}

TEST_CASE("Prometheus gets the value of every row, and no name twice") {
    const auto collected = std::make_shared<CollectedMetrics>();
    const BusyNode busy(collected);
    const Stats stats = busy.node.stats();
    const std::string text = prometheus_text(busy.node, collected.get());
    std::set<std::string> series;
    for (const CounterRow& row : counter_rows) {
        std::string name(row.metric);
        std::replace(name.begin(), name.end(), '.', '_');
        if (name.ends_with("_ms")) name.resize(name.size() - 3);
        CHECK_THAT(text, !Catch::Contains(name + "_ms"));
        const std::string type = "# TYPE " + name + ' ';
        CHECK_THAT(text, Catch::Contains(type + (row.kind == CounterRow::counter ? "counter\n" : "gauge\n")));
        CHECK(text.find(type) == text.rfind(type));
        CHECK_THAT(text, Catch::Contains("# HELP " + name + ' '));
        if (row.kind == CounterRow::node_state) name += "{node_state=\"" + std::string(row.name) + "\"}";
        CHECK_THAT(text, Catch::Contains('\n' + name + ' ' + std::to_string(row.value_in(stats)) + '\n'));
        CHECK(series.insert(name).second);
    }
}

TEST_CASE("each encrypted packet and stream message counts as one encryption") {
    CHECK(BusyNode(nullptr).node.stats().encryptions == 0);
    testing::Network network;
    const auto start = [&](const std::string& name) {
        Config config = test::named(name);
        config.secret_key = Bytes(16, 7);
        return network.create(config).value();
    };
    Memberlist sender = start("a");
    const Memberlist receiver = start("b");
    REQUIRE(sender.send_best_effort(receiver.local_node(), as_bytes("hello")));
    CHECK(sender.stats().encryptions == 1);
    REQUIRE(sender.send_reliable(receiver.local_node(), Bytes(GENERATE(5U, 1'000'000U), 'x')));
    CHECK(sender.stats().encryptions == 2);
}

TEST_CASE("the sink gets every gauge, and its sums equal the counters") {
    const auto sink = std::make_shared<test::MetricsRecorder>();
    const BusyNode busy(sink);
    const Stats stats = busy.node.stats();
    for (const CounterRow& row : counter_rows) {
        INFO(row.name);
        if (row.kind == CounterRow::counter) {
            CHECK(sink->counted(row.metric) == static_cast<double>(row.value_in(stats)));
        } else {
            const std::string label = "node_state=" + std::string(row.name);
            CHECK_FALSE(sink->gauges(row.metric, row.kind == CounterRow::node_state ? label : "").empty());
        }
    }
    for (const char* name : {"probes", "probes_failed", "heal_attempts", "states_merged", "events",
                             "events_dropped", "datagrams_received", "datagrams_sent", "streams_dialed",
                             "user_messages_received", "user_messages_sent"}) {
        INFO(name);
        CHECK(sink->counted("memberlist." + std::string(name)) > 0);
    }
    const std::vector<double> lost = sink->gauges("memberlist.node.lost");
    CHECK(std::count(lost.begin(), lost.end(), 0.0) < std::ssize(lost));
}

}  // namespace memberlist::counter_rows_test
