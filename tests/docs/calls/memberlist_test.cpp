// Uses each call of the table "From Go's calls to ours" in docs/guide/porting.md, as a ported
// program would: through the public headers only.
#include <memberlist/broadcast_queue.hpp>
#include <memberlist/memberlist.hpp>
#include <memberlist/testing.hpp>

#include <memory>
#include <set>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "support/catch.hpp"

namespace ported_memberlist {
namespace {

using namespace memberlist;
using namespace std::chrono_literals;

Config config_of(const std::string& name) {
    Config config = Config::production(Config::lan());
    config.name = name;
    config.log = nullptr;
    return config;
}

// Notes each event that has a counterpart in Go, as a line such as "join bob".
void note_events(Config& config, std::set<std::string>& lines) {
    config.on_event = [&lines](const Event& event) {
        if (const auto* joined = std::get_if<NodeJoined>(&event)) lines.insert("join " + joined->node.name);
        if (const auto* left = std::get_if<NodeLeft>(&event)) lines.insert("leave " + left->node.name);
        if (const auto* updated = std::get_if<NodeUpdated>(&event))
            lines.insert("update " + std::string(as_text(updated->node.meta)));
        if (const auto* conflict = std::get_if<NameConflict>(&event))
            lines.insert("conflict " + conflict->claimant.name);
        if (const auto* message = std::get_if<UserMessage>(&event))
            lines.insert("message " + std::string(as_text(message->payload)));
    };
}

// Alice notes her events, and Bob has joined her.
struct Pair {
    Pair() { bob.join({"alice"}).value(); }

    Memberlist start_alice() {
        Config config = config_of("alice");
        note_events(config, lines);
        return network.create(config).value();
    }
    bool alice_notes(const std::string& line) {
        return network.run_until([&] { return lines.contains(line); }, 1min);
    }

    std::set<std::string> lines;
    testing::Network network;
    Memberlist alice = start_alice();
    Memberlist bob = network.create(config_of("bob")).value();
};

struct Application final : Delegate {
    Bytes node_meta(std::size_t /*limit*/) override { return to_bytes(meta); }
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        return queue.take(overhead, limit, /*members=*/3);
    }
    Bytes local_state(bool /*join*/) override { return to_bytes(state); }
    void merge_remote_state(BytesView remote, bool /*join*/) override { merged = as_text(remote); }

    std::string meta = "first";
    std::string state;
    std::string merged;
    BroadcastQueue queue;
};

struct Doorman final : AdmissionPolicy {
    std::error_code on_alive(const Node& peer) override {
        announced.insert(peer.name);
        return {};
    }
    std::error_code on_merge(std::span<const Node> peers) override {
        for (const Node& peer : peers) {
            if (peer.name == "mallory") return std::make_error_code(std::errc::permission_denied);
        }
        return {};
    }

    std::set<std::string> announced;
};

struct Pings final : PingDelegate {
    Bytes ack_payload() override { return to_bytes("pong"); }
    void on_ping_complete(const Node& /*peer*/, Duration /*round_trip*/, BytesView payload) override {
        received = as_text(payload);
    }

    std::string received;
};

}  // namespace

TEST_CASE("a node starts from each of Go's default configurations", "[loopback]") {
    for (const Config& preset : {Config::lan(), Config::wan(), Config::local()}) {
        Config config = Config::production(preset);
        config.bind_host = "127.0.0.1";
        config.bind_port = 0;
        config.secret_key = to_bytes("sixteen letters!");
        config.label = "shop";
        Memberlist node = Memberlist::create(config).value();
        CHECK(node.member_count() == 1);
        node.shutdown();
    }
}

TEST_CASE_METHOD(Pair, "a node joins its seeds, lists the members, and leaves") {
    Config config = config_of("carol");
    config.seeds = {"alice"};
    Memberlist carol = network.create(config).value();
    REQUIRE(carol.wait_until_ready(1min));
    CHECK(alice_notes("join carol"));

    const Node first = carol.members().at(0);
    CHECK(first.name == "alice");
    CHECK(first.address.ip == alice.local_node().address.ip);
    CHECK(first.address.port == 7946);
    CHECK(first.meta.empty());
    CHECK(first.state == NodeState::alive);
    CHECK(carol.stats().health_score == 0);
    CHECK(carol.local_node().versions.protocol == 2);

    REQUIRE(carol.leave(10s));
    CHECK(alice_notes("leave carol"));
}

TEST_CASE_METHOD(Pair, "the list of members shows a suspicion") {
    bob.shutdown();
    CHECK(network.run_until([&] { return alice.members().back().state == NodeState::suspect; }, 1min));
}

