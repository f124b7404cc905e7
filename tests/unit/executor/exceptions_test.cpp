// Callbacks throw, and the server catches around run().
#include <map>

#include "unit/executor/server.hpp"

namespace memberlist::test::exceptions_test {
namespace {

// Once it is armed, each of its functions throws at its first call.
struct Thrower final : Delegate, PingDelegate, MetricsSink {
    void hit(const std::string& where) {
        if (is_armed && calls[where]++ == 0) throw Mishap();
    }
    template <class Answer>
    Answer hit(const std::string& where, Answer answer) {
        hit(where);
        return answer;
    }
    auto function(const std::string& where) {
        return [this, where](const auto&...) { hit(where); };
    }
    bool has_thrown(std::initializer_list<std::string> places) const {
        return std::ranges::all_of(places, [&](const std::string& where) { return calls.contains(where); });
    }
    int thrown() const { return static_cast<int>(calls.size()); }

    Bytes node_meta(std::size_t) override { return hit("meta", to_bytes("role")); }
    std::vector<Bytes> broadcasts(std::size_t, std::size_t) override {
        return hit("broadcasts", std::vector<Bytes>());
    }
    Bytes local_state(bool) override { return hit("state", to_bytes("state")); }
    void merge_remote_state(BytesView, bool) override { hit("merge"); }
    bool needs_gossip_rounds() override { return hit("rounds", true); }
    Bytes ack_payload() override { return hit("ack", Bytes()); }
    void counter(std::string_view, std::uint64_t, MetricLabels) override { hit("counter"); }
    void gauge(std::string_view, double, MetricLabels) override { hit("gauge"); }
    void sample(std::string_view, double, MetricLabels) override { hit("sample"); }

