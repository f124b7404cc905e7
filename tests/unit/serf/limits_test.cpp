// Limits that a real cluster can reach: they can be raised, or are high, and the log names them.
#include <algorithm>

#include "memberlist/encoding.hpp"
#include "unit/serf/core_fixture.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf {

namespace {

// A node whose warnings are kept.
struct WarnedNode {
    WarnedNode(Network& network, Config config)
        : node(create(network, keeping_warnings(std::move(config)))) {}

    Config keeping_warnings(Config config) const {
        config.node.log = [lines = warnings](const LogRecord& record) {
            if (record.level == LogLevel::warn) lines->push_back(render(record));
        };
        return config;
    }
    std::ptrdiff_t times_warned(std::string_view text) const {
        return std::ranges::count_if(
            *warnings, [&](const std::string& line) { return line.find(text) != std::string::npos; });
    }

    std::shared_ptr<Names> warnings = std::make_shared<Names>();
    TestNode node;
};

Config with_large_sizes(const std::string& name, std::size_t packet_bytes) {
    Config config = named(name);
    config.node.udp_buffer_size = packet_bytes;
    config.user_event_bytes_max = 9'216;
    config.query_bytes_max = 9'216;
    config.query_response_bytes_max = 65'000;
    return config;
}

Config with_many_keys(const std::string& name, std::uint8_t count) {
    Config config = named(name);
    std::vector<Bytes> keys;
    keys.reserve(count);
    for (std::uint8_t i = 0; i < count; ++i) keys.emplace_back(32, i);
    config.node.keyring = Keyring::create(keys.front(), keys).value();
    return config;
}

QueryOptions with_role(const std::string& expression) {
    return {.nodes = {}, .tags = {{"role", expression}}, .wants_acks = true};
}

// A query of the member "a".
QueryMessage query_number(std::uint32_t id, std::string_view name, LamportTime time = 5) {
    static const Bytes address{10, 0, 0, 1};
    return {.time = time,
            .id = id,
            .address = BytesView(address),
            .source = "a",
            .filters = {},
            .timeout = Duration(1h).count(),
            .name = name,
            .payload = {}};
}

// The lines since the last call.
Names lines_logged(Fixture& f) {
    Names lines;
    for (const Output& output : f.core->take_outputs()) {
        if (const auto* line = std::get_if<WriteLog>(&output)) lines.push_back(line->text);
    }
    return lines;
}

}  // namespace

// --- sizes ---------------------------------------------------------------------------------------

