// Tables, through the public API. tests/sim/tables_cluster.cpp adds random faults.
#include "api/running_node.hpp"
#include "memberlist/encoding.hpp"
#include "support/catch.hpp"
#include "testing/virtual_engine.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::tables_test {
namespace {

using namespace std::chrono_literals;
using Entries = std::vector<TableEntry>;

struct Holders {
    explicit Holders(std::size_t count, std::uint64_t seed = 1)
        : network(seed), nodes(cluster(network, count)) {}

    Table table(std::size_t index) { return nodes.at(index).table("t"); }
    void open_all() {
        for (Memberlist& node : nodes) REQUIRE(node.table("t").sync(5s));
    }
    void fill(std::size_t index, int entries, std::size_t value_bytes = 20) {
        for (int i = 0; i < entries; ++i)
            table(index).set(std::to_string(i), std::string(value_bytes, 'v')).value();
    }
    bool all_get(std::size_t entries, Duration limit) {
        const auto has_them = [&](Memberlist& node) { return node.table("t").snapshot().size() == entries; };
        return network.run_until([&] { return std::ranges::all_of(nodes, has_them); }, limit);
    }
    void restart(std::size_t index, const std::string& seed = "n0") {
        Config config = named("n" + std::to_string(index));
        config.advertise = nodes.at(index).bound_address();
        // The harder case: no higher incarnation tells the others of the restart.
        config.first_incarnation = nodes.at(index).local_node().incarnation;
        nodes.at(index).shutdown();
        nodes.at(index) = network.create(config).value();
        REQUIRE(nodes.at(index).join({seed}));
    }

