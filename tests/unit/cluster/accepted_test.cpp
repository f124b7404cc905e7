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

TEST_CASE_METHOD(Trio, "in a callback, send() fails unless it is told to use a packet, and warns once") {
    std::vector<std::string> warnings;
    Config config = named("caller");
    config.log_level = LogLevel::warn;
    config.log = [&](const LogRecord& record) { warnings.push_back(render(record)); };
    Memberlist caller = network.create(config).value();
    REQUIRE(caller.join("n1"));
    CHECK(caller.send("n1", "other", "small").error().code == Errc::unhandled_topic);
    caller.defer([&](std::error_code) {
        for (int i = 0; i < 2; ++i)
            CHECK(caller.send("n1", "m", "small").error().code == Errc::would_deadlock);
        CHECK(caller.send("n1", "m", "small", SendMode::packet));
    });
    network.run_for(100ms);
    CHECK(handled == 1);
    REQUIRE(warnings.size() == 1);
    CHECK_THAT(warnings[0], Catch::Contains("use post() or start_send()"));
    caller.shutdown();
}

TEST_CASE_METHOD(Trio, "the post of a newcomer arrives although its leave follows at once") {
    const SendMode mode = GENERATE(SendMode::automatic, SendMode::packet, SendMode::stream);
    for (int posted = 1; posted <= 10; ++posted) {
        Memberlist job = create(network, "job" + std::to_string(posted));
        REQUIRE(job.join("n0"));
        REQUIRE(job.post("n1", "m", "result", mode));
        job.start_leave(10s, [&](std::error_code error) {
            CHECK_FALSE(error);
            job.shutdown();
        });
        network.run_for(10ms);
        CHECK(handled == posted);
        network.run_for(11s);
    }
}

TEST_CASE("a broadcast fails the leave of a node that has not joined yet, but not of one that is alone") {
    const bool has_seeds = GENERATE(true, false);
    testing::Network network;
    Config config = named("job");
    if (has_seeds) config.seeds = {"10.9.9.9"};
    Memberlist job = network.create(config).value();
    REQUIRE(job.broadcast("m", "news"));
    const Result<void> left = job.leave();
    CHECK((left ? "" : left.error().detail) ==
          (has_seeds ? "the node has left, but has given up 1 broadcast" : ""));
}

TEST_CASE("a leave that no member confirms succeeds, and warns once") {
    const bool is_cut_off = GENERATE(true, false);
    testing::Network network;
    const auto others = cluster(network, 2);
    std::vector<std::string> warnings;
    Config config = named("leaver");
    config.log_level = LogLevel::warn;
    config.log = [&](const LogRecord& record) { warnings.push_back(render(record)); };
    Memberlist leaver = network.create(config).value();
    REQUIRE(leaver.join("n0"));
    network.run_for(3s);
    if (is_cut_off) network.partition({"leaver"});
    CHECK(leaver.leave(2s));
    CHECK(leaver.leave(2s));
    const auto is_about_leave = [](const std::string& line) {
        return line.starts_with("no member has confirmed");
    };
    CHECK(std::ranges::count_if(warnings, is_about_leave) == (is_cut_off ? 1 : 0));
    leaver.shutdown();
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

TEST_CASE_METHOD(Trio, "posts to a member that has stopped answering fail a leave, whatever its timeout") {
    const Duration timeout = GENERATE(Duration(6s), Duration(1min), no_timeout);
    REQUIRE(a.send("n1", "m", "first"));
    network.partition({"n1"});
    post_many(3);
    const TimePoint began = network.now();
    CHECK(a.leave(timeout).error().detail == "the node has left, but has given up 3 posts");
    CHECK(a.stats().posts_failed == 3);
    CHECK(network.now() - began < 12s);
}

TEST_CASE("members that write to a table and post to each other can all leave at once") {
    testing::Network network(GENERATE(range(1U, 11U)));
    network.set_quality({.delay = 1ms, .jitter = GENERATE(0ms, 20ms)});
    std::vector<Memberlist> nodes = cluster(network, 5);
    for (int round = 0; round < 100; ++round) {
        network.run_for(10ms);
        for (Memberlist& node : nodes) {
            node.on_message("m", [](const TopicMessage&) {});
            REQUIRE(node.table("t").set("round", std::to_string(round)));
            for (const Node& to : node.members())
                REQUIRE(node.post(to.name, "m", Bytes(round % 10 == 9 ? 90'000 : 9)));
        }
    }
    int left = 0;
    for (Memberlist& node : nodes) {
        node.start_leave(10s, [&](std::error_code error) {
            left += error ? 0 : 1;
            node.shutdown();
        });
    }
    network.run_for(11s);
    CHECK(left == 5);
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
