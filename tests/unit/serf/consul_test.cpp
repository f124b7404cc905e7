// A client of a Consul datacenter: its settings, whom it refuses, and Consul's events.
#include "serf/consul.hpp"

#include "base/seams/local_services.hpp"
#include "serf_cluster.hpp"

namespace memberlist::serf {

namespace {

std::string consul_id(char digit) { return "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c1" + std::string(1, digit); }

Config consul_client(const std::string& name, char id_digit, const std::string& datacenter = "dc1") {
    Config config =
        consul_config({.datacenter = datacenter, .node_id = consul_id(id_digit), .build = "1.14.11"}).value();
    config.node.name = name;
    config.node.log = nullptr;
    return config;
}

// Has a client's tags, but accepts everybody.
Config careless_client(const std::string& name, char id_digit, const Tags& changes = {}) {
    Config config = consul_client(name, id_digit);
    config.is_consul_client = false;
    for (const auto& [tag, value] : changes) config.tags[tag] = value;
    return config;
}

// As Consul encodes the event `deploy`. `fields`: in addition to its id, name and version.
Bytes consul_envelope(const std::map<std::string, std::string>& fields) {
    auto all = fields;
    all.insert({{"ID", "17"}, {"n", "deploy"}});
    Bytes bytes{static_cast<std::uint8_t>(0x80 + all.size() + 1)};
    for (const auto& [key, value] : all) {
        for (const std::string& text : {key, value}) {
            bytes.insert(bytes.end(), {0xd9, static_cast<std::uint8_t>(text.size())});
            bytes.insert(bytes.end(), text.begin(), text.end());
        }
    }
    bytes.insert(bytes.end(), {0xa1, 'v', 1});
    return bytes;
}

}  // namespace

TEST_CASE("the settings of a Consul client are checked, and written as Consul does") {
    const ConsulClient client{
        .datacenter = "East-1", .node_id = "8A6B5E2C-0B0E-4C58-9D9D-5D3F0E5A7C11", .build = "v1.20.1+ent"};
    const Config config = consul_config(client).value();
    CHECK(config.node.bind_port == 8301);
    CHECK(config.protocol == 4);
    CHECK(config.node.dead_node_reclaim_time == 30s);
    CHECK(config.reconnect_timeout == 72h);
    CHECK(config.tags.at("dc") == "east-1");
    CHECK(config.tags.at("id") == consul_id('1'));
    CHECK(config.tags.at("build") == "1.20.1:");
    const auto complaint = [&](std::string ConsulClient::*field, const char* value) {
        ConsulClient wrong = client;
        wrong.*field = value;
        return consul_config(wrong).error().detail;
    };
    CHECK(complaint(&ConsulClient::datacenter, "").starts_with("datacenter '' must be"));
    CHECK(complaint(&ConsulClient::node_id, "7").starts_with("node_id '7' must be a UUID"));
    CHECK(complaint(&ConsulClient::build, "1.20").starts_with("build '1.20' must be three numbers"));
}

TEST_CASE("a Consul client refuses a stranger in joins of either direction and in gossip, and says why") {
    const auto [changes, reason] = GENERATE(table<Tags, std::string>({
        {{{"dc", "dc2"}}, "another Consul datacenter"},
        {{{"dc", "dc2"}, {"role", "consul"}}, "another Consul datacenter"},
        {{{"segment", "alpha"}}, "another network segment"},
        {{{"ap", "default"}}, "another admin partition"},
        {{{"fips", "140-2"}}, "another FIPS mode"},
        {{{"id", consul_id('1')}}, "the same id as this node"},
    }));
    Network network;
    std::string log;
    Config config = consul_client("us", '1');
    config.node.log = [&log](const LogRecord& record) { log += render(record) + '\n'; };
    TestNode us = create(network, config);
    TestNode neighbor = create(network, careless_client("neighbor", '2'));
    TestNode stranger = create(network, careless_client("stranger", '3', changes));
    REQUIRE(us.serf.join({"neighbor"}));
    SECTION("we join it") { CHECK_FALSE(us.serf.join({"stranger"})); }
    SECTION("it joins us") { CHECK_FALSE(stranger.serf.join({"us"})); }
    SECTION("it joins our neighbor") { CHECK(stranger.serf.join({"neighbor"})); }
    network.run_for(2min);
    CHECK(status_of(us, "stranger") == MemberStatus::none);
    CHECK(status_of(us, "neighbor") == MemberStatus::alive);
    CHECK_THAT(log, Catch::Contains("'stranger'") && Catch::Contains(reason));
}

TEST_CASE("a Consul client of a partition accepts servers, but no clients of the default one") {
    const std::string role = GENERATE("consul", "node");
    Network network;
    Config config = consul_config({.node_id = consul_id('1'), .build = "1.21.0-rc1+ent"}).value();
    config.node = consul_client("us", '1').node;
    config.tags["ap"] = "team";
    const TestNode other =
        create(network, careless_client("other", '2', {{"role", role}, {"ap", "default"}}));
    CHECK(create(network, config).serf.join({"other"}).has_value() == (role == "consul"));
}

TEST_CASE("a Consul client forgets a failed member after the time in its tag rc_tm") {
    const std::string time = GENERATE("2m", "0s", "soon");
    Network network;
    TestNode us = create(network, consul_client("us", '1'));
    TestNode other = create(network, careless_client("other", '2', {{"rc_tm", time}}));
    REQUIRE(us.serf.join({"other"}));
    other.serf.shutdown();
    network.run_for(5min);
    CHECK(status_of(us, "other") == (time == "2m" ? MemberStatus::none : MemberStatus::failed));
}

TEST_CASE("a mistaken join through a Consul client does not connect two datacenters") {
    Network network;
    TestNode one = create(network, consul_client("one", '1'));
    TestNode two = create(network, consul_client("two", '2', "dc2"));
    CHECK_FALSE(two.serf.join({"one"}));
    REQUIRE(two.serf.user_event("dc2-only"));
    network.run_for(2min);
    CHECK(one.serf.members().size() == 1);
    CHECK(two.serf.members().size() == 1);
    CHECK(one.notes->events.empty());
}

TEST_CASE("a Consul client joins no members that share an id, unless one has left or is too old") {
    const std::string build = GENERATE("1.14.11:", "0.8.5:", "0.8.4:");
    const bool has_left = GENERATE(false, true);
    Network network;
    TestNode seed = create(network, careless_client("seed", '2', {{"build", build}}));
    TestNode twin = create(network, careless_client("twin", '2', {{"build", build}}));
    REQUIRE(twin.serf.join({"seed"}));
    if (has_left) REQUIRE(twin.serf.leave());
    TestNode us = create(network, consul_client("us", '1'));
    CHECK(us.serf.join({"seed"}).has_value() == (has_left || build == "0.8.4:"));
}

TEST_CASE("a Consul client accepts plain Serf members, unless the application's own policy refuses") {
    struct RefusesB final : AdmissionPolicy {
        std::error_code on_alive(const Node& peer) override {
            return peer.name == "b" ? make_error_code(Errc::refused_by_policy) : std::error_code();
        }
    };
    Network network;
    Config config = consul_client("us", '1');
    config.node.admission = std::make_shared<RefusesB>();
    TestNode us = create(network, config);
    TestNode a = create(network, named("a"));
    TestNode b = create(network, named("b"));
    CHECK(a.serf.join({"us:8301"}));
    CHECK_FALSE(b.serf.join({"us:8301"}));
}

TEST_CASE("the envelope of a Consul event is opened, and nothing else") {
    UserEvent event{.name = "consul:event:deploy",
                    .payload = consul_envelope({{"p", "v1"}, {"nf", "^web"}, {"sf", "s"}, {"tf", "t"}})};
    const ConsulEvent opened = decode_consul_event(event).value();
    CHECK(std::vector{opened.id, opened.name, opened.node_filter, opened.service_filter, opened.tag_filter} ==
          std::vector<std::string>{"17", "deploy", "^web", "s", "t"});
    CHECK(opened.payload == to_bytes("v1"));
    SECTION("another name") { event.name = "deploy"; }
    SECTION("cut off") { event.payload.pop_back(); }
    CHECK_FALSE(decode_consul_event(event));
}

TEST_CASE("a Consul client reports the events that are for it, unchanged, and passes all on") {
    Network network;
    TestNode sender = create(network, careless_client("sender", '1'));
    TestNode us = create(network, consul_client("web-1", '2'));
    TestNode behind = create(network, careless_client("behind", '3'));
    REQUIRE(us.serf.join({"sender", "behind"}));
    network.run_for(1min);
    network.set_quality("sender", "behind", {.loss = 1});
    const auto [fields, is_for_us] = GENERATE(table<std::map<std::string, std::string>, bool>({
        {{{"p", "v1"}}, true},
        {{{"nf", "eb-[0-9]"}}, true},
        {{{"nf", "^(w{1,99}e{1,99}b{1,99}-{1,99}1{1,99}x{0,99}y{0,99})$"}}, true},
        {{{"nf", "^db"}}, false},
        {{{"nf", "("}}, false},
        {{{"sf", ".*"}}, false},
        {{{"n", "_rexec"}}, false},
    }));
    const Bytes payload = consul_envelope(fields);
    REQUIRE(sender.serf.user_event("consul:event:deploy", payload, false));
    network.run_for(2s);
    const std::vector<std::string> whole{"consul:event:deploy " + std::string(as_text(payload))};
    CHECK(behind.notes->events == whole);
    CHECK(us.notes->events == (is_for_us ? whole : std::vector<std::string>()));
}

TEST_CASE("an event for a service reaches a Consul client while one of its services passes both filters") {
    const auto [fields, count] = GENERATE(table<std::map<std::string, std::string>, std::size_t>({
        {{{"sf", "^web$"}}, 1},
        {{{"sf", "cache"}}, 0},
        {{{"sf", "("}}, 0},
        {{{"sf", ".*"}, {"tf", "^v2$"}}, 1},
        {{{"sf", "db"}, {"tf", ".*"}}, 0},
        {{{"sf", "web"}, {"tf", "v3"}}, 0},
        {{{"sf", "web"}, {"nf", "us"}}, 1},
        {{{"sf", "web"}, {"nf", "them"}}, 0},
    }));
    Network network;
    TestNode us = create(network, consul_client("us", '1'));
    set_local_services(us.serf, {{.name = "db"}, {.name = "web", .tags = {"v1", "v2"}}});
    REQUIRE(us.serf.user_event("consul:event:deploy", consul_envelope(fields), false));
    set_local_services(us.serf, {});
    REQUIRE(us.serf.user_event("consul:event:deploy", consul_envelope(fields), false));
    network.run_for(1s);
    CHECK(us.notes->events.size() == count);
}

TEST_CASE("each tag of a service counts against the time for filters, and a skipped event counts once") {
    Network network;
    TestNode us = create(network, consul_client("us", '1'));
    LocalService web{.name = "web", .tags = std::vector<std::string>(1'000, "old")};
    web.tags.emplace_back("new");
    set_local_services(us.serf, {web});
    REQUIRE(
        us.serf.user_event("consul:event:deploy", consul_envelope({{"sf", "web"}, {"tf", "new"}}), false));
    network.run_for(1s);
    CHECK(us.notes->events.empty());
    CHECK(us.serf.stats().excess_messages == 1);
}

// Consul turns the vote off only for servers (server_serf.go, but not client_serf.go).
TEST_CASE("a Consul client that starts beside its namesake loses the vote and stops, as Consul's does") {
    Network network;
    const TestNode seed = create(network, consul_client("seed", '1'));
    TestNode first = create(network, consul_client("twin", '2'));
    REQUIRE(first.serf.join({"seed"}));
    network.run_for(10s);
    TestNode second = create(network, consul_client("twin", '2'));
    CHECK_FALSE(second.serf.join({"seed"}));
    CHECK(network.run_until([&] { return second.notes->lost_name; }, 2min));
    CHECK_FALSE(first.notes->lost_name);
}

TEST_CASE("a flood of node filters takes a Consul client a bounded time, and the rest is counted") {
    Network network;
    TestNode us = create(network, consul_client("us", '1'));
    const Bytes payload = consul_envelope({{"nf", "us"}});
    for (int i = 0; i < 2'000; ++i) REQUIRE(us.serf.user_event("consul:event:deploy", payload, false));
    network.run_for(1s);
    CHECK(us.notes->events.size() >= 500);
    CHECK(us.serf.stats().excess_messages > 0);
    CHECK(us.notes->events.size() + us.serf.stats().excess_messages == 2'000);
}

TEST_CASE("a direct query reaches its nodes, and no other member") {
    Network network;
    auto nodes = cluster(network, 4);
    const auto before = nodes[3].serf.stats().query_time;
    QueryOptions options{
        .nodes = {"n0", "n1", "n2", "nobody"}, .tags = {}, .wants_acks = true, .is_direct = true};
    auto acks = nodes[0].serf.query("load", {}, options).value().acks;
    std::ranges::sort(acks);
    CHECK(acks == std::vector<std::string>{"n0", "n1", "n2"});
    CHECK(nodes[3].serf.stats().query_time == before);
    options.nodes.clear();
    CHECK(nodes[0].serf.query("load", {}, options).error().code == Errc::invalid_argument);
}

}  // namespace memberlist::serf
