// The agent's commands for tables, in virtual time.
#include "agent/commands/command_table.hpp"
#include "agent/node/agent_tables.hpp"
#include "command_answer.hpp"
#include "memberlist/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;

const std::string mark_event = "data: {\"caught_up\":true,\"omitted_members\":0}\n\n";

// An agent that has just started. Its seed has the table "t".
struct TableAgent {
    explicit TableAgent(const TableLimits& limits = {}) : open_tables(limits) {}

    Memberlist start(const std::string& name, std::vector<std::string> seeds) {
        Config config = Config::lan();
        config.name = name;
        config.seeds = std::move(seeds);
        config.log = nullptr;
        return network.create(config).value();
    }
    Result<Json> call(const std::string& command, const Json& arguments) {
        return parsed_answer(command, node, arguments);
    }
    Result<Json> set(Json arguments) {
        arguments.update({{"table", "t"}, {"key", "k"}});
        return call("table set", arguments);
    }
    Result<NextMessages> watch(Json arguments) {
        arguments["table"] = "t";
        return find_command("table watch")->follow(node, arguments);
    }
    Json search(const std::string& filter) {
        return call("table search", {{"filter", filter}}).value().at("tables").at(0);
    }
    Table table() { return *open_tables.open(node.list, "t").value(); }
    void catch_up() {
        REQUIRE(network.run_until([this] { return table().is_caught_up(); }, 5min));
    }

    testing::Network network;
    Memberlist seed = start("seed", {});
    Table at_seed = seed.table("t");
    EventFeed feed;
    AgentTables open_tables;
    CommandContext node{.list = start("agent", {seed.bound_address().to_string()}),
                        .keyring = nullptr,
                        .events = &feed,
                        .tables = &open_tables};
};

std::string waiting_events(const NextMessages& next) {
    std::string text;
    for (int part = 0; part < 20; ++part) text += next();
    return text;
}

}  // namespace

TEST_CASE("table set: an entry ends with its latest time to live, and stays without one", "[tools]") {
    TableAgent agent;
    for (int renewal = 0; renewal < 3; ++renewal) {
        REQUIRE(agent.set({{"value", "v"}, {"ttl", "10s"}}));
        agent.network.run_for(9s);
        CHECK(agent.at_seed.snapshot().find("agent", "k") == "v");
    }
    agent.network.run_for(3s);
    CHECK(agent.at_seed.snapshot().size() == 0);

    REQUIRE(agent.set({{"value", "v"}, {"ttl", "1s"}}));
    REQUIRE(agent.set({{"value", "v"}}));
    agent.network.run_for(10s);
    CHECK(agent.at_seed.snapshot().size() == 1);
}

TEST_CASE("table set: a bad time to live is refused, and opens no table", "[tools]") {
    TableAgent agent;
    for (const Json& ttl :
         Json::parse(R"(["", "0", "0s", "-5s", "15", "999us", "8760h1ms", "99999999999999999999h",
                                           "1s\n", 15, null, true, ["1s"]])")) {
        INFO(ttl.dump());
        const auto set = agent.set({{"value", "v"}, {"ttl", ttl}});
        REQUIRE_FALSE(set);
        CHECK(set.error().code == Errc::invalid_argument);
        CHECK_THAT(set.error().message(), Catch::Contains("'ttl' must be") && !Catch::Contains("\n"));
    }
    CHECK(agent.open_tables.all().empty());
    for (const char* const ttl : {"1ms", "8760h"}) CHECK(agent.set({{"value", "v"}, {"ttl", ttl}}));
}

TEST_CASE("table set: the value is given once, as text or in base64", "[tools]") {
    TableAgent agent;
    CHECK_FALSE(agent.set(Json::object()));
    CHECK_FALSE(agent.set({{"value", "v"}, {"value_base64", "dg=="}}));
    CHECK_FALSE(agent.set({{"value_base64", "?"}}));
    CHECK(agent.open_tables.all().empty());

    REQUIRE(agent.set({{"value_base64", "/wCA"}}));
    CHECK(agent.table().snapshot().find("agent", "k") == std::string("\xff\0\x80", 3));
    REQUIRE(agent.set({{"value_base64", ""}}));
    CHECK(agent.table().snapshot().find("agent", "k") == "");
}

TEST_CASE("table set: a binary value that can never fit is too large, not worth a retry", "[tools]") {
    TableAgent agent({.value_bytes = 2});
    const auto set = agent.set({{"value_base64", "/wCA"}});
    REQUIRE_FALSE(set);
    CHECK(set.error().code == Errc::message_too_large);
}

TEST_CASE("table watch: a key without entries gets only the mark", "[tools]") {
    TableAgent agent;
    REQUIRE(agent.at_seed.set("webmail", "v"));
    agent.catch_up();
    CHECK(waiting_events(agent.watch({{"key", "web"}, {"mark", true}}).value()) == mark_event);
}

TEST_CASE("table watch: a key's entries come, change and go, and longer keys stay out", "[tools]") {
    TableAgent agent;
    agent.at_seed.set("k", "1").value();
    agent.at_seed.set("key", "other").value();
    agent.catch_up();
    const NextMessages next = agent.watch({{"key", "k"}}).value();
    const auto news = [&] {
        agent.network.run_for(5s);
        return waiting_events(next);
    };
    const auto event = [](const std::string& member, const std::string& value) {
        return R"(data: {"member":")" + member + R"(","key":"k","value":)" + value + "}\n\n";
    };
    CHECK(news() == event("seed", R"("1")"));
    agent.table().set("k", "2").value();
    CHECK(news() == event("agent", R"("2")"));
    agent.table().set("k", "").value();
    agent.at_seed.erase("k").value();
    CHECK(news() == event("agent", R"("")") + event("seed", "null"));
}

