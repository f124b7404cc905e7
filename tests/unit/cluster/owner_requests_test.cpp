// request_owner(), and what an error says about a retry.
#include <set>

#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::owner_requests_test {
namespace {

using namespace std::chrono_literals;
using testing::Network;

// Three members that answer "who" with their names, and keep the requests on "slow".
struct Service {
    Service() {
        for (Memberlist& node : nodes) {
            const std::string name = node.local_node().name;
            node.on_request("who", [this, name](const TopicRequest& request) {
                handled.push_back(name + ":" + std::string(as_text(request.payload)));
                CHECK(request.reply(name));
            });
            node.on_request("slow", [this](const TopicRequest& request) { kept.push_back(request); });
        }
    }

    // A key whose first two owners are these.
    std::string key_of(const std::string& first, const std::string& second) {
        for (int number = 0; number < 1'000; ++number) {
            const auto owners = nodes[0].snapshot().owners(std::to_string(number), 2);
            if (owners[0].name == first && owners[1].name == second) return std::to_string(number);
        }
        FAIL("no such key");
        return {};
    }

    // The member refuses requests, but stays listed while it owes this answer.
    void begin_leave(std::size_t member, std::size_t caller = 0) {
        nodes[caller].start_request(nodes[member].local_node().name, "slow", {}, 1h, SendMode::automatic,
                                    [](std::error_code, const Bytes&) {});
        network.run_for(1s);
        nodes[member].start_leave(1h, [](std::error_code) {});
    }

