// Names that are not UTF-8 in what the agent prints: different ones never look the same.
#include "status/name_text.hpp"

#include <set>

#include "agent/commands/command_table.hpp"
#include "agent/node/reachability_answers.hpp"
#include "agent/system/error_output.hpp"
#include "command_answer.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
using status::name_text;
using Texts = std::set<std::string>;

// Two of the three names differ only in a byte that is not UTF-8.
struct OddlyNamedAgents {
    OddlyNamedAgents() {
        for (const char* const name : {"a", "a\xfe", "a\xff"}) {
            serf::Config config = serf::Config::lan();
            config.node.name = name;
            config.node.log = nullptr;
            config.node.keyring = Keyring::create(Bytes(16, 1)).value();
            if (keyring == nullptr) keyring = config.node.keyring;
            config.on_event = [answers = std::make_shared<ReachabilityAnswers>()](serf::Serf& serf,
                                                                                  const serf::Event& event) {
                answers->handle(serf, event);
                const auto* const query = std::get_if<serf::Query>(&event);
                if (query != nullptr && query->name == "load") CHECK(serf.respond(*query, as_bytes("none")));
            };
            agents.push_back(serf::create_in(network, std::move(config)).value());
            if (agents.size() > 1) REQUIRE(agents.back().join({"a"}));
        }
        network.run_for(10s);
    }

    // Asks the first agent.
    Json call(const std::string& command, const Json& arguments = Json::object()) {
        CommandContext node{agents[0].memberlist(), keyring, agents[0]};
        const auto answer = parsed_answer(command, node, arguments);
        if (!answer) FAIL(answer.error().message());
        return *answer;
    }

    testing::Network network;
    std::shared_ptr<Keyring> keyring;
    std::vector<serf::Serf> agents;
};

Texts texts_of(const Json& list) { return {list.begin(), list.end()}; }

// The values of one field; "" where it is missing.
Texts field_of(const Json& rows, const char* field) {
    Texts values;
    for (const Json& row : rows) values.insert(row.value(field, std::string()));
    return values;
}

const Texts shown_names{"a", "hex:61fe", "hex:61ff"};
const Texts bytes_of_odd_names{"", "61fe", "61ff"};

}  // namespace

TEST_CASE("a name that is not UTF-8, or looks like one in hexadecimal, is written in hexadecimal",
          "[tools]") {
    const std::string longest(512, 'x');
    CHECK(name_text("\xc3\xa4 b") == "\xc3\xa4 b");
    CHECK(name_text(longest) == longest);
    CHECK(name_text("a\xff") == "hex:61ff");
    CHECK(name_text("hex:61ff") == "hex:6865783a36316666");
    CHECK(name_text(longest + longest) == longest + "… 1024 bytes");
}

TEST_CASE("members whose names are not UTF-8 differ in every answer of an agent with Serf", "[tools]") {
    OddlyNamedAgents cluster;
    CHECK(field_of(cluster.call("members").at("members"), "name_bytes") == bytes_of_odd_names);
    CHECK(cluster.call("members", {{"name", name_text("a\xff")}}).at("members").size() == 1);
    const Json replies = cluster.call("query", {{"name", "load"}});
    CHECK(texts_of(replies.at("acks")) == shown_names);
    CHECK(field_of(replies.at("answers"), "from_bytes") == bytes_of_odd_names);
    CHECK(field_of(cluster.call("reachability").at("reachability"), "from") == shown_names);

    const Json key{{"key", to_base64(Bytes(16, 2))}, {"partial", true}};
    CHECK(texts_of(cluster.call("keys install", key).at("confirmed")) == shown_names);
    for (const std::size_t agent : {1U, 2U}) cluster.agents[agent].shutdown();
    CHECK(texts_of(cluster.call("keys").at("missing")) == Texts{"hex:61fe", "hex:61ff"});
}

TEST_CASE("names that are not UTF-8 differ in the fields of a JSON log", "[tools]") {
    for (const std::string name : {"a\xfe", "a\xff"}) {
        const LogField field{"node", name};
        const Json line =
            Json::parse(record_line(OutputFormat::json, {LogLevel::warn, "m", {&field, 1}, name}));
        CHECK(line.at("fields").at("node") == name_text(name));
        CHECK(line.at("node") == name_text(name));
    }
}

}  // namespace memberlist::agent