TEST_CASE_METHOD(Pair, "new metadata and a second node of the same name are events") {
    REQUIRE(bob.set_metadata(to_bytes("db"), 10s));
    CHECK(alice_notes("update db"));

    Config config = config_of("bob");
    config.seeds = {"alice"};
    const Memberlist second_bob = network.create(config).value();
    CHECK(alice_notes("conflict bob"));
}

TEST_CASE_METHOD(Pair, "messages and pings reach a member, or a node that the caller fills in") {
    const Node member = bob.members().at(0);
    REQUIRE(bob.send_best_effort(member, as_bytes("packet")));
    CHECK(alice_notes("message packet"));
    REQUIRE(bob.send_reliable(member, as_bytes("stream")));
    CHECK(alice_notes("message stream"));

    REQUIRE(bob.send_best_effort(Node{.address = member.address}, as_bytes("by address")));
    CHECK(alice_notes("message by address"));
    CHECK(bob.ping(Node{.name = "alice", .address = member.address}));
}

TEST_CASE_METHOD(Pair, "a stream has the events that follow its opening") {
    network.run_for(1s);
    EventStream stream = alice.events();
    REQUIRE(bob.leave(10s));
    REQUIRE(alice_notes("leave bob"));
    CHECK(std::holds_alternative<NodeLeft>(stream.next().value().event));
}

TEST_CASE_METHOD(Pair, "a delegate supplies metadata, broadcasts and state") {
    const auto start = [&](const std::string& name, const std::shared_ptr<Application>& application) {
        application->state = "state of " + name;
        Config config = config_of(name);
        config.delegate = application;
        return network.create(config).value();
    };
    const auto carols = std::make_shared<Application>();
    const auto daves = std::make_shared<Application>();
    Memberlist carol = start("carol", carols);
    Memberlist dave = start("dave", daves);
    REQUIRE(carol.join({"alice"}));
    REQUIRE(alice_notes("join carol"));

    carols->meta = "second";
    REQUIRE(carol.update_metadata(10s));
    CHECK(alice_notes("update second"));

    REQUIRE(carols->queue.queue_unique(as_bytes("news")));
    CHECK(alice_notes("message news"));

    REQUIRE(dave.join({"carol"}));
    CHECK(network.run_until([&] { return !daves->merged.empty(); }, 1min));
    CHECK(daves->merged == "state of carol");
}

TEST_CASE("a policy sees who is announced, and can refuse a join") {
    testing::Network network;
    const auto doorman = std::make_shared<Doorman>();
    Config config = config_of("alice");
    config.admission = doorman;
    const Memberlist alice = network.create(config).value();

    CHECK(network.create(config_of("bob")).value().join({"alice"}));
    CHECK(doorman->announced.contains("bob"));
    CHECK_FALSE(network.create(config_of("mallory")).value().join({"alice"}));
}

TEST_CASE("a ping delegate gets the payload of the other node's ack") {
    testing::Network network;
    const auto pings = std::make_shared<Pings>();
    Config config = config_of("alice");
    config.ping_delegate = pings;
    config.seeds = {"alice"};
    const Memberlist alice = network.create(config).value();
    config.name = "bob";
    const Memberlist bob = network.create(config).value();

    CHECK(network.run_until([&] { return pings->received == "pong"; }, 1min));
}

TEST_CASE("a queued message replaces the one of the same name, which is then finished") {
    BroadcastQueue queue;
    std::vector<BroadcastEnd> ends;
    const BroadcastFinished on_finished = [&](BroadcastEnd end) { ends.push_back(end); };
    REQUIRE(queue.queue("key", as_bytes("old"), on_finished));
    REQUIRE(queue.queue("key", as_bytes("new"), on_finished));
    CHECK(ends == std::vector{BroadcastEnd::invalidated});
    CHECK(queue.size() == 1);
    CHECK(queue.take(/*overhead=*/2, /*limit=*/100, /*members=*/3) == std::vector<Bytes>{to_bytes("new")});
}

TEST_CASE("the keys of a running node can be rotated") {
    const Bytes first(16, 1);
    const Bytes second(16, 2);
    const Bytes third(16, 3);
    testing::Network network;
    Config config = config_of("alice");
    config.keyring = Keyring::create(first, std::vector<Bytes>{second}).value();
    const Memberlist alice = network.create(config).value();

    REQUIRE(alice.keyring()->add(third));
    REQUIRE(alice.keyring()->use(third));
    REQUIRE(alice.keyring()->remove(first));
    CHECK(alice.keyring()->keys() == std::vector<Bytes>{third, second});
}

}  // namespace ported_memberlist
