// When a node is ready, when a sync may end, and when a table is caught up.
#include <asio/bind_executor.hpp>
#include <asio/io_context.hpp>

#include "api/running_node.hpp"
#include "memberlist/asio.hpp"
#include "memberlist/status.hpp"
#include "support/catch.hpp"
#include "support/metrics_recorder.hpp"
#include "testing/virtual_engine.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::readiness_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

struct Site {
    explicit Site(std::uint64_t seed = 1) : network(seed) {}

    Memberlist start(const std::string& name, std::vector<std::string> seeds = {},
                     Config config = Config::lan()) {
        config.name = name;
        config.seeds = std::move(seeds);
        config.log = [this, name](const LogRecord& record) {
            if (record.level == LogLevel::warn && render(record).starts_with("the table"))
                warnings[name].push_back(render(record));
        };
        return nodes.insert_or_assign(name, network.create(config).value()).first->second;
    }
    // Has one entry, and has been a member for a while.
    void add_holder(const std::string& name, std::vector<std::string> seeds = {}, std::size_t bytes = 1) {
        start(name, std::move(seeds)).table("t").set("key", std::string(bytes, 'v')).value();
        network.run_for(3s);
    }
    void add_plain_go_members(int count, const std::string& seed) {
        Config config = Config::lan();
        config.topics = false;
        for (int i = 0; i < count; ++i) start("go" + std::to_string(i), {seed}, config);
        network.run_for(3s);
    }
    Table table(const std::string& name) { return nodes.at(name).table("t"); }
    sim::World& world() {
        return dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(nodes.begin()->second).engine())
            .world();
    }
    sim::HostId host(const std::string& name) { return world().find(nodes.at(name).bound_address()); }
    void set_link(const std::string& from, const std::string& to, const sim::LinkProfile& profile) {
        world().network().set_link(host(from), host(to), profile);
    }
    void cut(const std::string& one, const std::string& other) {
        world().network().block_link(host(one), host(other), true);
        world().network().block_link(host(other), host(one), true);
    }

    std::map<std::string, std::vector<std::string>> warnings;
    testing::Network network;
    std::map<std::string, Memberlist> nodes;
};

std::string outcome(const Result<void>& result) { return result ? "ok" : result.error().message(); }

// --- nodes ---------------------------------------------------------------------------------------

TEST_CASE("a node with seeds is ready once it lists its whole cluster, and stays so", "[ready]") {
    Site site;
    CHECK(site.start("a").is_ready());
    CHECK(site.nodes.at("a").wait_until_ready(1ms));
    site.add_plain_go_members(5, "a");
    Memberlist node = site.start("b", {"a"});
    CHECK_FALSE(node.is_ready());
    REQUIRE(node.wait_until_ready(100ms));
    CHECK(node.member_count() == 7);
    site.network.partition({"b"});
    site.network.run_for(5min);
    CHECK(node.is_ready());
}

TEST_CASE("a node whose seed is down is joining until another member joins it", "[ready]") {
    Site site;
    Memberlist node = site.start("a", {"10.9.9.9"});
    const Duration wait = GENERATE(1s, 60s);
    CHECK_THAT(outcome(node.wait_until_ready(wait)), Contains("has not joined"));
    CHECK_THAT(outcome(node.table("t").sync(1s)), Contains("has not joined"));
    CHECK_FALSE(node.table("t").is_caught_up());
    site.start("b", {"a"});
    CHECK(node.table("t").sync(100ms));
    CHECK(node.is_ready());
    CHECK(site.warnings.empty());
}

TEST_CASE("a wait for readiness can be canceled, and ends with its node", "[ready]") {
    Site site;
    Memberlist node = site.start("a", {"10.9.9.9"});
    std::error_code result;
    const auto keep = [&](std::error_code error) { result = error; };
    node.cancel(node.start_wait_until_ready(no_timeout, keep));
    CHECK(result == Errc::operation_canceled);
    asio::io_context context;
    async_wait_until_ready(node, no_timeout, asio::bind_executor(context, keep));
    node.shutdown();
    context.run();
    CHECK(result == Errc::shutting_down);
    CHECK_FALSE(node.is_ready());
}

