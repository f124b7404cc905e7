// What send() and leave() have accepted is delivered, or the call fails.
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::accepted_test {
namespace {

using namespace std::chrono_literals;

// The node `a` sends to `b`, which is called n1. The third node keeps the cluster alive.
struct Trio {
    Trio() {
        for (Memberlist& node : nodes) node.on_message("m", [this](const TopicMessage&) { ++handled; });
        network.run_for(3s);
    }
    void post_many(int count) {
        for (int i = 0; i < count; ++i) REQUIRE(a.post("n1", "m", Bytes(100'000)));
    }

    int handled = 0;
    testing::Network network;
    std::vector<Memberlist> nodes = cluster(network, 3);
    Memberlist& a = nodes[0];
    Memberlist& b = nodes[1];
};

TEST_CASE_METHOD(Trio, "send() returns when the handler has run, even if packets get lost") {
    const std::string to = GENERATE("n1", "n0");
    network.set_quality({.loss = 0.5});
    for (int sent = 1; sent <= 20; ++sent) {
        REQUIRE(a.send(to, "m", "small"));
        CHECK(handled == sent);
    }
}

TEST_CASE_METHOD(Trio, "send() fails for a topic without a handler, but post() and packets do not") {
    const std::string to = GENERATE("n1", "n0");
    const Error error = a.send(to, "other", Bytes(GENERATE(5U, 500'000U))).error();
    CHECK(error.code == Errc::unhandled_topic);
    CHECK(error.detail.ends_with("has no handler for this message"));
    CHECK(a.send(to, "other", "small", SendMode::packet));
    CHECK(a.post(to, "other", "small", SendMode::stream));
    CHECK(a.send(to, "m", "small"));
    CHECK(a.stats().posts_failed == 0);
}

TEST_CASE_METHOD(Trio, "each message of a batch is judged when it reaches its handler") {
    const std::string to = GENERATE("n1", "n0");
    nodes[to == "n1" ? 1 : 0].on_message("swap", [](Memberlist& node, const TopicMessage&) {
        node.on_message("m", nullptr);
        node.on_message("new", [](const TopicMessage&) {});
    });
    std::vector<std::error_code> results;
    for (const char* topic : {"new", "m", "swap", "m", "new"})
        a.start_send(to, topic, {}, SendMode::automatic, 1s,
                     [&](std::error_code error) { results.push_back(error); });
    network.run_for(1s);
    CHECK(results == std::vector<std::error_code>{Errc::unhandled_topic, Errc::ok, Errc::ok,
                                                  Errc::unhandled_topic, Errc::ok});
}

TEST_CASE_METHOD(Trio, "a small send() to a member that is cut off or has crashed fails") {
    if (GENERATE(true, false)) REQUIRE(a.send("n1", "m", "first"));
    GENERATE(true, false) ? network.partition({"n1"}) : b.shutdown();
    CHECK_FALSE(a.send("n1", "m", "small"));
    CHECK_FALSE(a.send("n1", "m", "small"));
}

TEST_CASE_METHOD(Trio, "in a callback, a small send() stays a packet") {
    a.defer([&](std::error_code) { CHECK(a.send("n1", "m", "small")); });
    network.run_for(100ms);
    CHECK(handled == 1);
}

// The member "plain" keeps no connections, as in Go.
struct Burst : Trio {
    Burst() {
        Config config = named("plain");
        config.topics = false;
        config.on_event = [this](const Event& event) {
            const auto* message = std::get_if<UserMessage>(&event);
            if (message != nullptr && as_text(message->payload).ends_with("small")) ++received;
        };
        plain = network.create(config).value();
        REQUIRE(plain->join("n0"));
        REQUIRE(a.send("plain", "m", "first"));
        network.run_for(5s);
        network.on_packet([this](const testing::Packet& packet) {
            packets += packet.to == plain->local_node().address ? 1 : 0;
        });
    }
    void post(int count) {
        for (int i = 0; i < count; ++i) REQUIRE(a.post("plain", "m", "small"));
    }

    int received = 0;
    int packets = 0;
    std::optional<Memberlist> plain;
};

TEST_CASE_METHOD(Burst,
                 "a member without connections gets a small send() in a packet, and is dialed no more") {
    network.run_for(2min);
    const auto dialed = a.stats().streams_dialed;
    REQUIRE(a.send("plain", "m", "small"));
    network.run_for(10ms);
    CHECK(received == 1);
    CHECK(a.stats().streams_dialed == dialed);
}

TEST_CASE_METHOD(Burst, "a burst waits for a member without connections that does not read its socket") {
    network.pause("plain", 400ms);
    post(5'000);
    network.run_for(390ms);
    CHECK(packets < 75);
    CHECK(a.leave(10s));
    CHECK(received == 5'000);
}

TEST_CASE_METHOD(Burst, "a burst to a distant member does not wait a round trip for each window") {
    network.set_quality({.delay = 100ms});
    post(5'000);
    CHECK(network.run_until([&] { return received == 5'000; }, 1'500ms));
}

TEST_CASE_METHOD(Burst, "a shutdown sends the rest of a burst at once") {
    post(500);
    network.run_for(1ms);
    REQUIRE(received < 500);
    a.shutdown();
    network.run_for(100ms);
    CHECK(received == 500);
}

TEST_CASE_METHOD(Burst, "a lost ping does not stop a burst, and a member that fails ends it") {
    network.partition({"plain"});
    post(5'000);
    network.run_for(1'200ms);
    CHECK((packets > 150 && packets < 220));
    REQUIRE(network.run_until([&] { return !a.find_node("plain"); }, 1min));
    network.run_for(1ms);
    CHECK(a.stats().posts_failed > 1'000);
}

TEST_CASE_METHOD(Trio, "a leave gives its posts half of its time, and then says how many it has given up") {
    network.set_quality("n0", "n1", {.delay = 150ms});
    post_many(300);
    const TimePoint began = network.now();
    const Error error = a.leave(3s).error();
    CHECK(error.code == Errc::timed_out);
    CHECK(error.detail ==
          "the node has left, but has given up " + std::to_string(a.stats().posts_failed) + " posts");
    CHECK(a.stats().posts_failed >= static_cast<std::uint64_t>(300 - handled));
    CHECK(network.now() - began >= 1500ms);
    CHECK(nodes[2].member_count() == 2);
}

TEST_CASE_METHOD(Trio, "a leave without a timeout sends all its posts first, however long that takes") {
    Config config = named("worker");
    config.tcp_timeout = 1s;
    Memberlist worker = network.create(config).value();
    REQUIRE(worker.join("n1"));
    network.set_quality("worker", "n1", {.delay = 150ms});
    for (int i = 0; i < 300; ++i) REQUIRE(worker.post("n1", "m", Bytes(100'000)));
    const TimePoint began = network.now();
    std::optional<std::error_code> result;
    worker.start_leave(no_timeout, [&](std::error_code error) { result = error; });
    REQUIRE(network.run_until([&] { return !b.find_node("worker"); }, 1min));
    CHECK(network.now() - began >= config.tcp_timeout * 3 / 2);
    CHECK(handled == 300);
    REQUIRE(network.run_until([&] { return result.has_value(); }, 1min));
    CHECK_FALSE(*result);
}

TEST_CASE_METHOD(Trio, "a leave says how many broadcasts it has given up") {
    for (int i = 0; i < 200; ++i) REQUIRE(a.broadcast("m", Bytes(1'000)));
    const Error error = a.leave(3s).error();
    CHECK(error.detail == "the node has left, but has given up " +
                              std::to_string(a.stats().topic_broadcasts_dropped) + " broadcasts");
}

TEST_CASE_METHOD(Trio, "posts to a member that has stopped answering do not fail a leave") {
    const Duration timeout = GENERATE(Duration(6s), no_timeout);
    REQUIRE(a.send("n1", "m", "first"));
    network.partition({"n1"});
    post_many(3);
    const TimePoint began = network.now();
    CHECK(a.leave(timeout));
    CHECK(a.stats().posts_failed == 3);
    CHECK(network.now() - began < 12s);
}

TEST_CASE_METHOD(Trio, "posts that are accepted just before a leave's half is over are still delivered") {
    std::vector<TopicRequest> kept;
    a.on_request("keep", [&](const TopicRequest& request) { kept.push_back(request); });
    b.start_request("n0", "keep", "", 1h, SendMode::automatic, [](std::error_code, const Bytes&) {});
    network.run_for(1s);
    network.set_quality("n0", "n1", {.delay = 150ms});
    a.start_timer(9'990ms, [&](std::error_code) { post_many(60); });
    CHECK(a.leave(20s));
    CHECK(handled == 60);
}

TEST_CASE_METHOD(Trio, "the end of the last handle does not advance the time of a virtual network") {
    post_many(1);
    const TimePoint before = network.now();
    { const Memberlist last = std::move(a); }
    CHECK(network.now() == before);
}

TEST_CASE("a full stream of events warns once a minute") {
    std::vector<std::string> warnings;
    testing::Network network;
    Config config = named("reader");
    config.log_level = LogLevel::warn;
    config.log = [&](const LogRecord& record) { warnings.push_back(render(record)); };
    Memberlist reader = network.create(config).value();
    network.run_for(1s);
    const EventStream events = reader.events({.events = 2});
    const auto send = [&](int count) {
        for (int i = 0; i < count; ++i) REQUIRE(reader.send_best_effort(reader.local_node(), as_bytes("x")));
        network.run_for(1min);
        return warnings.size();
    };
    CHECK(send(2) == 0);
    CHECK(send(10) == 1);
    CHECK(send(10) == 2);
    CHECK(warnings.back().starts_with("an EventStream is full"));
}

}  // namespace
}  // namespace memberlist::test::accepted_test