    bool is_armed = false;
    std::map<std::string, int> calls;
};

// Runs the context until the operation that `start` begins has ended.
template <class Start>
std::error_code outcome_of(Server& server, const Start& start) {
    std::atomic<bool> is_done = false;
    std::error_code outcome;
    start([&](std::error_code error, const auto&...) {
        outcome = error;
        is_done = true;
    });
    REQUIRE(server.run_until([&] { return is_done.load(); }));
    return outcome;
}

TEST_CASE("run() throws once for each callback that throws, and the node is whole") {
    const auto thrower = std::make_shared<Thrower>();
    Config of_peer = echoing("peer");
    of_peer.delegate = std::make_shared<Thrower>();
    LoopbackNode peer(of_peer);
    Server server;
    Config config = echoing("a");
    config.seeds = {peer.address()};
    config.delegate = thrower;
    config.ping_delegate = thrower;
    config.metrics = thrower;
    config.log = thrower->function("log");
    config.log_level = LogLevel::trace;
    config.on_event = thrower->function("event");
    config.on_message["news"] = thrower->function("message");
    config.relay = [&](BytesView) { return thrower->hit("relay", false); };
    Memberlist node = server.create(config);
    thrower->is_armed = true;
    const TableWatch watch = node.table("t").watch(thrower->function("watch"));
    node.events().start_next(thrower->function("reader"));
    node.start_update_metadata(no_timeout, thrower->function("completion"));
    REQUIRE(server.run_until([&] { return node.is_ready() && peer->member_count() == 2; }));
    CHECK(as_text(peer.find("a").meta) == "role");

    const Node target = node.local_node();
    CHECK(peer->send_best_effort(target, as_bytes("raw")));
    for (const char* const key : {"first", "second"}) {
        CHECK(peer->post("a", "news", key));
        CHECK(node.table("t").set(key, "value"));
    }
    CHECK_FALSE(outcome_of(server, [&](auto done) { peer->start_ping(target, no_timeout, {}, done); }));
    REQUIRE(server.run_until([&] {
        return thrower->has_thrown({"meta", "broadcasts", "state", "merge", "rounds", "ack", "counter",
                                    "sample", "log", "event", "message", "relay", "watch", "reader",
                                    "completion"}) &&
               thrower->calls["message"] == 2 && thrower->calls["watch"] == 2;
    }));
    for (const SendMode mode : {SendMode::packet, SendMode::stream}) {
        CHECK_FALSE(outcome_of(
            server, [&](auto done) { peer->start_request("a", "echo", "text", patience, mode, done); }));
    }

    node.start_timer(1h, thrower->function("at the end"));
    node.start_timer(1h, thrower->function("also at the end"));
    node.shutdown();
    CHECK(server.run_until([&] { return server.context.stopped(); }));
    CHECK(thrower->has_thrown({"at the end", "also at the end"}));
    CHECK(server.caught == thrower->thrown());
}

TEST_CASE("the node's first event is reported once, although its callback throws") {
    Server server;
    Config config = quick_config("a");
    config.on_event = [](const Event&) { throw Mishap(); };
    Memberlist node = server.create(config);
    CHECK_FALSE(outcome_of(server, [&](auto done) { node.start_timer(1ms, done); }));
    CHECK(server.caught == 1);
}

TEST_CASE("an admission policy that throws has refused") {
    struct Policy final : AdmissionPolicy {
        std::error_code on_alive(const Node& peer) override {
            if (peer.name == "peer") throw Mishap();
            return {};
        }
        std::error_code on_merge(std::span<const Node>) override {
            if (std::exchange(is_first_merge, false)) throw Mishap();
            return {};
        }
        bool is_first_merge = true;
    };
    const LoopbackNode peer("peer");
    Server server;
    Config config = quick_config("a");
    config.admission = std::make_shared<Policy>();
    Memberlist node = server.create(config);
    const auto join = [&](auto done) { node.start_join({peer.address()}, no_timeout, done); };
    CHECK(outcome_of(server, join) == Errc::join_failed);
    outcome_of(server, join);
    CHECK(server.caught >= 2);
    CHECK(node.member_count() == 1);
}

TEST_CASE("a filter that throws ends its call, and a handler of requests only fails its request") {
    Server server;
    Memberlist node = server.create(echoing("a"));
    node.on_request("bad", [](const TopicRequest&) { throw Mishap(); });
    CHECK(outcome_of(server, [&](auto done) {
              node.start_request_owner("key", "bad", "", patience, done);
          }) == Errc::remote_error);
    CHECK(server.caught == 0);
    const auto filter = [](const Node&) -> bool { throw Mishap(); };
    CHECK(outcome_of(server, [&](auto done) {
              node.start_request_owner("key", "echo", "", patience, filter, done);
          }) == Errc::invalid_argument);
    CHECK(server.caught == 1);
}

TEST_CASE("a stream of events goes on after a completion has thrown to the caller of start_next()") {
    Server server;
    Memberlist node = server.create(quick_config("a"));
    EventStream events = node.events();
    server.poll();
    CHECK_THROWS_AS(events.start_next([](const auto&...) { throw Mishap(); }), Mishap);
    node.shutdown();
    CHECK(outcome_of(server, [&](auto done) { events.start_next(done); }) == Errc::shutting_down);
}

TEST_CASE("Serf loses no event and no completion to a callback that throws") {
    Thrower thrower;
    thrower.is_armed = true;
    Server server;
    serf::Config config = serf_config("a");
    config.leave_propagate_delay = 1ms;
    config.on_event = [&](const serf::Event& event) {
        if (const auto* user = std::get_if<serf::UserEvent>(&event)) thrower.hit(user->name);
    };
    serf::Serf node = server.create(config);
    for (const std::string number : {"1", "2"}) {
        CHECK(node.user_event("event " + number));
        CHECK(node.start_query("short", {}, {.nodes = {}, .tags = {}, .timeout = 1ms},
                               thrower.function("short " + number)));
        CHECK(node.start_query("long", {}, {.nodes = {}, .tags = {}, .timeout = 1h},
                               thrower.function("long " + number)));
        node.start_remove_failed_node(number, false, thrower.function("remove " + number));
    }
    REQUIRE(server.run_until([&] { return server.caught == 6; }));
    node.start_leave(thrower.function("leave 1"));
    node.start_leave(thrower.function("leave 2"));
    REQUIRE(server.run_until([&] { return server.caught == 8; }));
    node.shutdown();
    CHECK(server.run_until([&] { return server.context.stopped(); }));
    CHECK(server.caught == 10);
}

}  // namespace
}  // namespace memberlist::test::exceptions_test