TEST_CASE("a node among its own seeds founds the cluster once it has tried all the others", "[ready]") {
    Site site;
    std::vector<std::string> seeds{"10.0.0.1"};
    const unsigned others = GENERATE(1U, 40U);  // one join has no time for 40
    for (unsigned i = 1; i <= others; ++i) seeds.push_back("10.9.9." + std::to_string(i));
    Memberlist node = site.start("a", seeds);
    site.world().network().profile().dial_hangs_ppm = 1'000'000;
    CHECK_FALSE(node.wait_until_ready(5s));
    CHECK(node.wait_until_ready(3min));
    CHECK(node.stats().streams_dialed >= others);
}

TEST_CASE("a node that its seed refuses is not ready, although it knows the members", "[ready]") {
    Site site;
    site.start("seed");
    const Memberlist namesake = site.start("a", {"seed"});
    site.network.run_for(3s);
    Memberlist node = site.start("a", {"seed"});
    if (GENERATE(false, true)) site.network.set_quality({.delay = 150ms});
    CHECK_FALSE(node.wait_until_ready(5s));
    CHECK(node.member_count() > 1);
}

TEST_CASE("two newcomers that find each other first wait a moment for their other seeds", "[ready]") {
    Site site;
    site.add_holder("old");
    for (const char* name : {"a", "b"}) {
        site.start(name, {"a", "b", "old", "10.9.9.9"});
        site.set_link("old", name, {.delay = 30ms});
    }
    REQUIRE(site.table("a").sync(1s));
    CHECK(site.table("a").snapshot().size() == 1);
}

// --- syncs ---------------------------------------------------------------------------------------

TEST_CASE("a rolling update in which each member copies the table loses nothing", "[ready][tables]") {
    Site site(GENERATE(range(1U, 6U)));
    const std::vector<std::string> names{"a", "b", "c", "d", "e"};
    for (const std::string& name : names) site.add_holder(name, names);
    for (const std::string& name : names) {
        REQUIRE(site.nodes.at(name).leave());
        site.nodes.at(name).shutdown();
        Table table = site.start(name, names).table("t");
        REQUIRE(table.sync(5s));
        REQUIRE(table.snapshot().size() == 4);
        REQUIRE(table.set("key", table.snapshot().entries().front().value));
    }
}

