// Requests and replies, and messages that are posted.
#include "../../../examples/sharded_cache/cache.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::requests_test {
namespace {

using namespace std::chrono_literals;
using test::cluster;
using testing::Network;

void echo(const TopicRequest& request) { CHECK(request.reply(request.payload)); }

// Keeps the requests, and never answers.
RequestHandler silent() {
    return [kept = std::vector<TopicRequest>()](const TopicRequest& request) mutable {
        kept.push_back(request);
    };
}

template <class T>
std::error_code code_of(const Result<T>& result) {
    return result ? std::error_code() : result.error().code;
}

// The end of a start_request().
struct Outcome {
    Completion<Bytes> completion() {
        return [this](std::error_code error, Bytes bytes) {
            ++calls;
            code = error;
            reply = std::move(bytes);
        };
    }
    int calls = 0;
    std::error_code code;
    Bytes reply;
};

TEST_CASE("a request and its reply may have any size") {
    Network network;
    auto nodes = cluster(network, 2);
    const auto asked = GENERATE(as<std::size_t>{}, 0, 100, 2'000, 300'000);
    const auto answered = GENERATE(as<std::size_t>{}, 0, 100, 2'000, 300'000);
    nodes[1].on_request("size", [&](const TopicRequest& request) {
        CHECK(request.sender.name == "n0");
        CHECK(request.topic == "size");
        CHECK(request.payload == Bytes(asked, 1));
        CHECK(request.reply(Bytes(answered, 2)));
    });
    CHECK(nodes[0].request("n1", "size", Bytes(asked, 1), 1s).value() == Bytes(answered, 2));
}

TEST_CASE("replies that come later and in another order reach their own requests, once") {
    Network network;
    auto nodes = cluster(network, 2);
    network.set_quality({.duplication = 1});
    std::map<std::string, TopicRequest> kept;
    nodes[1].on_request("", [&](const TopicRequest& request) { kept[request.topic] = request; });
    Outcome first;
    Outcome second;
    nodes[0].start_request("n1", "first", {}, 1min, SendMode::automatic, first.completion());
    nodes[0].start_request("n1", "second", {}, 1min, SendMode::automatic, second.completion());
    network.run_for(10s);
    REQUIRE(kept.at("second").reply("2"));
    network.run_for(1s);
    CHECK(first.calls == 0);
    CHECK(code_of(kept.at("first").reply(Bytes(21 << 20))) == Errc::message_too_large);
    REQUIRE(kept.at("first").reply("1"));
    CHECK(code_of(TopicRequest(kept.at("first")).reply("again")) == Errc::invalid_argument);
    network.run_for(2min);
    CHECK((first.calls == 1 && !first.code && as_text(first.reply) == "1"));
    CHECK((second.calls == 1 && !second.code && as_text(second.reply) == "2"));
    nodes[1].shutdown();
    CHECK(code_of(kept.at("second").reply(Bytes(2'000))));
}

TEST_CASE("each way in which a request fails has its own error, and comes as early as it can") {
    Network network;
    auto nodes = cluster(network, 3);
    nodes[1].on_request("silent", silent());
    nodes[1].on_message("message", [](const TopicMessage&) { FAIL("a request is no message"); });
    const auto takes = [&](const char* member, const char* topic, Duration timeout, Errc expected) {
        const TimePoint start = network.now();
        CHECK(code_of(nodes[0].request(member, topic, "?", timeout)) == expected);
        return network.now() - start;
    };
    CHECK(takes("nobody", "silent", 1h, Errc::unknown_node) == 0s);
    CHECK(takes("n1", "", 1h, Errc::invalid_argument) == 0s);
    CHECK(takes("n1", "silent", no_timeout, Errc::invalid_argument) == 0s);
    CHECK(takes("n1", "silent", -1s, Errc::invalid_argument) == 0s);
    CHECK(takes("n1", "message", 1h, Errc::unhandled_topic) < 100ms);
    CHECK(takes("n1", "silent", 3s, Errc::timed_out) == 3s);
    nodes[1].shutdown();
    CHECK(takes("n1", "silent", Duration::max(), Errc::no_response) < 1min);
}

TEST_CASE("open requests are bounded, and end when canceled or shut down") {
    Network network;
    Config config = test::named("a");
    config.limits.open_calls = 2;
    config.on_request["silent"] = silent();
    config.on_request["echo"] = echo;
    Memberlist node = network.create(config).value();
    network.run_for(1s);
    std::array<Outcome, 2> open;
    const OpId first = node.start_request("a", "silent", {}, 1h, SendMode::automatic, open[0].completion());
    node.start_request("a", "silent", {}, 1h, SendMode::automatic, open[1].completion());
    CHECK(code_of(node.request("a", "echo", "x", 1s)) == Errc::limit_exceeded);
    node.cancel(first);
    CHECK(as_text(node.request("a", "echo", "x", 1s).value()) == "x");
    CHECK(open[0].code == Errc::operation_canceled);
    node.shutdown();
    network.run_for(1s);
    CHECK(open[1].code == Errc::shutting_down);
    CHECK(code_of(node.request("a", "echo", "x", 1s)) == Errc::shutting_down);
}

TEST_CASE("the guide's cache asks the next owner while one leaves, and may end with a call open") {
    Network network;
    const auto create = [&](Config config) { return network.create(std::move(config)); };
    auto first = std::make_unique<Cache>(test::named("a"), create);
    Cache second(test::named("b"), create);
    REQUIRE(second.node().join("a"));
    std::string key = "k";
    while (first->node().snapshot().owner(key).value().name != "b") key += 'k';
    SECTION("the owner leaves") {
        second.node().start_leave(5s, [](std::error_code) {});
        REQUIRE(first->put(key, "v"));
        CHECK(as_text(first->get(key).value()) == "v");
    }
    SECTION("the cache ends") {
        second.node().on_request("get", [&](const TopicRequest&) { first.reset(); });
        CHECK(code_of(first->get(key)) == Errc::shutting_down);
    }
}

TEST_CASE("a request on a stream gets its reply on one") {
    Network network;
    auto nodes = cluster(network, 2);
    nodes[1].on_request("echo", echo);
    network.set_quality({.loss = 1});
    CHECK(as_text(nodes[0].request("n1", "echo", "x", 300ms, SendMode::stream).value()) == "x");
    CHECK(nodes[0].stats().requests_repeated == 0);
}

TEST_CASE("a handler posts messages of any size, more than a peer accepts at once") {
    constexpr int count = 300;
    Network network;
    auto nodes = cluster(network, 2);
    int received = 0;
    nodes[0].on_message("large",
                        [&](const TopicMessage& message) { received += message.payload.size() == 2'000; });
    nodes[1].on_message("start", [&](Memberlist& node, const TopicMessage&) {
        CHECK(code_of(node.send("n0", "large", Bytes(2'000))) == Errc::would_deadlock);
        CHECK(code_of(node.request("n0", "large", "", 1s)) == Errc::would_deadlock);
        for (int i = 0; i < count; ++i) CHECK(node.post("n0", "large", Bytes(2'000)));
    });
    REQUIRE(nodes[0].post("n1", "start", "now"));
    network.run_for(2s);
    CHECK(received == count);
    CHECK(nodes[1].stats().posts_failed == 0);
}

TEST_CASE("messages that are posted to many members need more streams than a node may dial") {
    Network network;
    auto nodes = cluster(network, 21);
    int received = 0;
    for (Memberlist& node : nodes) node.on_message("large", [&](const TopicMessage&) { ++received; });
    for (int i = 0; i < 400; ++i)
        REQUIRE(nodes[0].post("n" + std::to_string(1 + i / 20), "large", Bytes(2'000)));
    network.run_for(2s);
    CHECK(received == 400);
}

TEST_CASE("what waits for a member that takes no streams fails with the first of them") {
    Network network;
    Config config = test::named("a");
    config.probe_interval = 1h;  // so that it stays a member
    Memberlist node = network.create(config).value();
    Memberlist other = test::create(network, "b");
    REQUIRE(other.join("a"));
    network.partition({"b"});
    for (int i = 0; i < 1'000; ++i) REQUIRE(node.post("b", "t", "x", SendMode::stream));
    network.run_for(config.tcp_timeout + 1s);
    CHECK(node.stats().posts_failed == 1'000);
}

TEST_CASE("posted messages are bounded, and counted if they do not arrive") {
    Network network;
    Config config = test::named("a");
    config.limits.open_calls = 40;
    config.limits.held_bytes = 1 << 20;
    Memberlist node = network.create(config).value();
    Memberlist other = test::create(network, "b");
    REQUIRE(other.join("a"));
    network.partition({"b"});
    CHECK(code_of(node.post("b", "t", Bytes(2 << 20))) == Errc::limit_exceeded);
    CHECK(code_of(node.post("b", "t", Bytes(21 << 20))) == Errc::message_too_large);
    const Duration timeout = GENERATE(Duration(1s), no_timeout);
    for (int i = 0; i < 40; ++i) REQUIRE(node.post("b", "t", "x", SendMode::stream, timeout));
    CHECK(code_of(node.post("b", "t", "x", SendMode::stream)) == Errc::limit_exceeded);
    network.run_for(timeout == no_timeout ? 25s : 2s);
    CHECK(node.stats().posts_failed == 40);
    CHECK(node.post("a", "t", "x", SendMode::stream));
}

}  // namespace
}  // namespace memberlist::requests_test
