// The commands of an agent that runs with --serf, as the control socket and the RPC run them.
#include "agent/commands/serf_commands.hpp"

#include <sstream>

#include "agent/commands/streams.hpp"
#include "agent/events/event_feed.hpp"
#include "agent/events/log_history.hpp"
#include "command_answer.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;

struct TestAgent {
    TestAgent(testing::Network& network, const std::string& name, serf::Tags tags = {}) {
        serf::Config config = serf::Config::lan();
        config.node.name = name;
        config.node.log = nullptr;
        config.tags = std::move(tags);
        config.on_event = [this](const serf::Event& event) { feed.on_event(event, 1); };
        serf.emplace(serf::create_in(network, std::move(config)).value());
        node.emplace(CommandContext{
            .list = serf->memberlist(), .keyring = nullptr, .serf = *serf, .log = &log, .events = &feed});
    }
    ~TestAgent() { serf->shutdown(); }
    TestAgent(const TestAgent&) = delete;
    TestAgent& operator=(const TestAgent&) = delete;

    Result<Json> call(const std::string& command, const Json& arguments = Json::object()) {
        return parsed_answer(command, *node, arguments);
    }
    std::vector<std::string> members(const Json& filters) {
        std::vector<std::string> names;
        const auto answer = call("members", filters);
        for (const Json& member : answer->at("members")) names.push_back(member.at("name"));
        return names;
    }

    LogHistory log;
    EventFeed feed;
    std::optional<serf::Serf> serf;
    std::optional<CommandContext> node;
};

using Names = std::vector<std::string>;

// The data of the messages of a stream, as JSON.
std::vector<Json> parse_messages(const std::string& text) {
    std::vector<Json> messages;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("data: ")) messages.push_back(Json::parse(line.substr(6)));
    }
    return messages;
}

}  // namespace

TEST_CASE("the command `members` filters by name, status and tag, as the RPC does", "[tools]") {
    testing::Network network;
    TestAgent web(network, "web-1", {{"role", "web"}});
    TestAgent db(network, "db-1", {{"role", "db"}});
    TestAgent old(network, "db-2", {{"role", "db"}});
    REQUIRE(db.serf->join({"web-1"}));
    REQUIRE(old.serf->join({"web-1"}));
    network.run_for(5s);
    REQUIRE(old.serf->leave());
    CHECK(web.members({{"matching", "db-.*"}}) == Names{"db-1", "db-2"});
    CHECK(web.members({{"status", "alive"}, {"tag", {"role=d."}}}) == Names{"db-1"});
    CHECK(web.members({{"status", "left"}}) == Names{"db-2"});
    CHECK(web.members({{"tag", {"role=web", "zone="}}}) == Names{"web-1"});
    CHECK(web.members({{"matching", "nobody"}}).empty());
    CHECK(web.members({{"glob", "db-*"}, {"state", "alive"}}) == Names{"db-1"});
    CHECK(web.members({{"state", "left"}}) == Names{"db-2"});
    CHECK(web.call("members", {{"state", "suspect"}}).error().message() ==
          "argument 'state': 'suspect' must be alive, leaving, left or failed");
    CHECK(web.call("members", {{"matching", "("}}).error().code == Errc::invalid_argument);
    CHECK(web.call("members", {{"tag", {"role"}}}).error().message() == "'role' must be NAME=EXPRESSION");
    CHECK(web.call("members", {{"name", "nobody"}}).error().code == Errc::unknown_node);
}

