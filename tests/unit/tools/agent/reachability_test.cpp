#include "agent/commands/reachability.hpp"

#include "agent/commands/command_table.hpp"
#include "agent/node/reachability_answers.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;

// An agent of ours, or one that does not know the question.
serf::Serf create(testing::Network& network, const std::string& name, bool is_ours,
                  serf::Config config = serf::Config::lan()) {
    config.node.name = name;
    config.node.log = nullptr;
    if (is_ours)
        config.on_event = [answers = std::make_shared<ReachabilityAnswers>()](
                              serf::Serf& serf, const serf::Event& event) { answers->handle(serf, event); };
    return serf::create_in(network, std::move(config)).value();
}

}  // namespace

TEST_CASE("the members say whom they reach, over UDP and over TCP", "[tools]") {
    testing::Network network;
    serf::Serf a = create(network, "a", true);
    serf::Serf b = create(network, "b", true);
    serf::Serf go = create(network, "go", false);
    REQUIRE(b.join({"a"}));
    REQUIRE(go.join({"a"}));
    network.run_for(10s);
    CommandContext node{a.memberlist(), nullptr, a};
    auto answer = find_reachability(node, Json::object());
    REQUIRE(answer);
    CHECK(reachability_text(answer->at("reachability")).lines ==
          std::vector<std::string>{"from \\ to  a   b   go", "a          -   ok  ok", "b          ok  -   ok",
                                   "go *       ok  ok  -", "All members can reach each other."});
    CHECK(
        reachability_text(answer->at("reachability")).notes ==
        std::vector<std::string>{"* did not answer (Go agents never do); pinged through it, over UDP only"});

    CHECK(find_reachability(node, {{"node", {"a"}}}).error().code == Errc::invalid_argument);
}

TEST_CASE("the output of a Go agent's handler is not taken for a result", "[tools]") {
    testing::Network network;
    serf::Serf a = create(network, "a", true);
    serf::Config config = serf::Config::lan();
    const std::string output = GENERATE("0\n", "00", "x?");
    config.on_event = [&output](serf::Serf& serf, const serf::Event& event) {
        if (const auto* query = std::get_if<serf::Query>(&event))
            CHECK(serf.respond(*query, as_bytes(output)));
    };
    serf::Serf go = create(network, "go", false, config);
    REQUIRE(go.join({"a"}));
    network.run_for(10s);
    CommandContext node{a.memberlist(), nullptr, a};
    const auto answer = find_reachability(node, Json::object());
    REQUIRE(answer);
    CHECK(reachability_text(answer->at("reachability")).lines.back() == "All members can reach each other.");
}

TEST_CASE("the table shows which direction between two members is blocked", "[tools]") {
    testing::Network network;
    std::vector<serf::Serf> nodes;
    for (const char* const name : {"a", "b", "c"}) {
        nodes.push_back(create(network, name, true));
        if (nodes.size() > 1) REQUIRE(nodes.back().join({"a"}));
    }
    network.run_for(10s);
    network.set_quality("a", "b", {.loss = 1});  // streams still work
    // Both ends and a bystander see the same.
    for (const serf::Serf& asked : nodes) {
        CommandContext node{asked.memberlist(), nullptr, asked};
        const auto answer = find_reachability(node, Json::object());
        REQUIRE(answer);
        CHECK(reachability_text(answer->at("reachability")).lines ==
              std::vector<std::string>{
                  "from \\ to  a            b         c", "a          -            ! no UDP  ok",
                  "b          ! no answer  -         ok", "c          ok           ok        -"});
        CHECK(reachability_text(answer->at("reachability")).notes ==
              std::vector<std::string>{"no answer: UDP packets arrive, but the answers do not. Only the "
                                       "other direction is blocked."});
    }
    network.set_quality("b", "a", {.loss = 1});
    CommandContext node{nodes[2].memberlist(), nullptr, nodes[2]};
    const auto answer = find_reachability(node, Json::object());
    REQUIRE(answer);
    const auto lines = reachability_text(answer->at("reachability")).lines;
    CHECK(lines[1] == "a          -         ! no UDP  ok");
    CHECK(lines[2] == "b          ! no UDP  -         ok");
    CHECK(reachability_text(answer->at("reachability")).notes.back() ==
          "Where both directions fail in the same way, one or both may be blocked.");
}

