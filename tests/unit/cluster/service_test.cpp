// What spares a service its plumbing: owners of keys, metadata beside a delegate, the configuration
// for production, and events as text.
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::service_test {
namespace {

using namespace std::chrono_literals;
using test::named;
using testing::Network;

// The owners are those that the Python of docs/internals/topics.md computes.
TEST_CASE("the owner of a key is the one that the guide specifies") {
    Network network;
    std::vector<Memberlist> nodes;
    for (const char* name : {"anna", "bert", "cleo"}) {
        nodes.push_back(test::create(network, name));
        if (nodes.size() > 1) REQUIRE(nodes.back().join("anna"));
    }
    const Members members = nodes.back().snapshot();
    const auto ranking = [&](std::string_view key) {
        std::string names;
        const auto is_new = [&](const Node& member) { return names.find(member.name) == std::string::npos; };
        while (const auto next = members.owner(key, is_new)) names += next->name + ' ';
        return names;
    };
    CHECK(ranking("sky") == "anna cleo bert ");
    CHECK(ranking("sea") == "anna bert cleo ");
    CHECK(ranking("") == "anna cleo bert ");
    CHECK(ranking("\xc3\xa9t\xc3\xa9") == "cleo bert anna ");
    CHECK(members.owner("grass").value_or(Node{}).name == "cleo");
    CHECK_FALSE(Members().owner("sky"));
}

// Members of every release, in C++ and in Go, must agree on these owners.
TEST_CASE("keys keep their owners, so that releases in one cluster agree") {
    Network network;
    std::vector<Memberlist> nodes;
    for (const char* name : {"a", "b", "c", "d", "e"}) {
        nodes.push_back(test::create(network, name));
        if (nodes.size() > 1) REQUIRE(nodes.back().join("a"));
    }
    const Members members = nodes.back().snapshot();
    std::string owners;
    for (int i = 0; i < 30; ++i) owners += members.owner("clé " + std::to_string(i)).value_or(Node{}).name;
    CHECK(owners == "ccedeeabdccaecccecccacbcceacdd");
    std::string ranking;
    for (const Node& owner : members.owners("clé 0", 9)) ranking += owner.name;
    CHECK(ranking == "cebad");
}

TEST_CASE("members own about the same share of keys, and only those of a member that goes move") {
    Network network;
    auto nodes = test::cluster(network, 5);
    const Members before = nodes[0].snapshot();
    REQUIRE(nodes[4].leave());
    REQUIRE(network.run_until([&] { return nodes[0].member_count() == 4; }, 10s));
    const Members after = nodes[0].snapshot();
    std::map<std::string, int> shares;
    int moved = 0;
    for (int i = 0; i < 10'000; ++i) {
        const std::string owner = before.owner(std::to_string(i)).value_or(Node{}).name;
        ++shares[owner];
        moved += after.owner(std::to_string(i)).value_or(Node{}).name != owner;
    }
    for (const auto& [name, share] : shares) CHECK(std::abs(share - 2'000) < 150);
    CHECK(moved == shares["n4"]);
}

struct Supplier final : Delegate {
    Bytes node_meta(std::size_t /*limit*/) override { return meta; }
    Bytes meta;
};

TEST_CASE("the configuration's metadata apply unless the delegate supplies some") {
    Network network;
    Config config = named("a");
    config.metadata = to_bytes("standby");
    const auto delegate = std::make_shared<Supplier>();
    config.delegate = delegate;
    std::string log;
    config.log = [&](const LogRecord& record) { log += log_line(record); };
    Memberlist node = network.create(config).value();
    network.run_for(1s);
    CHECK(as_text(node.local_node().meta) == "standby");
    REQUIRE(node.set_metadata(to_bytes("primary")));
    CHECK(as_text(node.local_node().meta) == "primary");
    CHECK(log.empty());

    delegate->meta = to_bytes("delegated");
    REQUIRE(node.update_metadata());
    CHECK_THAT(log, Catch::Contains("the delegate supplies its own"));
    CHECK(node.set_metadata(to_bytes("mine")).error().code == Errc::invalid_argument);
    CHECK(as_text(node.local_node().meta) == "delegated");
}

TEST_CASE("the configuration for production has a name, and leaves the incarnation to the clock") {
    const Config config = Config::production();
    CHECK(config.validate());
    CHECK_FALSE(config.first_incarnation.has_value());
    Config base = Config::wan();
    base.name = "given";
    CHECK(Config::production(base).name == "given");
    CHECK(Config::production(base).probe_interval == base.probe_interval);
}

TEST_CASE("a secret key in base64 points to parse_key") {
    Network network;
    Config config = named("a");
    config.secret_key = to_bytes(std::string(43, 'A') + "=");
    CHECK(config.validate().error().message() ==
          "config: secret_key is text in base64, must be the bytes that parse_key() makes of it");

    std::string log;
    config.log = [&](const LogRecord& record) { log += log_line(record); };
    config.secret_key = to_bytes(std::string(32, 'A'));
    CHECK(network.create(config));
    CHECK(log.empty());
    config.name = "b";
    config.secret_key = to_bytes(std::string(22, 'A') + "==");  // also a valid key as it is
    CHECK(network.create(config));
    CHECK_THAT(log, Catch::Contains("parse_key()"));
}

TEST_CASE("an event as text is one printable line") {
    Node node;
    node.name = "web-1";
    node.address = SocketAddress::parse("10.0.0.5:7946").value();
    CHECK(to_string(NodeJoined{node}) == "web-1 (10.0.0.5:7946) joined");
    CHECK(to_string(EventRecord{1, NodeLeft{node, true}}) == "web-1 (10.0.0.5:7946) left");
    CHECK(to_string(NodeSuspected{node, "a\nb"}) == R"(web-1 (10.0.0.5:7946) is suspected by "a\x0ab")");
    CHECK(to_string(UserMessage{Bytes(100'000, 'x'), node.address}).size() < 400);
}

}  // namespace
}  // namespace memberlist::service_test