TEST_CASE("the filters of the command `members` are limited in number, length and memory", "[tools]") {
    testing::Network network;
    TestAgent web(network, "web-1");
    const auto refusal = [&](const Json& filters) {
        const auto answer = web.call("members", filters);
        return answer ? std::string() : answer.error().message();
    };
    Names tags;
    for (int i = 0; i < 16; ++i) tags.push_back("tag" + std::to_string(i) + "=.*");
    CHECK(web.members({{"tag", tags}}) == Names{"web-1"});
    tags.emplace_back("last=.*");
    CHECK(refusal({{"tag", tags}}) == "at most 16 tags can have a filter");
    CHECK(refusal({{"matching", std::string(8'192, 'x')}}).empty());
    CHECK(refusal({{"matching", std::string(8'193, 'x')}}) == "a filter is longer than 8 KiB");
    CHECK_THAT(refusal({{"tag", Names{"a=\\pL{400}"}}}), Catch::Contains("more than 1 MiB of memory"));
}

TEST_CASE("an agent without Serf refuses the commands and filters for Serf", "[tools]") {
    testing::Network network;
    Config config = Config::lan();
    config.name = "alone";
    EventFeed feed;
    CommandContext node{.list = network.create(config).value(), .keyring = nullptr, .events = &feed};
    const auto refuses = [&](const std::string& command, const Json& arguments) {
        return parsed_answer(command, node, arguments).error().code == Errc::invalid_argument;
    };
    CHECK(refuses("members", {{"status", "alive"}}));
    CHECK(refuses("members", {{"state", "leaving"}}));
    CHECK(refuses("join", {{"seed", {"a"}}, {"replay", true}}));
    CHECK(refuses("respond", {{"id", "1-1"}, {"answer", "x"}}));
    CHECK(refuses("coordinate", Json::object()));
    CHECK(refuses("info", Json::object()));
    CHECK(follow_log(node, "info").error().code == Errc::invalid_argument);
    CHECK(follow_events(node, "user").error().code == Errc::invalid_argument);
    CHECK(follow_events(node, ""));
}

TEST_CASE("clients of an agent without Serf follow its events and messages on topics", "[tools]") {
    testing::Network network;
    EventFeed feed;
    Config config = Config::lan();
    config.name = "alone";
    CommandContext node{.list = network.create(config).value(), .keyring = nullptr, .events = &feed};
    const auto next = follow_events(node, "").value();
    feed.on_event(Event(NodeJoined{node.list.local_node()}), 1);
    feed.on_message({.sender = node.list.local_node(), .topic = "news", .payload = to_bytes("hello")});
    const std::string text = next();
    CHECK_THAT(text, Catch::Contains(R"("event":"join","node":"alone")"));
    CHECK_THAT(text, Catch::Contains(R"("event":"topic","node":"alone","topic":"news","payload":"hello")"));
}

TEST_CASE("the command `force-leave` marks a failed member as left, and needs a name that is listed",
          "[tools]") {
    testing::Network network;
    TestAgent a(network, "a");
    TestAgent b(network, "b");
    REQUIRE(b.serf->join({"a"}));
    CHECK(a.call("force-leave", {{"name", "c"}}).error().message() == "no member is called 'c'");
    b.serf->shutdown();
    network.run_for(60s);
    CHECK(a.call("force-leave", {{"name", "b"}}));
    CHECK(a.serf->members().back().status == serf::MemberStatus::left);
}

TEST_CASE("events and queries take the options that they have in the RPC", "[tools]") {
    testing::Network network;
    TestAgent agent(network, "a");
    CHECK(agent.call("event", {{"name", "deploy"}, {"coalesce", false}}));
    CHECK(agent.call("event", {{"name", "deploy"}, {"coalesce", "no"}}).error().message() ==
          "argument 'coalesce' must be true or false");
    CHECK(agent.call("query", {{"name", "load"}, {"timeout", "1s"}})->at("acks") == Json{"a"});
    CHECK(agent.call("query", {{"name", "load"}, {"timeout", "1s"}, {"acks", false}})->at("acks").empty());
    CHECK(agent.call("query", {{"name", "load"}, {"timeout", "soon"}}).error().code ==
          Errc::invalid_argument);
}

TEST_CASE("a query whose client has gone ends within a minute, because longer timeouts are refused",
          "[tools]") {
    testing::Network network;
    TestAgent agent(network, "a");
    CHECK(agent.call("query", {{"name", "load"}, {"timeout", "50s"}}));
    CHECK(agent.call("query", {{"name", "load"}, {"timeout", "10m"}}).error().message() ==
          "argument 'timeout': '10m' must be at most 50s; 'memberlist-agent serf query' can wait longer");
}

TEST_CASE("the command `join` reports earlier events only with `replay`", "[tools]") {
    for (const bool replay : {false, true}) {
        INFO(replay);
        testing::Network network;
        TestAgent seed(network, "a");
        TestAgent late(network, "b");
        REQUIRE(seed.call("event", {{"name", "deploy"}}));
        network.run_for(1s);
        const auto events = follow_events(*late.node, "user:deploy");
        REQUIRE(late.call("join", {{"seed", {"a"}}, {"replay", replay}}));
        network.run_for(5s);
        CHECK(parse_messages((*events)()).empty() != replay);
    }
}

TEST_CASE("a malformed seed counts as one that cannot be joined, beside others that can", "[tools]") {
    testing::Network network;
    const TestAgent seed(network, "a");
    TestAgent agent(network, "b");
    const auto joined = agent.call("join", {{"seed", {"a:b:c", "a"}}});
    REQUIRE(joined);
    CHECK(joined->at("joined") == 1);
    CHECK(joined->at("failures").size() == 1);
    CHECK(agent.call("join", {{"seed", {"a:b:c"}}}).error().code == Errc::join_failed);
}

TEST_CASE("tags are deleted if they exist, as in Serf", "[tools]") {
    testing::Network network;
    TestAgent agent(network, "a", {{"role", "web"}, {"zone", "b"}});
    CHECK(agent.call("tags delete", {{"name", {"nothing", "role"}}}));
    CHECK(agent.serf->tags() == serf::Tags{{"zone", "b"}});
}

TEST_CASE("a client that follows queries can answer them by ID", "[tools]") {
    testing::Network network;
    TestAgent asker(network, "a");
    TestAgent answerer(network, "b");
    REQUIRE(answerer.serf->join({"a"}));
    network.run_for(5s);
    const auto queries = follow_events(*answerer.node, "query:load");
    REQUIRE(queries);
    std::string answer;
    const serf::QueryOptions options{.nodes = {"b"}, .tags = {}, .timeout = 5s};
    REQUIRE(asker.serf->start_query("load", as_bytes("now"), options, [&](const serf::QueryReply& reply) {
        if (reply.kind == serf::QueryReply::Kind::answer) answer = as_text(reply.payload);
    }));
    network.run_for(1s);
    const Json query = parse_messages((*queries)()).at(0);
    CHECK(query.at("event") == "query");
    CHECK(query.at("payload") == "now");
    const Json response{{"id", query.at("id")}, {"answer", "0.7"}};
    CHECK(answerer.call("respond", response));
    network.run_for(1s);
    CHECK(answer == "0.7");
    CHECK(answerer.call("respond", response).error().code == Errc::timed_out);
    for (const char* const id : {"", "7", "7-", "-7", "7-8 ", "7-99999999999"})
        CHECK(answerer.call("respond", {{"id", id}, {"answer", "x"}}).error().code == Errc::invalid_argument);
}

TEST_CASE("followers of events get those they want, and all if they name none", "[tools]") {
    testing::Network network;
    TestAgent agent(network, "a");
    const auto all = follow_events(*agent.node, "");
    const auto some = follow_events(*agent.node, "user:deploy");
    CHECK(follow_events(*agent.node, "parties").error().code == Errc::invalid_argument);
    agent.feed.on_event(serf::UserEvent{.name = "other", .payload = {}}, 1);
    agent.feed.on_event(serf::UserEvent{.name = "deploy", .payload = to_bytes("v1")}, 1);
    const auto messages = parse_messages((*all)());
    REQUIRE(messages.size() == 2);
    CHECK(messages[0].at("name") == "other");
    CHECK(messages[1].at("name") == "deploy");
    CHECK(parse_messages((*some)()).at(0).at("payload") == "v1");
}

TEST_CASE("a follower that does not keep up with the events is told how many it has lost", "[tools]") {
    testing::Network network;
    TestAgent agent(network, "a");
    const auto next = follow_events(*agent.node, "").value();
    constexpr std::size_t sent = 2'000;
    for (std::size_t i = 0; i < sent; ++i)
        agent.feed.on_event(serf::UserEvent{.name = "x", .payload = {}}, 1);
    std::size_t received = 0;
    std::vector<std::size_t> lost;
    for (auto messages = parse_messages(next()); !messages.empty(); messages = parse_messages(next())) {
        for (const Json& message : messages) {
            if (message.at("event") == "dropped") lost.push_back(message.at("count").get<std::size_t>());
            if (message.at("event") == "user") ++received;
        }
    }
    REQUIRE(lost.size() == 1);
    CHECK(received + lost.front() == sent);
}

TEST_CASE("followers of the log first get its last lines, from their level on", "[tools]") {
    testing::Network network;
    TestAgent agent(network, "a");
    const LogSink sink = agent.log.keep([](const LogRecord&) {});
    sink({LogLevel::info, "quiet", {}});
    sink({LogLevel::warn, "loud", {}});
    const auto lines = follow_log(*agent.node, "warn");
    REQUIRE(lines);
    const std::string first = (*lines)();
    CHECK(first.starts_with("data: "));
    CHECK(first.ends_with("[WARN] memberlist: loud\n\n"));
    CHECK(first.find("quiet") == std::string::npos);
    sink({LogLevel::error, "louder", {}});
    CHECK((*lines)().ends_with("[ERR] memberlist: louder\n\n"));
    CHECK(follow_log(*agent.node, "loud").error().message() == "Unknown log level: LOUD");
}

TEST_CASE("a follower that does not keep up with the log is told how many lines it has lost", "[tools]") {
    testing::Network network;
    TestAgent agent(network, "a");
    const LogSink sink = agent.log.keep([](const LogRecord&) {});
    const auto lines = follow_log(*agent.node, "warn").value();
    sink({LogLevel::warn, "the first", {}});
    CHECK(lines().ends_with("[WARN] memberlist: the first\n\n"));
    for (int i = 0; i < 600; ++i) sink({LogLevel::info, "quiet", {}});
    CHECK_THAT(lines(), Catch::Contains("[WARN] memberlist: 88 log lines of any level were dropped here"));
}

TEST_CASE("an agent tells coordinates, and its status in the sections of `serf info`", "[tools]") {
    testing::Network network;
    TestAgent a(network, "a", {{"role", "web"}});
    TestAgent b(network, "b");
    REQUIRE(b.serf->join({"a"}));
    network.run_for(10s);
    CHECK(a.call("coordinate", {{"name", "b"}})->at("position").size() == 8);
    CHECK(a.call("coordinate")->at("height") == a.serf->coordinate("a")->height);
    CHECK(a.call("coordinate", {{"name", "nobody"}}).error().code == Errc::unknown_node);
    const auto info = a.call("info");
    REQUIRE(info);
    CHECK(info->at("agent").at("name") == "a");
    CHECK(info->at("serf").at("members") == "2");
    CHECK(info->at("tags") == Json{{"role", "web"}});
}

TEST_CASE("in a Consul datacenter, the command `join` uses the LAN port if none is given", "[tools]") {
    testing::Network network;
    serf::Config config = serf::Config::lan();
    config.node.name = "server";
    config.node.bind_port = 8301;
    const serf::Serf server = serf::create_in(network, std::move(config)).value();
    const std::string host = server.memberlist().local_node().address.ip.to_string();
    TestAgent client(network, "client");
    CHECK(client.call("join", {{"seed", {host}}}).error().message().starts_with(host + ":7946: "));
    client.node->is_in_consul = true;
    CHECK(client.call("join", {{"seed", {host}}})->at("joined") == 1);
}

TEST_CASE("the command join repeats no part of a cloud seed, and joins the other seeds", "[tools]") {
    testing::Network network;
    TestAgent a(network, "a");
    const TestAgent b(network, "b");
    const std::string query = GENERATE("provider=aws secret=hush,hush", "secret=hush,provider=aws");
    CHECK_THAT(a.call("join", {{"seed", {query}}}).error().message(),
               Catch::Contains("#cloud-seeds") && !Catch::Contains("hush"));
    const Json answer = a.call("join", {{"seed", {query + ",b:7946"}}}).value();
    CHECK(answer.at("joined") == 1);
    CHECK_THAT(answer.dump(), !Catch::Contains("hush"));
}

}  // namespace memberlist::agent
