// What a node has accepted arrives, or its sender is told.
#include <numeric>
#include <set>
#include <stdexcept>

#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::delivery_test {

using namespace std::chrono_literals;

// The node `a` sends to `b`, which is called n1.
struct Pair {
    Pair() {
        b.on_message("m", [this](const TopicMessage& message) {
            received.push_back(std::stoi(std::string(as_text(message.payload))));
        });
        b.on_request("keep", [this](const TopicRequest& request) { kept.push_back(request); });
        b.on_request("echo", [this](const TopicRequest& request) {
            echoed += request.reply(request.payload) ? 1 : 0;
        });
        network.run_for(3s);
    }
    OpId ask(std::string_view topic, Duration timeout = 1min, std::size_t bytes = 8) {
        return a.start_request("n1", topic, Bytes(bytes), timeout, SendMode::automatic,
                               [this](std::error_code error, const Bytes&) { ++ended[error]; });
    }
    static std::vector<int> numbers(std::size_t count) {
        std::vector<int> all(count);
        std::iota(all.begin(), all.end(), 0);
        return all;
    }

    std::vector<int> received;
    std::vector<TopicRequest> kept;
    std::map<std::error_code, int> ended;
    int echoed = 0;
    testing::Network network;
    std::vector<Memberlist> nodes = test::cluster(network, 2);
    Memberlist& a = nodes[0];
    Memberlist& b = nodes[1];
};

TEST_CASE_METHOD(Pair, "messages share one connection, in order, until it is idle") {
    const auto dials_for = [&](std::size_t count) {
        const auto before = a.stats().streams_dialed;
        for (const int i : numbers(count)) REQUIRE(a.post("n1", "m", std::to_string(i), SendMode::stream));
        network.run_for(100ms);
        CHECK(std::exchange(received, {}) == numbers(count));
        return a.stats().streams_dialed - before;
    };
    CHECK(dials_for(3'000) == 1);
    network.run_for(20s);
    CHECK(dials_for(5) == 0);
    network.run_for(40s);
    CHECK(dials_for(5) == 1);
    CHECK(b.stats().drops.empty());
}

TEST_CASE_METHOD(Pair, "a burst of small messages moves to the connection, and its queue is bounded") {
    std::size_t accepted = 0;
    const auto packets = a.stats().datagrams_sent;
    a.defer([&](std::error_code) {
        while (accepted < 30'000 && a.post("n1", "m", std::to_string(accepted) + std::string(1'000, ' ')))
            ++accepted;
    });
    network.run_for(2s);
    CHECK((accepted > 10'000 && accepted < 20'000));
    CHECK(received == numbers(accepted));
    CHECK(a.stats().datagrams_sent - packets < 100);
}