TEST_CASE("members with the timing for several data centers also answer in time", "[tools]") {
    testing::Network network;
    std::vector<serf::Serf> nodes;
    for (const char* const name : {"a", "b", "c"}) {
        nodes.push_back(create(network, name, true, serf::Config::wan()));
        if (nodes.size() > 1) REQUIRE(nodes.back().join({"a"}));
    }
    network.run_for(10s);
    network.set_quality("a", "b", {.loss = 1});
    CommandContext node{nodes[2].memberlist(), nullptr, nodes[2]};
    const auto answer = find_reachability(node, Json::object());
    REQUIRE(answer);
    const auto lines = reachability_text(answer->at("reachability")).lines;
    CHECK(lines[1] == "a          -            ! no UDP  ok");
    CHECK(lines[2] == "b          ! no answer  -         ok");
}

TEST_CASE("as many members can be chosen with --node as the error says", "[tools]") {
    testing::Network network;
    serf::Serf first = create(network, "member-100", true);
    serf::Serf second = create(network, "member-101", true);
    REQUIRE(second.join({"member-100"}));
    network.run_for(10s);
    CommandContext node{first.memberlist(), nullptr, first};
    std::vector<std::string> chosen;
    for (int i = 100; i < 125; ++i) chosen.push_back("member-" + std::to_string(i));
    CHECK(find_reachability(node, {{"node", chosen}}));
    for (int i = 125; i < 150; ++i) chosen.push_back("member-" + std::to_string(i));
    const auto refused = find_reachability(node, {{"node", chosen}});
    CHECK_THAT(refused.error().message(), Catch::Contains("25 names of 10 bytes fit"));
}

TEST_CASE("a question with deeply nested data is harmless", "[tools]") {
    testing::Network network;
    const serf::Serf node = create(network, "a", false);
    Bytes nested(60'000, 0x91);  // lists of one element
    nested.push_back(0xc0);
    ReachabilityAnswers answers;
    CHECK(answers.handle(
        node, serf::Query{.name = std::string(reachability_question), .payload = nested, .source = {}}));
}

TEST_CASE("members whose reachability was not checked are named, and not cleared", "[tools]") {
    testing::Network network;
    std::vector<serf::Serf> nodes;
    for (const char* const name : {"a", "b", "lost", "gone"}) {
        nodes.push_back(create(network, name, true));
        if (nodes.size() > 1) REQUIRE(nodes.back().join({"a"}));
    }
    network.run_for(10s);
    REQUIRE(nodes[3].leave());
    nodes[2].shutdown();
    network.run_for(2min);
    CommandContext node{nodes[0].memberlist(), nullptr, nodes[0]};
    const auto warning_for = [&](const std::vector<std::string>& names) {
        const Json answer = find_reachability(node, {{"node", names}}).value();
        const std::string verdict = find_command("reachability")->print(answer).back();
        CHECK(verdict.starts_with("All members") != answer.contains("warning"));
        return answer.value("warning", "");
    };
    CHECK(warning_for({}) == "not checked: lost (failed)");
    CHECK(warning_for({"a", "b"}) == "not checked: lost (failed)");
    CHECK(warning_for({"a", "b", "gone", "lost", "typo"}) ==
          "not checked: gone (leaving or left), lost (failed), typo (no such member)");
    CHECK_THAT(find_reachability(node, {{"node", {"typo"}}}).error().message(), Catch::Contains("typo"));
}

}  // namespace memberlist::agent