    testing::Network network;
    std::vector<Memberlist> nodes;
};

TEST_CASE("a snapshot lists entries by key or prefix, and never changes", "[tables]") {
    Holders all(2);
    REQUIRE(all.table(0).set("web", "a"));
    REQUIRE(all.table(1).set("web", "b"));
    REQUIRE(all.table(1).set("webhook", ""));
    REQUIRE(all.table(0).sync(1s));
    const TableSnapshot before = all.table(0).snapshot();
    REQUIRE(all.table(0).erase("web"));
    CHECK(before.entries("web") == Entries{{"n0", "web", "a"}, {"n1", "web", "b"}});
    CHECK(before.entries_with_prefix("webh") == Entries{{"n1", "webhook", ""}});
    CHECK(before.find("n0", "web") == "a");
    CHECK_FALSE(all.table(0).snapshot().find("n0", "web"));
    CHECK(all.table(0).snapshot().changes_since(before).size() == 1);
    CHECK(all.nodes[0].table("another").snapshot().size() == 0);
}

TEST_CASE("neither a watcher nor a time to live waits for the next round of news", "[tables]") {
    Holders all(2);
    all.open_all();
    Table table = all.table(0);
    std::size_t changes = 0;
    TableWatch watch;
    const bool is_watched = GENERATE(false, true);
    if (is_watched) watch = table.watch([&](const TableChange&) { ++changes; });
    all.network.run_for(10s);
    REQUIRE(table.set("first", "begins a round"));
    all.network.run_for(5ms);
    REQUIRE(table.set_with_ttl("second", "v", 2ms));
    all.network.run_for(100us);
    CHECK(changes == (is_watched ? 2 : 0));
    all.network.run_for(2ms);
    CHECK(table.snapshot().size() == 1);
}

TEST_CASE("a watch reports existing entries, then changes, until it ends", "[tables]") {
    Holders all(1);
    Table table = all.table(0);
    REQUIRE(table.set("web", "1"));
    std::string seen;
    TableWatch watch = table.watch("web", [&](const TableChange& change) {
        seen += change.value.value_or("-");
        if (change.value == "last") watch = {};
    });
    REQUIRE(table.set("webhook", "x"));
    REQUIRE(table.erase("web"));
    REQUIRE(table.set("web", "last"));
    REQUIRE(table.set("web", "unseen"));
    CHECK(seen == "1-last");
}

TEST_CASE("the same seed gives the same packets of tables and their requests", "[tables]") {
    const auto packets = [](std::uint64_t seed) {
        std::vector<Bytes> sent;
        Holders all(5, seed);
        all.network.set_quality({.loss = 0.2});
        all.network.on_packet([&](const testing::Packet& packet) { sent.push_back(to_bytes(packet.bytes)); });
        all.fill(0, 100);
        REQUIRE(all.all_get(100, 1min));
        all.network.run_for(10s);
        all.network.on_packet(nullptr);
        return sent;
    };
    CHECK((packets(7) == packets(7)));
    CHECK((packets(7) != packets(8)));
}

TEST_CASE("200 entries reach 10 nodes within 3 s at 20 % loss", "[tables][long]") {
    Holders all(10, GENERATE(range(1U, 21U)));
    all.network.set_quality({.loss = 0.2});
    if (GENERATE(false, true)) all.open_all();
    const std::size_t writers = GENERATE(1U, 10U);
    for (std::size_t i = 0; i < 10; ++i) all.fill(i, i < writers ? static_cast<int>(200 / writers) : 0);
    for (Memberlist& node : all.nodes) node.table("t");
    CHECK(all.all_get(200, 3s));
}

TEST_CASE("a table stays small however many keys are set and erased", "[tables]") {
    Holders all(2);
    all.open_all();
    Table table = all.table(0);
    std::size_t most = 0;
    for (int i = 0; i < 10'000; ++i) {
        table.set(std::to_string(i), "value").value();
        table.erase(std::to_string(i - 10)).value();
        if (i % 100 == 0) all.network.run_for(50ms);
        most = std::max({most, table.snapshot().stored_bytes(), all.table(1).snapshot().stored_bytes()});
    }
    CHECK(most < 5'000);
    REQUIRE(all.table(1).sync(1s));
    CHECK(all.table(1).snapshot().entries() == table.snapshot().entries());
}

TEST_CASE("the traffic of a table at rest does not depend on its entries", "[tables]") {
    const auto bytes_with = [](int entries) {
        double bytes = 0;
        Holders all(5);
        all.fill(0, entries);
        all.open_all();
        all.network.run_for(1min);
        all.network.on_packet(
            [&](const testing::Packet& packet) { bytes += static_cast<double>(packet.bytes.size()); });
        all.network.run_for(2min);
        return bytes;
    };
    CHECK(bytes_with(10'000) == Approx(bytes_with(1)).epsilon(0.05));
}

TEST_CASE("an entry ends with its latest time to live, and a refused call changes nothing", "[tables]") {
    Holders all(2);
    all.open_all();
    Table table = all.table(0);
    REQUIRE(table.set_with_ttl("web", "a", 10s));
    all.network.run_for(7s);
    Duration left = 3s;
    SECTION("a renewal") {
        left = GENERATE(Duration(1s), Duration(20s));
        REQUIRE(table.set_with_ttl("web", "a", left));
    }
    SECTION("a bad duration") {
        for (const Duration ttl :
             {Duration(), Duration(-1s), Duration(999us), Duration(8'761h), Duration::max()})
            CHECK(table.set_with_ttl("web", "b", ttl).error().code == Errc::invalid_argument);
    }
    SECTION("a value beyond the limit") {
        CHECK_FALSE(table.set_with_ttl("web", std::string(70'000, 'b'), 1h));
        CHECK_FALSE(table.set("web", std::string(70'000, 'b')));
    }
    all.network.run_for(left - 1ms);
    CHECK(all.table(1).snapshot().find("n0", "web") == "a");
    all.network.run_for(2ms);
    CHECK(table.snapshot().size() == 0);
    CHECK(all.all_get(0, 60ms));
}

TEST_CASE("set() takes the time to live from an entry", "[tables]") {
    Holders all(1);
    REQUIRE(all.table(0).set_with_ttl("web", "a", 8'760h));
    REQUIRE(all.table(0).set_with_ttl("web", "a", 1ms));
    REQUIRE(all.table(0).set("web", "a"));
    all.network.run_for(1min);
    CHECK(all.table(0).snapshot().size() == 1);
}

TEST_CASE("renewals of 10,000 entries add no traffic, and all end without them", "[tables][long]") {
    const auto bytes_if = [](bool renews) {
        std::size_t bytes = 0;
        Holders all(3);
        all.fill(0, 10'000, 1);
        all.open_all();
        all.network.run_for(1min);
        all.network.on_packet([&](const testing::Packet& packet) { bytes += packet.bytes.size(); });
        Table table = all.table(0);
        for (int round = 0; round < 3; ++round) {
            for (int i = 0; renews && i < 10'000; ++i) table.set_with_ttl(std::to_string(i), "v", 6s).value();
            all.network.run_for(5s);
        }
        const std::size_t until_now = bytes;
        CHECK(all.all_get(renews ? 0 : 10'000, 2s));
        return until_now;
    };
    CHECK(bytes_if(true) == bytes_if(false));
}

TEST_CASE("a newcomer behind a slow link fetches each map once, and does not warn", "[tables][long]") {
    constexpr std::size_t members = 12;
    constexpr std::size_t map_bytes = 540'000;
    const std::size_t bytes_per_second = GENERATE(1'250'000U, 250'000U);
    std::size_t warnings = 0;
    Holders all(0);
    const auto start = [&] {
        Config config = named("n" + std::to_string(all.nodes.size()));
        config.compression = CompressionMethod::none;
        config.log_level = LogLevel::warn;
        config.log = [&](const LogRecord&) { ++warnings; };
        all.nodes.push_back(all.network.create(config).value());
        if (all.nodes.size() > 1) REQUIRE(all.nodes.back().join({"n0"}));
    };
    for (std::size_t i = 0; i < members; ++i) start();
    auto& engine = dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(all.nodes[0]).engine());
    sim::LinkProfile& links = engine.world().network().profile();
    links.piece_max = 64'000;
    for (std::size_t i = 0; i < members; ++i) all.fill(i, 10, map_bytes / 10);
    REQUIRE(all.all_get(10 * members, 1min));
    links.stream_bytes_per_second = bytes_per_second;
    links.is_limited_at_receiver = true;
    start();
    warnings = 0;
    const std::size_t tenths_of_seconds = 13 * members * map_bytes / bytes_per_second;
    for (std::size_t i = 0; i < tenths_of_seconds && !all.table(members).is_caught_up(); ++i) {
        REQUIRE(all.table(i % members).set("load", std::to_string(i)));
        all.network.run_for(100ms);
    }
    CHECK(all.table(members).is_caught_up());
    CHECK(all.table(members).snapshot().entries("9").size() == members);
    CHECK(all.nodes.back().stats().tables.at(0).failed_pulls == 0);
    CHECK(warnings == 0);
}

TEST_CASE("a failed member's entries are hidden, and return with it", "[tables]") {
    Holders all(3);
    all.fill(2, 5);
    all.open_all();
    all.network.partition({"n2"});
    all.network.run_for(GENERATE(1min, 15min));
    CHECK(all.table(0).snapshot().size() == 0);
    REQUIRE(all.table(2).erase("0"));
    const auto watch =
        all.table(0).watch("0", [](const TableChange&) { FAIL_CHECK("an erased key returned"); });
    all.network.heal();
    CHECK(all.all_get(4, 5min));
}

TEST_CASE("a restart ends a member's entries, even if it no longer opens the table", "[tables]") {
    Holders all(3);
    all.fill(2, 5);
    all.open_all();
    all.restart(2);
    const int entries = GENERATE(0, 2);
    all.fill(2, entries);
    all.network.run_for(10s);
    for (const std::size_t reader : {0U, 1U}) CHECK(std::ssize(all.table(reader).snapshot()) == entries);
}

TEST_CASE("tables work where all packets are lost", "[tables]") {
    Holders all(3);
    all.network.set_quality({.loss = 1});
    all.open_all();
    all.fill(0, 3);
    CHECK(all.all_get(3, 10s));
}

TEST_CASE("members without tables delay nobody, and see nothing of them", "[tables]") {
    Holders all(2);
    all.nodes[0].on_message("", [](const TopicMessage&) { FAIL_CHECK("a message was handed on"); });
    all.nodes[0].on_request("", [](const TopicRequest&) { FAIL_CHECK("a request was handed on"); });
    for (int i = 0; i < 12; ++i) {
        Config config = named("silent" + std::to_string(i));
        config.topics = false;  // as Go
        REQUIRE(all.nodes.emplace_back(all.network.create(config).value()).join({"n0"}));
    }
    all.network.run_for(5s);
    all.fill(1, 3);
    all.network.run_for(5s);
    Memberlist newcomer = create(all.network, "new");
    Table table = newcomer.table("t");
    REQUIRE(newcomer.join({"silent0"}));
    REQUIRE(table.sync(1s));
    CHECK(table.snapshot().size() == 3);
    all.fill(1, 4);
    all.network.run_for(100ms);
    CHECK(table.snapshot().size() == 4);
    all.network.run_for(5min);
    CHECK(all.nodes[0].stats().user_messages_sent <= 3);  // its refusals
    CHECK(all.nodes[0].stats().drops.empty());
    CHECK(newcomer.stats().requests_failed == 0);
}

TEST_CASE("a newcomer gets maps of the largest values, in several answers", "[tables]") {
    Holders all(4);
    for (const std::size_t writer : {0U, 1U, 2U}) all.fill(writer, 20, 65'536);
    all.network.run_for(5s);
    REQUIRE(all.table(3).sync(5s));
    CHECK(all.table(3).snapshot().size() == 60);
}

TEST_CASE("set() names the limit that it would exceed, and changes nothing", "[tables]") {
    Holders all(1);
    Table table = all.nodes[0].table("t", {.value_bytes = 900, .own_entries = 2, .own_bytes = 1'024});
    const auto refusal = [&](const std::string& key, std::size_t bytes) {
        return table.set(key, std::string(bytes, 'v')).error().message();
    };
    REQUIRE(table.set("a", std::string(900, 'v')));
    CHECK_THAT(refusal("a", 901), Catch::Contains("value_bytes is 900"));
    CHECK_THAT(refusal("b", 900), Catch::Contains("own_bytes is 1024"));
    REQUIRE(table.set("b", ""));
    CHECK_THAT(refusal("c", 0), Catch::Contains("own_entries is 2"));
    CHECK_THAT(refusal("", 0), Catch::Contains("1 to 1024"));
    CHECK(table.snapshot().size() == 2);
    CHECK_THAT(all.nodes[0].table("").set("a", "b").error().message(), Catch::Contains("1 to 128"));
    CHECK_THAT(all.nodes[0].table("u", {.own_bytes = 1}).sync(1s).error().message(),
               Catch::Contains("own_bytes"));
    all.nodes.clear();
    CHECK(table.erase("a").error().code == Errc::shutting_down);
}

TEST_CASE("a replica that cannot hold a map says so, until the map has shrunk", "[tables]") {
    Holders all(2);
    Table small = all.nodes[0].table("t", {.total_bytes = 1'024});
    all.fill(1, 2, 600);
    CHECK_THAT(small.sync(1s).error().message(), Catch::Contains("n1") && Catch::Contains("total_bytes"));
    CHECK(small.snapshot().omitted_members() == std::vector<std::string>{"n1"});
    REQUIRE(all.table(1).erase("0"));
    CHECK(small.sync(1s));
    CHECK(small.snapshot().size() == 1);
}

TEST_CASE("a sync whose holders are all silent times out, or can be canceled", "[tables]") {
    Holders all(2);
    all.fill(1, 1);
    all.network.run_for(1s);
    if (GENERATE(false, true)) all.open_all();
    all.network.partition({"n1"});
    CHECK(all.table(0).sync(2s).error().code == Errc::timed_out);
    std::error_code result;
    all.nodes[0].cancel(all.table(0).start_sync(no_timeout, [&](std::error_code error) { result = error; }));
    CHECK(result == Errc::operation_canceled);
}

TEST_CASE("a pull whose answer was lost is soon repeated", "[tables]") {
    Holders all(2);
    all.open_all();
    auto& engine = dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(all.nodes[0]).engine());
    engine.world().network().profile().dial_refused_ppm = 1'000'000;
    all.fill(1, 1, 3'000);
    CHECK_FALSE(all.all_get(1, 1s));
    engine.world().network().profile() = {};
    CHECK(all.all_get(1, 3s));
}

TEST_CASE("the example of docs/internals/tables.md is applied, and each cut of it is counted", "[tables]") {
    Holders all(2);
    const Table table = all.table(0);
    const auto send = [&](BytesView payload) {
        REQUIRE(all.nodes[1].post("n0", "$table/t", payload, SendMode::packet));
        all.network.run_for(2ms);
    };
    all.network.run_for(10ms);
    send(parse_hex("0100020000000000000007000000000000000100000000000000000000000000020000000"
                   "06e31")
             .value());
    const Bytes news = parse_hex(
                           "010001000000000000000700000000000000020000000000000001000000110002000000116e31"
                           "0000000000000002000100000002616869")
                           .value();
    for (std::size_t size = 3; size < news.size(); ++size) send(BytesView(news).first(size));
    CHECK(table.snapshot().size() == 0);
    CHECK(all.nodes[0].stats().drops.at(0).count == news.size() - 3);
    send(news);
    CHECK(table.snapshot().entries() == Entries{{"n1", "a", "hi"}});
}

}  // namespace
}  // namespace memberlist::test::tables_test
