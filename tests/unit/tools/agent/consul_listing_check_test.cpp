// ConsulListingCheck: notices whether Consul's servers list this client.
#include "agent/node/consul_listing_check.hpp"

#include <array>

#include "captured_output.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;

// Accepts every node but the client, like a server whose datacenter has another name.
class RefusesClient final : public AdmissionPolicy {
public:
    std::error_code on_alive(const Node& peer) override {
        return peer.name == "client" ? make_error_code(Errc::invalid_argument) : std::error_code();
    }
};

serf::Config config_of(const std::string& name, const std::string& role) {
    serf::Config config = serf::Config::lan();
    config.node.name = name;
    config.node.log = nullptr;
    config.tags = {{"role", role}, {"id", name}};
    return config;
}

}  // namespace

TEST_CASE("the agent says when Consul's servers list it, and when they no longer do", "[tools][loopback]") {
    testing::Network network;
    serf::Serf server = serf::create_in(network, config_of("server", "consul")).value();
    const serf::Serf neighbor = serf::create_in(network, config_of("neighbor", "node")).value();
    serf::Serf client = serf::create_in(network, config_of("client", "node")).value();
    REQUIRE(client.join({"server"}));
    REQUIRE(server.join({"neighbor"}));
    network.run_for(10s);

    const test::Captured output(STDOUT_FILENO);
    EventPrinter events({});
    ConsulListingCheck watch(client, events);
    CHECK(watch.look() == 60s);
    CHECK(watch.look() == 60s);  // nothing has changed

    serf::Config restarted = config_of("server", "consul");
    restarted.node.admission = std::make_shared<RefusesClient>();
    restarted.node.advertise = server.memberlist().local_node().address;
    server.shutdown();
    server = serf::create_in(network, std::move(restarted)).value();
    REQUIRE(server.join({"neighbor"}));
    network.run_for(10s);
    REQUIRE_FALSE(server.find_member("client"));
    CHECK(watch.look() == 5s);  // it may be listed again soon
    for (int look = 1; look < 12; ++look) CHECK(watch.look() == 5s);
    CHECK(watch.look() == 60s);

    events.finish(memberlist::test::patience);
    const std::string text = output.text();
    const auto listed = text.find(" listed");
    CHECK(text.find(" listed", listed + 1) == std::string::npos);
    CHECK(text.find(" not-listed") > listed);
    CHECK(text.find(" not-listed") != std::string::npos);
}

TEST_CASE("the agent warns once about another member with its id, whatever the case", "[tools][loopback]") {
    testing::Network network;
    serf::Config config = config_of("twin", "node");
    config.tags["id"] = "CLIENT";
    const serf::Serf twin = serf::create_in(network, std::move(config)).value();
    std::string text;
    config = config_of("client", "node");
    config.is_consul_client = true;
    config.node.log = [&text](const LogRecord& record) { text += render(record) + '\n'; };
    serf::Serf client = serf::create_in(network, std::move(config)).value();
    CHECK_FALSE(client.join({"twin"}));
    CHECK_FALSE(client.join({"twin"}));
    const auto warning = text.find("the member 'twin' has the same id");
    REQUIRE(warning != std::string::npos);
    CHECK(text.find("the member 'twin'", text.find('\n', warning)) == std::string::npos);

    const test::Captured output(STDOUT_FILENO);
    EventPrinter events({});
    CHECK(ConsulListingCheck(client, events).look() == 5s);
    events.finish(memberlist::test::patience);
    CHECK_THAT(output.text(), Catch::Contains(" not-listed"));
}

TEST_CASE("a listed agent asks one server at a time, and no client hears of it", "[tools][loopback]") {
    testing::Network network;
    serf::Serf client = serf::create_in(network, config_of("client", "node")).value();
    const serf::Serf bystander = serf::create_in(network, config_of("bystander", "node")).value();
    serf::Serf first = serf::create_in(network, config_of("first", "consul")).value();
    const serf::Serf second = serf::create_in(network, config_of("second", "consul")).value();
    REQUIRE(client.join({"bystander", "first", "second"}));
    network.run_for(2min);
    const test::Captured output(STDOUT_FILENO);
    EventPrinter events({});
    ConsulListingCheck watch(client, events);
    const auto times = [&] {
        return std::array{first.stats().query_time, second.stats().query_time, bystander.stats().query_time};
    };
    const auto before = times();
    CHECK(watch.look() == 60s);
    CHECK(times() == std::array{before[0] + 1, before[1] + 1, before[2]});
    CHECK(watch.look() == 60s);
    CHECK(times() == std::array{before[0] + 2, before[1] + 1, before[2]});
    first.shutdown();
    CHECK(watch.look() == 60s);
    CHECK(watch.look() == 60s);
    events.finish(memberlist::test::patience);
    CHECK(output.text().find("not-listed") == std::string::npos);
}

TEST_CASE("without an answer from a server, the agent asks again soon and says nothing",
          "[tools][loopback]") {
    testing::Network network;
    const serf::Serf neighbor = serf::create_in(network, config_of("neighbor", "node")).value();
    serf::Serf client = serf::create_in(network, config_of("client", "node")).value();
    REQUIRE(client.join({"neighbor"}));
    network.run_for(10s);
    const test::Captured output(STDOUT_FILENO);
    EventPrinter events({});
    CHECK(ConsulListingCheck(client, events).look() == 5s);
    events.finish(memberlist::test::patience);
    CHECK(output.text().empty());
}

TEST_CASE("the agent asks less often in a large datacenter", "[tools][loopback]") {
    testing::Network network;
    serf::Serf client = serf::create_in(network, config_of("client", "node")).value();
    std::vector<serf::Serf> others;
    for (int i = 0; i < 19; ++i) {
        others.push_back(
            serf::create_in(network, config_of("n" + std::to_string(i), i == 18 ? "consul" : "node"))
                .value());
        REQUIRE(others.back().join({"client"}));
    }
    network.run_for(1s);
    const test::Captured output(STDOUT_FILENO);
    EventPrinter events({});
    ConsulListingCheck watch(client, events);
    CHECK(watch.look() == 120s);
    events.finish(memberlist::test::patience);
}

}  // namespace memberlist::agent