    Network network;
    std::vector<std::string> handled;
    std::vector<TopicRequest> kept;
    std::vector<Memberlist> nodes = test::cluster(network, 3);
};

// The end of a start_request_owner().
struct Outcome {
    Completion<Bytes> completion() {
        return [this](std::error_code error, const Bytes& bytes) {
            ++calls;
            code = error;
            reply = as_text(bytes);
        };
    }
    int calls = 0;
    std::error_code code;
    std::string reply;
};

Config joining(const std::string& name, const std::string& seed) {
    Config config = test::named(name);
    config.seeds = {seed};
    config.on_request["who"] = [name](const TopicRequest& request) { CHECK(request.reply(name)); };
    return config;
}

TEST_CASE("a filter keeps request_owner() from a member without a handler") {
    Service service;
    Memberlist& caller = service.nodes[0];
    service.nodes[1].on_request("who", nullptr);
    const std::string key = service.key_of("n1", "n2");
    const auto serves = [](const Node& member) { return member.name != "n1"; };
    CHECK(as_text(caller.request_owner(key, "who", "", 1s, serves).value()) == "n2");
    CHECK(caller.stats().requests == 1);
    CHECK(caller.request_owner(key, "other", "", 1s, serves).error().code == Errc::unhandled_topic);
    const Error nobody = caller.request_owner(key, "who", "", 1s, [](const Node&) { return false; }).error();
    CHECK(nobody.code == Errc::unknown_node);
    CHECK(nobody.detail == "the filter accepts no member");

    service.begin_leave(2);
    Outcome inherited;
    caller.start_request_owner(key, "who", "", 1s, serves, inherited.completion());
    service.network.run_for(1s);
    CHECK(inherited.reply == "n0");
}

TEST_CASE("request_owner() skips an owner without a handler, and remembers that for a second") {
    Service service;
    Memberlist& caller = service.nodes[0];
    const std::string key = service.key_of("n1", "n2");
    const auto ask = [&](std::string_view topic) {
        return std::string(as_text(caller.request_owner(key, topic, "", 1s).value()));
    };
    const auto answer = [](const TopicRequest& request) { CHECK(request.reply("n1")); };
    service.nodes[1].on_request("who", nullptr);
    service.nodes[1].on_request("other", answer);
    CHECK(ask("who") == "n2");
    CHECK(caller.stats().requests == 2);

    service.nodes[1].on_request("who", answer);
    service.network.run_for(900ms);
    CHECK(ask("who") == "n2");
    CHECK(caller.stats().requests == 3);
    CHECK(ask("other") == "n1");
    service.network.run_for(100ms);
    CHECK(ask("who") == "n1");
}

TEST_CASE("a remembered refusal alone does not fail request_owner()") {
    Service service;
    const Error nobody = service.nodes[0].request_owner("key", "new", "", 1s).error();
    CHECK(nobody.code == Errc::unhandled_topic);
    CHECK(nobody.detail == "no member has a handler for this request");
    service.nodes[2].on_request("new", [](const TopicRequest& request) { CHECK(request.reply("")); });
    CHECK(service.nodes[0].request_owner("key", "new", "", 1s));
}

TEST_CASE("request_owner() fails with unknown_node if the only member that serves the topic is leaving") {
    Service service;
    for (const std::size_t member : {0U, 2U}) service.nodes[member].on_request("who", nullptr);
    service.begin_leave(1);
    CHECK(service.nodes[0].request_owner("key", "who", "", 1s).error().code == Errc::unknown_node);
}

TEST_CASE("one request_owner() asks at most 64 members, and then advises a filter") {
    Network network;
    std::vector<Memberlist> nodes = test::cluster(network, 66, 2min);
    const Error error = nodes[0].request_owner("key", "misspelled", "", 1min).error();
    CHECK(error.code == Errc::unhandled_topic);
    CHECK(error.detail.ends_with("a filter"));
    CHECK(nodes[0].stats().requests == 64);
}

TEST_CASE("request_owner() asks the owner of the key, which may be the caller") {
    Service service;
    std::set<std::string> repliers;
    for (int key = 0; key < 20; ++key) {
        const Bytes reply = service.nodes[0].request_owner(std::to_string(key), "who", "?", 1s).value();
        CHECK(as_text(reply) == service.nodes[1].snapshot().owner(std::to_string(key))->name);
        repliers.emplace(as_text(reply));
    }
    CHECK(repliers.size() == 3);
    CHECK(service.handled.size() == 20);
}

TEST_CASE("request_owner() turns to the next owner while the first is leaving") {
    Service service;
    const std::string key = service.key_of("n1", "n2");
    service.begin_leave(1);
    CHECK(as_text(service.nodes[0].request_owner(key, "who", "tea", 1s).value()) == "n2");
    CHECK(service.nodes[0].find_node("n1"));
    CHECK(service.handled == std::vector<std::string>{"n2:tea"});

    service.begin_leave(2);
    CHECK(as_text(service.nodes[0].request_owner(key, "who", "jam", 1s).value()) == "n0");
}

TEST_CASE("request_owner() fails with unknown_node once every member has refused") {
    Service service;
    for (const std::size_t member : {1U, 2U, 0U}) service.begin_leave(member);
    const TimePoint start = service.network.now();
    const auto reply = service.nodes[0].request_owner("key", "who", "?", 1min);
    CHECK(reply.error().code == Errc::unknown_node);
    CHECK(service.network.now() - start < 100ms);
    CHECK(service.handled.empty());
}

TEST_CASE("request_owner() does not turn away from an owner that keeps the key or may have handled it") {
    Service service;
    const std::string key = service.key_of("n1", "n2");
    Errc expected = Errc::ok;
    SECTION("its handler fails") {
        service.nodes[1].on_request("who",
                                    [](const TopicRequest& request) { CHECK(request.fail("sold out")); });
        CHECK(service.nodes[0].request_owner(key, "who", "?", 1s).error().detail == "sold out");
        expected = Errc::remote_error;
    }
    SECTION("it has as many of our requests as we may open") {
        for (std::size_t call = 0; call < NodeLimits().open_calls; ++call)
            service.nodes[0].start_request("n1", "slow", {}, 1h, SendMode::automatic,
                                           [](std::error_code, const Bytes&) {});
        expected = Errc::limit_exceeded;
    }
    SECTION("it has crashed") {
        service.nodes[1].shutdown();
        expected = Errc::no_response;
    }
    CHECK(service.nodes[0].request_owner(key, "who", "?", 1h).error().code == expected);
    CHECK(service.handled.empty());
}

TEST_CASE("one timeout covers all owners") {
    Service service;
    const std::string key = service.key_of("n1", "n2");
    service.begin_leave(1);
    service.network.set_quality("n1", "n0", {.delay = 150ms});
    const TimePoint start = service.network.now();
    CHECK(service.nodes[0].request_owner(key, "slow", "?", 1s).error().code == Errc::timed_out);
    CHECK(service.network.now() - start == 1s);
    CHECK(service.kept.size() == 2);
}

TEST_CASE("request_owner() waits until the node is ready, within its timeout") {
    Network network;
    Memberlist early = network.create(joining("early", "10.0.0.2")).value();
    const TimePoint start = network.now();
    const Error error = early.request_owner("key", "who", "?", 3s).error();
    CHECK(error.code == Errc::timed_out);
    CHECK(error.detail == "this node is not ready, so it knows no owner");
    CHECK(network.now() - start == 3s);

    std::array<Outcome, 10> outcomes;
    for (std::size_t key = 0; key < outcomes.size(); ++key)
        early.start_request_owner(std::to_string(key), "who", "?", 1min, outcomes[key].completion());
    const Memberlist seed = network.create(joining("seed", "10.0.0.2")).value();
    network.run_for(1min);
    for (std::size_t key = 0; key < outcomes.size(); ++key) {
        CHECK(outcomes[key].calls == 1);
        CHECK(outcomes[key].reply == seed.snapshot().owner(std::to_string(key))->name);
    }
    CHECK(std::ranges::any_of(outcomes, [](const Outcome& outcome) { return outcome.reply == "seed"; }));
}

TEST_CASE("calls that wait for readiness are bounded, and bad arguments do not wait") {
    Network network;
    Config config = joining("early", "10.0.0.2");
    config.limits.open_calls = 2;
    Memberlist node = network.create(config).value();
    const TimePoint start = network.now();
    CHECK(node.request_owner("key", "", "?", 1h).error().code == Errc::invalid_argument);
    CHECK(node.request_owner("key", "who", "?", no_timeout).error().code == Errc::invalid_argument);
    std::array<Outcome, 2> open;
    const OpId first = node.start_request_owner("a", "who", "?", 1h, open[0].completion());
    node.start_request_owner("b", "who", "?", Duration::max(), open[1].completion());
    CHECK(node.request_owner("c", "who", "?", 1h).error().code == Errc::limit_exceeded);
    CHECK(network.now() == start);

    node.cancel(first);
    CHECK((open[0].calls == 1 && open[0].code == Errc::operation_canceled));
    CHECK(node.request_owner("c", "who", "?", 1s).error().code == Errc::timed_out);
    CHECK(open[1].calls == 0);
    node.shutdown();
    CHECK((open[1].calls == 1 && open[1].code == Errc::shutting_down));
    CHECK(node.request_owner("c", "who", "?", 1s).error().code == Errc::shutting_down);
}

TEST_CASE("a payload that no request can carry does not wait for readiness") {
    Network network;
    Memberlist node = network.create(joining("early", "10.0.0.2")).value();
    const TimePoint start = network.now();
    const Bytes payload(20 << 20);  // leaves no room for the topic
    const Error error = node.request_owner("key", "who", payload, 1min).error();
    CHECK(error.code == Errc::message_too_large);
    CHECK(error.detail == node.request("early", "who", payload, 1min).error().detail);
    CHECK(network.now() == start);
}

TEST_CASE("calls that wait for readiness hold at most limits.held_bytes") {
    Network network;
    Config config = joining("early", "10.0.0.2");
    config.limits.held_bytes = 32 << 20;
    Memberlist node = network.create(config).value();
    const Bytes payload(17 << 20);
    Outcome outcome;
    const OpId first = node.start_request_owner("a", "who", payload, 1h, outcome.completion());
    CHECK(node.request_owner("b", "who", payload, 1s).error().code == Errc::limit_exceeded);
    CHECK(node.request_owner(as_text(payload), "who", "?", 1s).error().code == Errc::limit_exceeded);
    CHECK(node.request_owner("b", "who", "?", 1s).error().code == Errc::timed_out);
    node.cancel(first);
    CHECK(node.request_owner("b", "who", payload, 1s).error().code == Errc::timed_out);
}

TEST_CASE("a call whose time has passed before the node takes it does not wait for readiness") {
    Network network;
    Memberlist node = network.create(joining("early", "10.0.0.2")).value();
    network.pause("early", 1s);
    const Duration timeout = GENERATE(Duration(500ms), Duration(1s));
    CHECK(node.request_owner("key", "who", "?", timeout).error().code == Errc::timed_out);
}

TEST_CASE("a leave ends the calls that wait for readiness") {
    Network network;
    Memberlist node = network.create(joining("early", "10.0.0.2")).value();
    Outcome outcome;
    node.start_request_owner("key", "who", "?", 1h, outcome.completion());
    REQUIRE(node.leave(1s));
    network.run_for(1s);
    CHECK(outcome.code == Errc::shutting_down);
}

TEST_CASE("cancel() ends request_owner() at whichever owner it has reached") {
    Service service;
    const std::string key = service.key_of("n1", "n2");
    service.begin_leave(1);
    Outcome outcome;
    const OpId id = service.nodes[0].start_request_owner(key, "slow", "?", 1h, outcome.completion());
    const bool has_reached_second = GENERATE(false, true);
    if (has_reached_second) service.network.run_for(1s);
    service.nodes[0].cancel(id);
    service.network.run_for(1s);
    CHECK((outcome.calls == 1 && outcome.code == Errc::operation_canceled));
    CHECK(service.kept.size() == (has_reached_second ? 2 : 1));
}

TEST_CASE("a leave waits for the request_owner() that was called just before it") {
    Service service;
    const std::string key = service.key_of("n1", "n2");
    const bool is_owner_leaving = GENERATE(false, true);
    if (is_owner_leaving) service.begin_leave(1, 2);
    Outcome outcome;
    Memberlist& node = service.nodes[0];
    node.defer([&](std::error_code) {
        CHECK(node.request_owner(key, "who", "?", 1s).error().code == Errc::would_deadlock);
        node.start_request_owner(key, "who", "?", 1s, outcome.completion());
        node.start_leave(1h, [](std::error_code) {});
    });
    service.network.run_for(10s);
    CHECK(outcome.reply == (is_owner_leaving ? "n2" : "n1"));
    CHECK_FALSE(service.nodes[2].find_node("n0"));
    CHECK(node.request_owner(key, "who", "?", 1s).error().code == Errc::shutting_down);
}

TEST_CASE("only a refusal says that a request was not handled") {
    const std::set<Errc> refusals{Errc::invalid_argument, Errc::would_deadlock, Errc::message_too_large,
                                  Errc::unknown_node,     Errc::limit_exceeded, Errc::unhandled_topic};
    for (int value = 0; value <= static_cast<int>(Errc::stale_broadcast); ++value) {
        const auto code = static_cast<Errc>(value);
        CAPTURE(errc_name(code));
        CHECK(may_have_been_handled(code) == !refusals.contains(code));
        CHECK(may_have_been_handled({value, std::system_category()}));
    }
    CHECK(may_have_been_handled(std::make_error_code(std::errc::message_size)));
}

}  // namespace
}  // namespace memberlist::owner_requests_test