TEST_CASE("a sync waits for the only holder, names it, and warns once for each outage", "[ready][tables]") {
    Site site;
    site.start("seed");
    site.add_holder("holder", {"seed"});
    // Neither newcomer can speak for the holder.
    for (const char* name : {"a", "b"}) {
        site.start(name, {"seed"}).table("t");
        site.cut(name, "holder");
    }
    CHECK(outcome(site.table("a").sync(1min)) == R"(timed out: no answer has come from "holder")");
    CHECK_FALSE(site.table("a").is_caught_up());
    REQUIRE(site.warnings["a"].size() == 1);
    CHECK_THAT(site.warnings["a"].front(), Contains("cannot catch up") && Contains("holder"));
    site.network.heal();
    REQUIRE(site.network.run_until([&] { return site.table("a").is_caught_up(); }, 3s));
    CHECK(site.table("a").snapshot().size() == 1);

    site.network.run_for(5min);  // the connections close
    site.world().network().profile().dial_refused_ppm = 1'000'000;
    REQUIRE(site.table("holder").set("key", std::string(5'000, 'v')));
    site.network.run_for(2min);
    CHECK(site.warnings["a"].size() == 2);
    CHECK(site.table("a").is_caught_up());
}

TEST_CASE("a sync waits for a paused holder until it answers or fails", "[ready][tables]") {
    Site site;
    site.start("seed");
    site.add_holder("holder", {"seed"});
    site.world().pause(site.host("holder"));
    Table table = site.start("a", {"seed"}).table("t");
    CHECK_FALSE(table.sync(3s));
    const bool resumes = GENERATE(false, true);
    if (resumes) site.world().resume(site.host("holder"));
    CHECK(table.sync(1min));
    CHECK(table.snapshot().size() == (resumes ? 1 : 0));
    site.world().resume(site.host("holder"));
}

TEST_CASE("a sync waits for a holder that its seed suspects, although it does not list it",
          "[ready][tables]") {
    Site site;
    const Memberlist seed = site.start("seed");
    site.add_holder("holder", {"seed"});
    site.network.partition({"holder"});
    REQUIRE(site.network.run_until([&] { return !seed.is_alive("holder"); }, 10s));
    Table table = site.start("a", {"seed"}).table("t");
    CHECK_THAT(outcome(table.sync(1'600ms)), Contains("holder"));
    const bool returns = GENERATE(false, true);
    if (returns) site.network.heal();
    REQUIRE(site.network.run_until([&] { return table.is_caught_up(); }, 5s));
    CHECK(table.snapshot().size() == (returns ? 1 : 0));
}

TEST_CASE("no holder speaks for a member that only some of the seeds list", "[ready][tables]") {
    Site site;
    site.add_holder("left");
    site.add_holder("near", {"left"});
    site.start("right");
    site.add_plain_go_members(8, "right");
    site.add_holder("far", {"right"});
    // The reply of the second seed comes later.
    const auto [first, second] = GENERATE(std::pair("left", "right"), std::pair("right", "left"));
    Table table = site.start("a", {first, second}).table("t");
    site.set_link(second, "a", {.delay = 5ms});
    site.set_link("far", "a", {.delay = 300ms});
    site.cut("far", "left");
    site.cut("far", "near");
    REQUIRE(table.sync(5s));
    CHECK(table.snapshot().size() == 3);
}

TEST_CASE("a sync waits for no plain member on whom the seeds agree", "[ready][tables]") {
    Site site;
    site.add_holder("one");
    site.add_holder("other", {"one"});
    site.add_plain_go_members(8, "one");
    CHECK(site.start("a", {"one", "other", "go0"}).table("t").sync(100ms));
    CHECK(site.table("a").snapshot().size() == 2);
}

TEST_CASE("a sync reaches a holder that has missed the gossip about the newcomer", "[ready][tables]") {
    Site site(GENERATE(range(1U, 4U)));
    site.start("seed");
    site.add_holder("holder", {"seed"});
    site.start("a", {"seed"});
    for (const char* sender : {"seed", "a"}) site.set_link(sender, "holder", {.loss_ppm = 1'000'000});
    site.network.run_for(2s);
    site.network.heal();
    REQUIRE(site.nodes.at("holder").member_count() == 2);
    CHECK(site.table("a").sync(1s));
    CHECK(site.table("a").snapshot().size() == 1);
}

TEST_CASE("a holder that greets us is awaited, although it acks pings and drops our questions",
          "[ready][tables]") {
    Site site;
    site.start("seed");
    Config config = Config::lan();
    config.allowed_networks = {
        {IpNetwork::parse("10.0.0.1/32").value(), IpNetwork::parse("10.0.0.2/32").value()}};
    REQUIRE(site.start("holder", {"seed"}, config).table("t").sync(1s));
    CHECK_THAT(outcome(site.start("a", {"seed"}).table("t").sync(10s)), Contains("holder"));
}

TEST_CASE("a silent holder is skipped after its time if one that is caught up has answered",
          "[ready][tables]") {
    Site site;
    site.add_holder("seed");
    site.add_holder("silent", {"seed"});
    Table table = site.start("a", {"seed"}).table("t");
    site.cut("a", "silent");
    CHECK_FALSE(table.sync(1'400ms));
    CHECK_FALSE(table.sync(1'400ms));
    CHECK(table.sync(1'600ms));
    CHECK(table.snapshot().size() == 2);
}

TEST_CASE("a cluster that starts all at once does not wait for itself", "[ready][tables]") {
    Site site(GENERATE(range(1U, 6U)));
    int synced = 0;
    for (int i = 0; i < 8; ++i)
        site.start("n" + std::to_string(i), {"n0", "n1", "n2"})
            .table("t")
            .start_sync(1'400ms, [&](std::error_code error) { synced += error ? 0 : 1; });
    site.network.run_for(2s);
    CHECK(synced == 8);
}

TEST_CASE("the first holder among plain Go members waits for them once", "[ready][tables]") {
    Site site;
    site.start("a");
    site.add_plain_go_members(10, "a");
    CHECK(site.table("a").sync(1'550ms));
    CHECK(site.table("a").sync(1ms));
}

TEST_CASE("a plain Go member costs one inquiry, however many tables are open", "[ready][tables]") {
    const auto streams_for = [](int tables) {
        Site site;
        Memberlist node = site.start("a");
        site.add_plain_go_members(1, "a");
        const std::uint64_t before = node.stats().streams_dialed;
        for (int i = 0; i < tables; ++i) std::ignore = node.table(std::to_string(i));
        site.network.run_for(1'520ms);
        for (int i = 0; i < tables; ++i) CHECK(node.table(std::to_string(i)).is_caught_up());
        CHECK(node.table("later").sync(510ms));
        return node.stats().streams_dialed - before;
    };
    CHECK(streams_for(4) == streams_for(1));
}

TEST_CASE("a later sync covers the members that a founder has met since", "[ready][tables]") {
    Site site;
    site.add_holder("founder", {"founder"});
    REQUIRE(site.table("founder").is_caught_up());
    const std::size_t friends = GENERATE(0U, 4U);
    for (std::size_t i = 0; i < friends; ++i) site.add_holder("friend" + std::to_string(i), {"founder"});
    site.add_holder("other");
    site.start("bridge", {"other"});
    site.network.run_for(3s);
    for (const auto& [name, node] : site.nodes) site.set_link("other", name, {.delay = 200ms});
    REQUIRE(site.nodes.at("founder").join("bridge"));
    CHECK(site.table("founder").is_caught_up() == (friends > 0));
    REQUIRE(site.table("founder").sync(5s));
    CHECK(site.table("founder").snapshot().size() == friends + 2);
}

TEST_CASE("a sync fails at once on a node that has left", "[ready][tables]") {
    Site site;
    site.add_holder("a");
    site.add_holder("b", {"a"});
    REQUIRE(site.nodes.at("b").leave());
    CHECK_THAT(outcome(site.table("b").sync(no_timeout)), Contains("has left"));
}

// --- what operators see --------------------------------------------------------------------------

TEST_CASE("a table without inbound TCP says so in its sync, the log and the metrics", "[ready][tables]") {
    Site site;
    site.add_holder("holder", {}, 5'000);
    const auto metrics = std::make_shared<MetricsRecorder>();
    Config config = Config::lan();
    config.metrics = metrics;
    Memberlist node = site.start("a", {"holder"}, config);
    site.set_link("holder", "a", {.dial_hangs_ppm = 1'000'000});
    CHECK_THAT(outcome(node.table("t").sync(1min)), Contains("holder") && Contains("TCP"));
    CHECK(site.warnings["a"].size() == 1);
    CHECK(node.stats().tables.at(0).failed_pulls > 0);
    CHECK(metrics->counted("memberlist.table.failed_pulls", "table=t") ==
          static_cast<double>(node.stats().tables.at(0).failed_pulls));
    CHECK_THAT(prometheus_text(node), Contains(R"(memberlist_table_caught_up{table="t"} 0)"));
    site.network.heal();
    site.network.run_for(2min);
    CHECK_THAT(prometheus_text(node), Contains(R"(memberlist_table_caught_up{table="t"} 1)") &&
                                          Contains(R"(memberlist_table_entries{table="t"} 1)"));
    CHECK(metrics->gauges("memberlist.table.bytes", "table=t").back() == 5'017);
}

TEST_CASE("tables beyond 256 share one label", "[tables]") {
    Site site;
    Memberlist node = site.start("a");
    for (int i = 0; i < 300; ++i) REQUIRE(node.table(std::to_string(i)).set("key", ""));
    const std::vector<TableStats> tables = node.stats().tables;
    REQUIRE(tables.size() == 257);
    CHECK(tables.back().name.empty());
    CHECK(tables.back().entries == 44);
}

TEST_CASE("a table that is closed ends its syncs and entries, and can be opened anew", "[tables]") {
    Site site;
    site.add_holder("a");
    site.add_holder("b", {"a"});
    Table closed = site.table("b");
    std::error_code result;
    closed.start_sync(no_timeout, [&](std::error_code error) { result = error; });
    closed.close();
    CHECK(result == Errc::shutting_down);
    CHECK(outcome(closed.set("key", "")) == "the table is closed");
    if (GENERATE(false, true)) {
        site.network.run_for(3s);
        CHECK(site.table("a").snapshot().size() == 1);
    }
    REQUIRE(site.table("b").set("key", "new"));
    closed.close();
    site.network.run_for(3s);
    CHECK(site.table("a").snapshot().find("b", "key") == "new");
}

}  // namespace
}  // namespace memberlist::test::readiness_test
