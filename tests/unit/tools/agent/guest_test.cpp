// How the agent and the doctor behave in the cluster of another program.
#include "agent/node/guest.hpp"

#include <stdexcept>

#include "node_client/alertmanager.hpp"
#include "observation_fixture.hpp"
#include "serf/config.hpp"
#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::agent {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view silence = "\n\3sil\x12\2xy";
constexpr std::string_view empty_state = "\n\5\n\3nfl\n\5\n\3sil";
constexpr const char* ulid = "01JFZ3V8Q2M4X7K9T5B6N0C1DE";

// A Guest on a node that has joined one other member.
struct Visit {
    Visit(std::optional<bool> relays, const std::string& name, const std::string& host_name)
        : host(test::create(network, host_name)) {
        Config config = test::named(name);
        config.log = [this](const LogRecord& record) { log += render(record) + "\n"; };
        guest = std::make_shared<Guest>(relays, config);
        config.relay = [this](BytesView message) { return guest->should_relay(message); };
        config.on_event = [this](Memberlist& list, const Event& event) { guest->on_event(list, event); };
        node = network.create(config).value();
        REQUIRE(node->join({host_name}));
    }

    Memberlist& list() {
        if (!node) throw std::logic_error("there is no node");
        return *node;
    }
    void receive(std::string_view message) {
        REQUIRE(host.send_best_effort(list().local_node(), as_bytes(message)));
        network.run_for(5s);
    }
    int said(std::string_view text) const {
        int count = 0;
        for (auto at = log.find(text); at != std::string::npos; at = log.find(text, at + 1)) ++count;
        return count;
    }

    std::string log;
    std::shared_ptr<Guest> guest;
    testing::Network network;
    Memberlist host;
    std::optional<Memberlist> node;
};

TEST_CASE("only whole messages and states of Alertmanager are recognized", "[tools][guest]") {
    CHECK(tools::is_alertmanager_message(as_bytes(silence)));
    CHECK(tools::is_alertmanager_message(as_bytes("\n\3nfl\x12\x80\1" + std::string(128, 'x'))));
    for (const std::string_view other : {"", "\n", "\n\3si", "\n\3abc\x12\1x", "\n\3sil\x12\3xy",
                                         "\n\3sil\x12\1xy", "\n\xff\xff\xff\xff\xff\xff"})
        CHECK_FALSE(tools::is_alertmanager_message(as_bytes(other)));
    CHECK(tools::is_alertmanager_state(as_bytes(empty_state)));
    for (const std::string_view other : {"", "\n\5\n\3abc", "\n\5\n\3silx", "\n\6\n\3sil"})
        CHECK_FALSE(tools::is_alertmanager_state(as_bytes(other)));
}

TEST_CASE("an agent relays Alertmanager's messages from the first one on, and no others", "[tools][guest]") {
    Visit visit(std::nullopt, "cpp", ulid);
    visit.receive(silence);
    visit.receive("for this node alone");
    CHECK(visit.list().stats().relayed_messages == 1);
    CHECK(visit.said("this is an Alertmanager cluster") == 1);
    CHECK(visit.said("--relay true") == 0);
    CHECK(visit.said("our name sorts before") == 0);
}

TEST_CASE("Alertmanager's state mutes an agent's topics, unless --relay is false", "[tools][guest]") {
    const auto relays = GENERATE(std::optional<bool>(), std::optional(true), std::optional(false));
    const bool is_off = relays == false;
    Visit visit(relays, "cpp", ulid);
    visit.guest->on_state(as_bytes(empty_state));
    CHECK(visit.guest->why_no_topics().empty() == is_off);
    CHECK(static_cast<bool>(visit.list().broadcast("news", "x")) == is_off);
    visit.receive(silence);
    CHECK(visit.list().stats().relayed_messages == (is_off ? 0 : 1));
}

TEST_CASE("in other clusters, an agent without --relay names the option once", "[tools][guest]") {
    const auto relays = GENERATE(std::optional<bool>(), std::optional(true), std::optional(false));
    Visit visit(relays, "a", "b");
    visit.receive("one");
    visit.receive("two");
    CHECK(visit.said("--relay true") == (relays ? 0 : 1));
    CHECK(visit.list().stats().relayed_messages == (relays == true ? 2 : 0));
    CHECK(visit.guest->why_no_topics().empty());
    CHECK(visit.said("our name sorts before") == 0);
}

TEST_CASE("an agent warns once if its name sorts before an Alertmanager's", "[tools][guest]") {
    Visit visit(std::nullopt, "0-cpp", GENERATE(as<std::string>(), ulid, "chosen-name"));
    visit.receive(silence);
    Memberlist later = test::create(visit.network, "01JFZ3V8Q2M4X7K9T5B6N0C1DF");
    REQUIRE(later.join({"0-cpp"}));
    visit.network.run_for(5s);
    CHECK(visit.said("our name sorts before") == 1);
    CHECK(visit.said("'~0-cpp'") == 1);
}

TEST_CASE("an agent checks its name against Alertmanagers that join later", "[tools][guest]") {
    Visit visit(std::nullopt, "01K", ulid);
    visit.receive(silence);
    Memberlist other_agent = test::create(visit.network, "cpp-2");
    REQUIRE(other_agent.join({"01K"}));
    visit.network.run_for(5s);
    CHECK(visit.said("our name sorts before") == 0);
    Memberlist later = test::create(visit.network, "01MFZ3V8Q2M4X7K9T5B6N0C1DF");
    REQUIRE(later.join({"01K"}));
    visit.network.run_for(5s);
    CHECK(visit.said("our name sorts before") == 1);
}

TEST_CASE("a Serf node cannot relay", "[tools][guest]") {
    serf::Config config = serf::Config::lan();
    config.node.name = "a";
    REQUIRE(config.validate());
    config.node.relay = [](BytesView /*message*/) { return true; };
    CHECK_THAT(config.validate().error().detail, Catch::Matchers::Contains("node.relay"));
}

TEST_CASE("the doctor reports a member that sorts before an Alertmanager", "[tools][doctor]") {
    tools::Observations seen = tools::healthy_cluster({"0-cpp", "am-1", "am-2", "cpp"});
    CHECK(tools::diagnose(seen).empty());
    seen.members[1].is_alertmanager = seen.members[2].is_alertmanager = true;
    const tools::Finding finding = tools::only_finding(seen);
    CHECK(finding.kind == "delays-alertmanager");
    CHECK(finding.members == std::vector<std::string>{"0-cpp"});
    CHECK_THAT(finding.advice, Catch::Matchers::Contains("'~0-cpp'"));
    CHECK(tools::name_sorting_after("~z", "a") > "~z");
}

}  // namespace
}  // namespace memberlist::agent