TEST_CASE("with raised sizes, large events, queries and answers arrive, also through a relay") {
    Network network;
    WarnedNode a(network, with_large_sizes("a", 10'000));
    WarnedNode b(network, with_large_sizes("b", 10'000));
    WarnedNode c(network, with_large_sizes("c", 10'000));
    REQUIRE(a.node.serf.join({"b", "c"}));
    network.run_for(5s);
    const std::string payload(9'000, 'x');
    REQUIRE(a.node.serf.user_event("big", as_bytes(payload), false));
    Bytes answer;
    const auto keep = [&answer](const QueryReply& reply) {
        if (reply.kind == QueryReply::Kind::answer) answer = reply.payload;
    };
    REQUIRE(a.node.serf.start_query("big", as_bytes(payload), {.nodes = {"b"}, .tags = {}, .relay_factor = 2},
                                    keep));
    REQUIRE(network.run_until([&] { return !b.node.notes->queries.empty() && !b.node.notes->events.empty(); },
                              2s));
    CHECK(b.node.notes->events == Names{"big " + payload});
    CHECK(b.node.notes->queries.front().payload == to_bytes(payload));
    network.set_quality("b", "a", {.loss = 1});
    REQUIRE(b.node.serf.respond(b.node.notes->queries.front(), Bytes(64'000, 7)));
    network.run_for(100ms);
    CHECK(answer == Bytes(64'000, 7));
    CHECK(b.times_warned("raise") == 0);
}

TEST_CASE("an event that is larger than a gossip packet arrives with a push/pull, as in Go") {
    Network network;
    WarnedNode a(network, with_large_sizes("a", 1'400));
    TestNode b = create(network, named("b"));
    REQUIRE(b.serf.join({"a"}));
    network.run_for(5s);
    const std::string payload(3'000, 'x');
    REQUIRE(a.node.serf.user_event("big", as_bytes(payload), false));
    REQUIRE(network.run_until([&] { return !b.notes->events.empty(); }, 70s));
    CHECK(b.notes->events == Names{"big " + payload});
    CHECK(a.times_warned("more than 1300 bytes spreads only through push/pulls") == 1);
    CHECK(a.node.serf.stats().queued_events == 0);
}

TEST_CASE("a query that is too large is refused with the limit that it exceeds") {
    Network network;
    TestNode a = create(network, with_large_sizes("a", 1'400));
    CHECK(a.serf.query("big", Bytes(9'216)).error().detail == "query exceeds limit of 9216 bytes");
    const Error error = a.serf.query("big", Bytes(2'000)).error();
    CHECK(error.code == Errc::message_too_large);
    CHECK_THAT(error.detail, Catch::Contains("gossip packet, which holds 1300; raise udp_buffer_size"));
    const QueryOptions direct{.nodes = {"a"}, .tags = {}, .wants_acks = true, .is_direct = true};
    CHECK(a.serf.query("big", Bytes(2'000), direct).value().acks == Names{"a"});
}

TEST_CASE("a node with the usual sizes takes a large query, and says what it cannot do with it") {
    Network network;
    TestNode a = create(network, with_large_sizes("a", 10'000));
    WarnedNode b(network, named("b"));
    REQUIRE(a.serf.join({"b"}));
    network.run_for(5s);
    REQUIRE(a.serf.start_query("big", Bytes(5'000), {.nodes = {}, .tags = {}, .relay_factor = 1},
                               [](const QueryReply&) {}));
    REQUIRE(network.run_until([&] { return !b.node.notes->queries.empty(); }, 2s));
    const Query query = b.node.notes->queries.front();
    CHECK_THAT(b.node.serf.respond(query, Bytes(1'024)).error().detail,
               Catch::Contains("--query-response-size"));
    CHECK(b.node.serf.respond(query, Bytes(960)));
    network.run_for(100ms);
    CHECK(b.times_warned("cannot pass on a query of more than 1300 bytes") == 1);
    CHECK(b.times_warned("without relays, for which it would take more than 1024 bytes") == 1);
}

// --- keys ----------------------------------------------------------------------------------------

TEST_CASE("every key change of a burst is applied, and confirmed after the keys were saved") {
    CoreConfig config;
    config.keyring = Keyring::create(Bytes(16, 0)).value();
    config.saves_keys = true;
    Fixture f(config);
    for (std::uint8_t id = 1; id <= 50; ++id) {
        const Bytes key(16, id);
        const Bytes request = encode_message(MessageType::key_request, KeyRequest{.key = BytesView(key)});
        QueryMessage query = query_number(id, query_install_key);
        query.payload = BytesView(request);
        f.receive(MessageType::query, query);
    }
    CHECK(config.keyring->keys().size() == 51);
    const auto confirmations_after_saving = [&f] {
        for (const Output& output : f.core->take_outputs()) {
            CHECK_FALSE(std::holds_alternative<SendMessage>(output));
            if (const auto* save = std::get_if<SaveKeys>(&output)) f.core->on_keys_saved(f.now, *save, {});
        }
        return f.sent().size();
    };
    CHECK(confirmations_after_saving() == 10);
    f.pass(100ms);
    CHECK(confirmations_after_saving() == 40);
}

TEST_CASE("a node lists all of its own keys, and others those that fit into their answers") {
    Network network;
    TestNode a = create(network, with_many_keys("a", 60));
    WarnedNode b(network, with_many_keys("b", 60));
    Config roomy = with_many_keys("c", 60);
    roomy.query_response_bytes_max = 4'096;
    TestNode c = create(network, roomy);
    REQUIRE(a.serf.join({"b", "c"}));
    network.run_for(5s);
    const KeyReport report = a.serf.list_keys().value();
    CHECK(report.keys.size() == 60);
    CHECK(report.keys.at(to_base64(Bytes(32, 0))) == 3);
    CHECK(report.keys.at(to_base64(Bytes(32, 59))) == 2);
    CHECK(report.messages == std::map<std::string, std::string>{
                                 {"b", "truncated key list response, showing first 17 of 60 keys"}});
    CHECK(b.times_warned("listed only the keys that fit into 1024 bytes") == 1);
    CHECK(a.serf.install_key(Bytes(32, 60))->is_complete());
}

TEST_CASE("a query for keys that claims our name from another address gets a short answer") {
    CoreConfig config;
    config.keyring = with_many_keys("us", 60).node.keyring;
    Fixture f(config);
    QueryMessage query = query_number(1, query_list_keys);
    query.source = "us";
    f.receive(MessageType::query, query);
    CHECK(f.sent().at(0).message.size() <= 1'024);
}

// --- filters -------------------------------------------------------------------------------------

TEST_CASE("a query of ours with an invalid expression is an error") {
    Network network;
    TestNode a = create(network, named("a"));
    const Error error = a.serf.query("load", {}, with_role("web(")).error();
    CHECK(error.code == Errc::invalid_argument);
    CHECK_THAT(error.detail,
               Catch::StartsWith("the filter for the tag 'role' is not a regular expression: missing )"));
    CHECK_FALSE(a.serf.start_query("load", {}, with_role("*"), [](const QueryReply&) {}));
    CHECK(a.serf.stats().queued_queries == 0);
    CHECK(a.serf.query("load", {}, with_role(".*")).value().acks == Names{"a"});
}

TEST_CASE("a filter that needs too much memory is skipped with a warning that names the limit") {
    Network network;
    Config config = named("a");
    config.tags = {{"role", "cache"}};
    config.is_consul_client = true;
    WarnedNode a(network, config);
    SECTION("of a query") { CHECK(a.node.serf.query("load", {}, with_role("\\pL{4}")).value().acks.empty()); }
    SECTION("of a Consul event") {
        const Bytes envelope = to_bytes("\x81\xa2nf\xa6\\pL{4}");
        REQUIRE(a.node.serf.user_event("consul:event:load", envelope, false));
        network.run_for(1s);
        CHECK(a.node.notes->events.empty());
    }
    CHECK(a.times_warned("needs more than 64 KiB of memory") == 1);
    CHECK(a.node.serf.stats().excess_messages == 1);
}

TEST_CASE("a burst of queries with the same filter is acknowledged whole, and new tags count at once") {
    Network network;
    Config config = named("a");
    config.tags = {{"role", "web-01"}};
    TestNode a = create(network, config);
    const QueryOptions options = with_role("^web-[0-9]{2}$");
    std::size_t acks = 0;
    const auto count = [&acks](const QueryReply& reply) {
        acks += reply.kind == QueryReply::Kind::ack ? 1U : 0U;
    };
    for (int i = 0; i < 300; ++i) REQUIRE(a.serf.start_query("load", {}, options, count));
    network.run_for(10s);
    CHECK(acks == 300);
    REQUIRE(a.serf.set_tags({{"role", "db"}}));
    network.run_for(1s);
    CHECK(a.serf.query("load", {}, options).value().acks.empty());
}

// --- the log -------------------------------------------------------------------------------------

TEST_CASE("a flood causes one warning at once, and one with a count later") {
    Fixture f;
    const auto flood = [&f](LamportTime time, std::uint32_t queries) {
        for (std::uint32_t id = 0; id < queries; ++id) {
            QueryMessage query = query_number(id, query_ping, time + id / 100);
            query.flags = QueryMessage::wants_ack | QueryMessage::is_not_gossiped;
            f.receive(MessageType::query, query);
        }
    };
    const std::string warning = "did not answer a query: the limit is 1000 answers per second";
    flood(1, 3'000);
    CHECK(lines_logged(f) == Names{warning + " (_serf_ping)"});
    f.pass(5min);
    CHECK(lines_logged(f) == Names{warning + " (1999 more)"});
    flood(100, 1'001);
    CHECK(lines_logged(f) == Names{warning + " (_serf_ping)"});
}

TEST_CASE("events that the history cannot take are reported, but not repetitions") {
    Fixture f;
    const auto event = [&f](LamportTime time, const std::string& name) {
        f.receive(MessageType::user_event, UserEventMessage{.time = time, .name = name, .payload = {}});
    };
    event(1, "seen");
    event(1'000, "new");
    event(1, "seen");
    CHECK(lines_logged(f).empty());
    event(2, "late");
    CHECK(lines_logged(f) == Names{"ignored an event or query that is older than the last 512 (late)"});
    for (int i = 0; i <= 1'024; ++i) event(1'001, std::to_string(i));
    CHECK(lines_logged(f) ==
          Names{"ignored an event or query, because 1024 have the same Lamport time (1024)"});
}

TEST_CASE("a full queue of gossip is reported, and that of intents has room for a large cluster") {
    Fixture f;
    for (int i = 0; i < 8'000; ++i) f.join_intent(1, "member-" + std::to_string(i));
    CHECK(f.core->context().broadcasts.intents() == 8'000);
    for (int i = 0; i < 4'096; ++i) REQUIRE(f.core->send_event(f.now, "e", {}, false));
    CHECK(lines_logged(f).empty());
    REQUIRE(f.core->send_event(f.now, "e", {}, false));
    CHECK(lines_logged(f) == Names{"a queue of gossip is full; dropped the message that was due last"});
}

TEST_CASE("the oldest query that waits for an answer makes room for a new one") {
    Fixture f;
    const auto answer = [&](std::uint32_t number) {
        const QueryMessage query = query_number(number, "load", number);
        return f.core->respond(f.now, {.time = query.time, .id = query.id}, {}).has_value();
    };
    constexpr std::uint32_t queries = CoreLimits::open_queries + 2;
    for (std::uint32_t number = 1; number <= queries; ++number)
        f.receive(MessageType::query, query_number(number, "load", number));
    CHECK_FALSE(answer(2));
    for (const std::uint32_t number : {3U, queries - 1, queries}) CHECK(answer(number));
}

TEST_CASE("a query that is given up because too many wait for an answer is reported") {
    Fixture f;
    for (std::uint32_t id = 0; id <= 1'024; ++id)
        f.receive(MessageType::query, query_number(id, "load", 1 + id));
    CHECK(lines_logged(f) == Names{"gave up a query: the limit is 1024 queries that wait for an answer"});
}

}  // namespace memberlist::serf
