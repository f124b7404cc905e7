// The metrics that a Serf node reports, compared with those of Go's Serf.
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <limits>
#include <map>
#include <sstream>

#include "memberlist/status.hpp"
#include "support/eventually.hpp"
#include "unit/serf/core_fixture.hpp"
#include "unit/serf/serf_cluster.hpp"

using namespace memberlist::serf;
using Catch::Contains;
using memberlist::CollectedMetrics;

namespace {

CoreConfig with_metrics() {
    CoreConfig config;
    config.has_metrics = true;
    return config;
}

// How many times each metric was counted since the last call.
std::map<std::string, int> counted(Fixture& f) {
    std::map<std::string, int> counts;
    for (const Output& output : f.core->take_outputs()) {
        if (const auto* metric = std::get_if<CountMetric>(&output)) ++counts[metric->name];
    }
    return counts;
}

// Answers pings with a coordinate that is not a number.
struct OddCoordinate final : memberlist::PingDelegate {
    Bytes ack_payload() override {
        Coordinate coordinate;
        coordinate.height = std::numeric_limits<double>::quiet_NaN();
        return encode_coordinate(coordinate);
    }
    void on_ping_complete(const memberlist::Node&, memberlist::Duration, memberlist::BytesView) override {}
};

struct Folder {
    Folder() { std::filesystem::create_directory(path); }
    ~Folder() { std::filesystem::remove_all(path); }
    Folder(const Folder&) = delete;
    Folder& operator=(const Folder&) = delete;