TEST_CASE_METHOD(Pair, "what is canceled or has expired is not sent") {
    network.set_quality({.delay = 50ms});
    a.cancel(ask("echo", 1min, 2'000));
    ask("echo", 10ms, 2'000);
    REQUIRE(a.post("n1", "m", "1", SendMode::stream, 10ms));
    REQUIRE(a.send("n1", "m", "2", SendMode::stream));
    CHECK(received == std::vector{2});
    CHECK(echoed == 0);
    CHECK(a.stats().requests_failed == 2);
}

TEST_CASE_METHOD(Pair, "requests survive the loss of packets, and each is handled once", "[long]") {
    network.set_quality({.loss = GENERATE(0.2, 1.0), .duplication = 0.2});
    const Duration pause = GENERATE(Duration(5ms), Duration(7s));
    for (int i = 0; i < 1'000; ++i) {
        ask("echo", 5s);
        network.run_for(pause);
    }
    network.run_for(5s);
    CHECK(ended[Errc::ok] == 1'000);
    CHECK(echoed == 1'000);
    CHECK(a.stats().requests == 1'000);
    CHECK(a.stats().requests_repeated > 0);
}

TEST_CASE("a member that keeps no connections gets a stream per message, and no repeats") {
    testing::Network network;
    Config config = test::named("old");
    config.topics = false;
    int received = 0;
    config.on_event = [&](const Event& event) {
        received += std::holds_alternative<UserMessage>(event) ? 1 : 0;
    };
    const Memberlist old = network.create(config).value();
    Memberlist node = test::create(network, "new");
    REQUIRE(node.join("old"));
    for (int i = 0; i < 200; ++i)
        REQUIRE(node.post("old", "m", "x", i < 100 ? SendMode::stream : SendMode::automatic));
    CHECK(node.request("old", "r", "x", 3min).error().code == Errc::timed_out);
    REQUIRE(node.send("old", "m", "x", SendMode::stream));
    network.run_for(1s);
    CHECK(received == 202);
    CHECK(old.stats().drops.empty());
}

TEST_CASE_METHOD(Pair, "a request that will get no reply ends at once, with the reason") {
    const auto error_after = [&](RequestHandler handler) {
        b.on_request("r", std::move(handler));
        const Error error = a.request("n1", "r", "", 150ms).error();
        return std::string(errc_name(static_cast<Errc>(error.code.value()))) + ": " + error.detail;
    };
    CHECK(error_after([](const TopicRequest& request) { CHECK(request.fail("sold out")); }) ==
          "remote_error: sold out");
    CHECK(error_after([](const TopicRequest&) {}).starts_with("no_response"));
    CHECK(error_after([](const TopicRequest&) { throw std::runtime_error("secret"); }) ==
          "remote_error: the handler threw an exception");
    CHECK(error_after([&](const TopicRequest& request) {
              CHECK_FALSE(kept.emplace_back(request).reply(Bytes(21 << 20)));
          }) == "remote_error: the reply is too large");
}

TEST_CASE_METHOD(Pair, "a completion that retries after every error comes to an end at shutdown") {
    int calls = 0;
    const std::function<void()> retry = [&] {
        ++calls;
        a.start_request("n1", "keep", "", 1min, SendMode::automatic,
                        [&](std::error_code, const Bytes&) { retry(); });
    };
    retry();
    a.shutdown();
    CHECK(calls > 100'000);
}

TEST_CASE_METHOD(Pair, "broadcasts are lost neither to their number nor to the updates of a key") {
    for (const int i : numbers(3'000)) {
        REQUIRE(a.broadcast("m", std::to_string(i)));
        for (int update = 0; update < 30; ++update) REQUIRE(a.broadcast("other", "x", "key"));
    }
    network.run_for(2min);
    std::ranges::sort(received);
    CHECK(received == numbers(3'000));
}

TEST_CASE_METHOD(Pair, "a leave waits for messages and broadcasts") {
    REQUIRE(a.post("n1", "m", "0", SendMode::stream));
    REQUIRE(a.broadcast("m", "1"));
    REQUIRE(a.leave(10s));
    a.shutdown();
    CHECK(received == numbers(2));
    CHECK(a.stats().posts_failed == 0);
}

TEST_CASE_METHOD(Pair, "a leave refuses new requests, and gives open ones half of its time") {
    ask("keep");
    ask("keep");
    network.run_for(1s);
    b.start_leave(10s, [](std::error_code error) { CHECK_FALSE(error); });
    CHECK(a.request("n1", "echo", "", 1s).error().code == Errc::unknown_node);
    network.run_for(4s);
    CHECK(a.member_count() == 2);
    REQUIRE(kept.front().reply("late"));
    network.run_for(3s);
    CHECK(a.member_count() == 1);
    CHECK((ended[Errc::ok] == 1 && ended[Errc::no_response] == 1));
    CHECK(b.stats().posts_failed == 1);
}

TEST_CASE_METHOD(Pair, "a handler reads the time that its caller has left") {
    const SendMode mode = GENERATE(SendMode::automatic, SendMode::stream);
    REQUIRE(a.request("n1", "echo", "", 1s));
    network.run_for(1min);
    // Across the size that fits a packet only without its preface.
    for (std::size_t bytes = 1'300; bytes < 1'400; bytes += 10) {
        a.start_request("n1", "keep", Bytes(bytes), 10s, mode, [](std::error_code, const Bytes&) {});
        network.run_for(100ms);
        CHECK(std::chrono::abs(kept.back().time_left().value() - 9'900ms) < 20ms);
        network.run_for(10s);
        CHECK(kept.back().time_left() == 0s);
    }
    CHECK(b.stats().requests_expired == 10);
    CHECK(a.stats().requests_open == 0);
}

TEST_CASE_METHOD(Pair, "a leave does not wait for a caller that is gone") {
    ask("keep", 1h);
    network.run_for(1s);
    a.shutdown();
    network.run_for(1min);
    const TimePoint start = network.now();
    REQUIRE(b.leave(20s));
    CHECK(network.now() - start < 1s);
}

TEST_CASE_METHOD(Pair, "a leave waits for our own requests, and begins no more") {
    ask("keep");
    a.start_leave(10s, [&](std::error_code) { a.shutdown(); });
    ask("keep");
    network.run_for(3s);
    REQUIRE(kept.size() == 1);
    REQUIRE(kept.front().reply("late"));
    network.run_for(3s);
    CHECK((ended[Errc::ok] == 1 && ended[Errc::shutting_down] == 1));
}

TEST_CASE_METHOD(Pair, "a small request does not wait behind large messages") {
    ask("keep");  // its repeat moves requests to the connection
    network.run_for(1s);
    for (int i = 0; i < 5; ++i) REQUIRE(a.post("n1", "m", '0' + std::string(1 << 20, ' ')));
    REQUIRE(a.request("n1", "echo", "", 1s));
    CHECK(received.size() < 3);
}

TEST_CASE_METHOD(Pair, "a reply that is lost just before a leave arrives nevertheless") {
    network.set_quality("n1", "n0", {.loss = 1});
    ask("echo");
    network.run_for(10ms);
    network.heal();
    REQUIRE(b.leave());
    b.shutdown();
    CHECK(ended[Errc::ok] == 1);
}

TEST_CASE_METHOD(Pair, "small messages that are posted just before a shutdown go out") {
    for (const int i : numbers(150)) REQUIRE(a.post("n1", "m", std::to_string(i)));
    a.shutdown();
    network.run_for(1s);
    CHECK(received == numbers(150));
}

TEST_CASE_METHOD(Pair, "a message that its sender's leave has overtaken is accepted") {
    network.set_quality({.delay = 2s});
    REQUIRE(a.post("n1", "m", "0"));
    network.set_quality({});
    REQUIRE(a.leave());
    CHECK((b.member_count() == 1 && received.empty()));
    network.run_for(3s);
    CHECK(received == numbers(1));
}

TEST_CASE_METHOD(Pair, "a reply that its sender's leave has overtaken is accepted") {
    ask("keep", 1min, 10'000);  // on a connection, so that it is not repeated
    network.run_for(3s);
    network.set_quality("n1", "n0", {.delay = 300ms});
    REQUIRE(kept.at(0).reply(Bytes(10'000)));
    network.run_for(2ms);
    network.heal();
    b.start_leave(20ms, [](std::error_code) {});
    REQUIRE(network.run_until([&] { return a.member_count() == 1; }, 250ms));
    CHECK(ended.empty());
    network.run_for(1s);
    CHECK(ended[Errc::ok] == 1);
}

TEST_CASE_METHOD(Pair, "a quick restart is reported, and ends open calls") {
    std::vector<std::string> restarted;
    a.on_restart([&](const Node& member) { restarted.push_back(member.name); });
    const bool is_open = GENERATE(true, false);
    ask(is_open ? "keep" : "echo");
    network.run_for(3s);
    Config config = test::named("n1");
    config.advertise = b.bound_address();
    // An open call must reveal the restart even if the incarnation does not.
    if (is_open) config.first_incarnation = b.local_node().incarnation;
    const auto events = a.stats().events;
    b.shutdown();
    b = network.create(config).value();
    REQUIRE(b.join("n0"));
    network.run_for(2s);
    CHECK(restarted == std::vector<std::string>{"n1"});
    CHECK(ended[is_open ? Errc::no_response : Errc::ok] == 1);
    CHECK(a.find_node("n1").value().incarnation == b.local_node().incarnation);
    CHECK(a.stats().events == events);
}

TEST_CASE("each of a key's owners is its owner without those before it") {
    testing::Network network;
    const Members members = test::cluster(network, 6).front().snapshot();
    const std::string key = std::to_string(GENERATE(range(0, 5)));
    std::set<std::string> before;
    for (const Node& owner : members.owners(key, 4)) {
        CHECK(
            members.owner(key, [&](const Node& node) { return !before.contains(node.name); }).value().name ==
            owner.name);
        before.insert(owner.name);
    }
    CHECK(before.size() == 4);
    CHECK(members.owners(key, 0).empty());
    CHECK(members.owners(key, 100).size() == 6);
}

}  // namespace memberlist::delivery_test