TEST_CASE("table watch: an empty table gets one mark when it has caught up, on request only", "[tools]") {
    TableAgent agent;
    CHECK_FALSE(agent.watch({{"mark", "yes"}}));
    CHECK(agent.open_tables.all().empty());

    const NextMessages next = agent.watch({{"mark", true}}).value();
    CHECK(waiting_events(next).empty());
    agent.catch_up();
    CHECK(waiting_events(next) == mark_event);
    CHECK(waiting_events(agent.watch({{"mark", false}}).value()).empty());
    CHECK(waiting_events(agent.watch(Json::object()).value()).empty());
}

TEST_CASE("table watch: the mark follows all existing entries, and changes follow the mark", "[tools]") {
    TableAgent agent;
    // They take several parts of the stream.
    for (int i = 0; i < 40; ++i) REQUIRE(agent.at_seed.set(std::to_string(i), std::string(1'000, 'v')));
    const NextMessages next = agent.watch({{"mark", true}}).value();
    agent.catch_up();
    CHECK_THAT(waiting_events(next), Catch::EndsWith("v\"}\n\n" + mark_event));

    REQUIRE(agent.at_seed.erase("7"));
    agent.network.run_for(5s);
    CHECK(waiting_events(next) == "data: {\"member\":\"seed\",\"key\":\"7\",\"value\":null}\n\n");
}

TEST_CASE("table watch: the mark also follows entries that no watcher has seen yet", "[tools]") {
    TableAgent agent;
    const NextMessages next = agent.watch({{"mark", true}}).value();
    CHECK(next().empty());
    agent.catch_up();
    std::string events;
    agent.table().start_sync(1min, [&](std::error_code) {  // no watcher runs during a callback
        CHECK(agent.set({{"value", "v"}}));
        events = next();
    });
    REQUIRE(agent.network.run_until([&] { return !events.empty(); }, 2min));
    CHECK_THAT(events, Catch::EndsWith("v\"}\n\n" + mark_event));
}

TEST_CASE("table watch: the mark counts the members whose entries do not fit", "[tools]") {
    TableAgent agent({.total_bytes = 1'024});
    REQUIRE(agent.at_seed.set("k", std::string(2'000, 'v')));
    agent.catch_up();
    CHECK_THAT(waiting_events(agent.watch({{"mark", true}}).value()),
               Catch::Contains("\"omitted_members\":1"));
}

TEST_CASE("table: the filter finds any entry, but only by the bytes that are shown", "[tools]") {
    TableAgent agent;
    for (int i = 0; i < 60; ++i) REQUIRE(agent.table().set(std::to_string(i), "v"));
    REQUIRE(agent.table().set("Last", std::string(195, '.') + "shownhidden"));
    CHECK(agent.search("lAST").at("first_entries").at(0).at("key") == "Last");
    CHECK(agent.search(" shown  agent").at("matches") == 1);
    CHECK(agent.search("agent shown").at("matches") == 1);
    CHECK(agent.search("agentlast").at("matches") == 0);
    CHECK(agent.search("shownh").at("matches") == 0);
    CHECK(agent.search("agent").at("matches") == 61);
    CHECK(agent.search("agent").at("first_entries").size() == 50);
    CHECK_FALSE(agent.call("table search", {{"filter", std::string(1025, 'x')}}));
    CHECK_FALSE(agent.search("").contains("matches"));
    CHECK_FALSE(agent.call("table", {{"filter", "last"}}));
}

TEST_CASE("table: the filter takes its words as text, in any case of any script", "[tools]") {
    TableAgent agent;
    REQUIRE(agent.table().set("Москва", "\xff(a+b)"));
    CHECK(agent.search("москва").at("matches") == 1);
    CHECK(agent.search("МОСК (A+B").at("matches") == 1);
    CHECK(agent.search("моск.а").at("matches") == 0);
    CHECK(agent.search("\xfe").at("matches") == 0);
}

TEST_CASE("table: the filter finds a whole key, and lists it first", "[tools]") {
    TableAgent agent;
    for (int i = 0; i < 60; ++i) REQUIRE(agent.table().set(std::to_string(i), "v"));
    for (const std::string& key : {std::string("agent"), std::string(220, 'k'), std::string(1024, 'l')}) {
        REQUIRE(agent.table().set(key, std::to_string(key.size())));
        CHECK(agent.search(key).at("first_entries").at(0).at("value") == std::to_string(key.size()));
    }
    CHECK(agent.search("agent").at("matches") == 63);
    CHECK(agent.search(std::string(219, 'k')).at("matches") == 0);
}

TEST_CASE("table: only two clients search at a time, and others can still list the tables", "[tools]") {
    TableAgent agent;
    const auto first = agent.open_tables.admit_search().value();
    auto second = agent.open_tables.admit_search().value();
    CHECK_FALSE(agent.call("table search", {{"filter", "x"}}));
    CHECK(agent.call("table", Json::object()));
    second.reset();
    CHECK(agent.call("table search", {{"filter", "x"}}));
}

}  // namespace memberlist::agent