    const std::filesystem::path path =
        std::filesystem::temp_directory_path() / ("serf-metrics-" + std::to_string(::getpid()));
};

memberlist::serf::Config with_key(const std::string& name) {
    memberlist::serf::Config config = named(name);
    config.node.secret_key = Bytes(16, 1);
    return config;
}

// The metrics of a node that sees members join, change, fail, return and leave. It also receives
// events, answers to its queries, and an invalid coordinate.
std::string metrics_of_busy_node() {
    const Folder folder;
    const std::string snapshot = (folder.path / "snapshot").string();
    std::ofstream(snapshot) << std::string(200'000, '#') << '\n';  // so large that it is rewritten
    Network network;
    network.set_quality({.delay = 0ms});
    memberlist::serf::Config config = with_key("us");
    config.snapshot = snapshot;
    const auto metrics = std::make_shared<CollectedMetrics>();
    config.node.metrics = metrics;
    TestNode us = create(network, std::move(config));
    TestNode other = create(network, with_key("other"));
    REQUIRE(other.serf.join({"us"}));
    const auto sees_guest = [&](MemberStatus status) {
        return network.run_until([&] { return status_of(us, "guest") == status; }, 1min);
    };
    TestNode guest = create(network, with_key("guest"));
    REQUIRE(guest.serf.join({"us"}));
    REQUIRE(sees_guest(MemberStatus::alive));
    network.partition({"guest"});
    REQUIRE(sees_guest(MemberStatus::failed));
    network.heal();
    guest.serf.start_join({"us"}, memberlist::no_timeout, [](std::error_code, const auto&) {});
    REQUIRE(sees_guest(MemberStatus::alive));

    REQUIRE(other.serf.set_tags({{"role", "db"}}));
    REQUIRE(other.serf.user_event("deploy"));
    QueryOptions options;
    options.wants_acks = true;
    options.relay_factor = 2;
    REQUIRE(us.serf.start_query("load", {}, options, [](const auto&) {}));
    network.run_for(1s);
    REQUIRE(other.serf.respond(other.notes->queries.at(0), {}));
    auto odd = memberlist::Config::lan();
    odd.name = "odd";
    odd.log = nullptr;
    odd.secret_key = Bytes(16, 1);
    odd.ping_delegate = std::make_shared<OddCoordinate>();
    odd.delegate_version_min = odd.delegate_version = 2;
    odd.delegate_version_max = 5;
    auto without_serf = network.create(odd);
    REQUIRE(without_serf->join({"us"}));
    REQUIRE(guest.serf.leave());
    REQUIRE(sees_guest(MemberStatus::left));
    network.run_for(2min);  // until this node has begun a push/pull and measured its queues
    return prometheus_text(us.serf.memberlist(), metrics.get());
}

// Only nodes with sockets measure their gossip.
std::string metrics_of_real_node() {
    const auto metrics = std::make_shared<CollectedMetrics>();
    auto config = memberlist::Config::local();
    config.name = "real";
    config.log = nullptr;
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.gossip_interval = 1ms;
    config.metrics = metrics;
    auto list = memberlist::Memberlist::create(config);
    REQUIRE(list);
    std::string text;
    REQUIRE(memberlist::test::eventually([&] {
        text = prometheus_text(*list, metrics.get());
        return text.find("# TYPE memberlist_gossip ") != std::string::npos;
    }));
    return text;
}

}  // namespace

TEST_CASE("a node has all metrics of Go, with its names and types, except those listed with a reason",
          "[loopback]") {
    const std::string text = metrics_of_busy_node() + metrics_of_real_node();
    std::ifstream list(MEMBERLIST_GO_METRICS);
    int compared = 0;
    for (std::string line; std::getline(list, line);) {
        if (line.starts_with('#')) continue;
        std::istringstream words(line);
        std::string name, type, reason;
        words >> name >> type >> reason;
        INFO(line);
        if (type == "-") {
            CHECK_FALSE(reason.empty());
            CHECK_THAT(text, !Contains("# TYPE " + name + ' '));
        } else {
            CHECK_THAT(text, Contains("# TYPE " + name + ' ' + type + '\n'));
        }
        ++compared;
    }
    CHECK(compared > 40);
}

TEST_CASE("a member that returns within a minute after failing is flapping") {
    Fixture f(with_metrics());
    f.join("a");
    f.lose("a");
    f.pass(59s);
    f.join("a");
    CHECK(counted(f) == std::map<std::string, int>{
                            {"serf.member.join", 2}, {"serf.member.failed", 1}, {"serf.member.flap", 1}});
    f.lose("a");
    f.pass(61s);
    f.join("a");
    CHECK(counted(f) == std::map<std::string, int>{{"serf.member.join", 1}, {"serf.member.failed", 1}});
}

TEST_CASE("however many names events have, only so many of them become metrics") {
    Fixture f(with_metrics());
    const auto send = [&](const std::string& name) {
        f.receive(MessageType::user_event, UserEventMessage{.time = 1, .name = name, .payload = {}});
    };
    send(std::string(CoreLimits::counted_name_bytes + 1, 'x'));
    for (std::size_t i = 0; i < CoreLimits::counted_names + 10; ++i) send("event-" + std::to_string(i));
    auto counts = counted(f);
    CHECK(counts["serf.events"] == CoreLimits::counted_names + 11);
    CHECK(counts["serf.events.event-0"] == 1);
    CHECK(counts["serf.names.dropped"] == 11);
    CHECK(counts.size() == CoreLimits::counted_names + 2);
    f.receive(MessageType::user_event, UserEventMessage{.time = 2, .name = "event-0", .payload = {}});
    CHECK(counted(f)["serf.events.event-0"] == 1);
}

TEST_CASE("without a sink, Serf measures nothing") {
    Fixture f;
    f.join("a");
    f.pass(1min);
    f.receive(MessageType::user_event, UserEventMessage{.time = 1, .name = "deploy", .payload = {}});
    for (const Output& output : f.core->take_outputs()) {
        CHECK_FALSE(std::holds_alternative<CountMetric>(output));
        CHECK_FALSE(std::holds_alternative<SampleMetric>(output));
    }
}

TEST_CASE("the library sets the gauge of failed members") {
    Network network;
    const auto metrics = std::make_shared<CollectedMetrics>();
    auto config = named("a");
    config.node.metrics = metrics;
    config.reconnect_timeout = 2min;
    TestNode a = create(network, config);
    TestNode b = create(network, named("b"));
    REQUIRE(b.serf.join({"a"}));
    const auto text_after = [&](memberlist::Duration time) {
        network.run_for(time);
        return memberlist::prometheus_text(a.serf.memberlist(), metrics.get());
    };
    CHECK_THAT(text_after(1s), Contains("\nserf_failed_members 0\n"));
    b.serf.shutdown();
    CHECK_THAT(text_after(1min), Contains("\nserf_failed_members 1\n"));
    CHECK_THAT(text_after(2min), Contains("\nserf_failed_members 0\n"));
}
