// The order in which an application sees members and their state, from the join to the leave.
#include <algorithm>
#include <list>
#include <optional>

#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::delegate_state_test {
namespace {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

// Notes what its hooks learn about the member "writer".
struct Observer final : Delegate {
    Bytes local_state(bool /*join*/) override { return to_bytes(own_state); }
    void merge_remote_state(BytesView state, bool /*join*/) override {
        if (as_text(state) == own_state) return;
        seen.push_back(std::string(as_text(state)) + (node->find_node("writer") ? "" : " of a stranger"));
        merged_at = node->now();
    }
    void on_event(const Event& event) {
        const auto* joined = std::get_if<NodeJoined>(&event);
        if (joined != nullptr && joined->node.name == "writer") seen.emplace_back("joined");
        const auto* left = std::get_if<NodeLeft>(&event);
        if (left == nullptr || left->node.name != "writer") return;
        seen.emplace_back(left->graceful ? "left" : "failed");
        left_at = node->now();
    }
    // Go would have merged a state that came with the leave after NotifyLeave.
    bool has_seen_hand_over() const { return seen == Lines{"last", "left"} && merged_at < left_at; }

    std::string own_state = "of an observer";
    Memberlist* node = nullptr;
    Lines seen;
    TimePoint merged_at;
    TimePoint left_at;
};

struct Record final : Delegate {
    Bytes local_state(bool /*join*/) override { return to_bytes(text); }
    std::string text = "first";
};

struct Story {
    explicit Story(bool hands_over = true) {
        Config config = named("writer");
        config.delegate = record;
        config.leave_hands_over_state = hands_over;
        config.push_pull_interval = 0s;
        config.log = [this](const LogRecord& line) { last_line = render(line); };
        config.log_level = LogLevel::warn;
        writer = network.create(config).value();
        config.log = nullptr;
        for (const auto& observer : {a, b}) {
            config.name = observer == a ? "a" : "b";
            config.delegate = observer;
            config.on_event = [observer](const Event& event) { observer->on_event(event); };
            observer->node = &nodes.emplace_back(network.create(config).value());
        }
    }
    void join_and_write() {
        REQUIRE(writer->join(Lines{"a", "b"}));
        network.run_for(5s);
        a->seen.clear();
        b->seen.clear();
        record->text = "last";
    }
    // Adds members without a delegate.
    void add_guests(int count) {
        for (int i = 0; i < count; ++i) {
            Config config = named("guest" + std::to_string(i));
            config.push_pull_interval = 0s;
            REQUIRE(nodes.emplace_back(network.create(config).value()).join("writer"));
        }
    }
    OpId start_leave(Duration timeout) {
        return writer->start_leave(timeout, [this](std::error_code error) { results.push_back(error); });
    }

    std::string last_line;  // of the writer's warnings
    std::vector<std::error_code> results;
    testing::Network network;
    std::shared_ptr<Record> record = std::make_shared<Record>();
    std::shared_ptr<Observer> a = std::make_shared<Observer>();
    std::shared_ptr<Observer> b = std::make_shared<Observer>();
    std::optional<Memberlist> writer;
    std::list<Memberlist> nodes;
};

TEST_CASE("a member is reported and listed before its state is merged, on both sides of a join") {
    Story s;
    const bool is_seed = GENERATE(true, false);
    REQUIRE((is_seed ? s.writer->join("a") : s.a->node->join("writer")));
    REQUIRE(s.a->seen.size() >= 2);
    CHECK(s.a->seen[0] == "joined");
    CHECK(s.a->seen[1] == "first");
}

TEST_CASE("a last write reaches the peers before the leave, each time that the node leaves") {
    Story s;
    s.network.set_quality({.delay = GENERATE(1ms, 100ms)});
    const Duration timeout = GENERATE(Duration(2s), no_timeout);
    for (int round = 0; round < 2; ++round) {
        s.join_and_write();
        CHECK(s.writer->leave(timeout));
        s.network.run_for(5s);
        CHECK(s.a->has_seen_hand_over());
        CHECK(s.b->has_seen_hand_over());
    }
}

TEST_CASE("a leave waits for the more distant heir, too") {
    Story s;
    s.join_and_write();
    s.network.set_quality("writer", "b", {.delay = 150ms});
    CHECK(s.writer->leave(5s));
    CHECK(s.b->has_seen_hand_over());
}

TEST_CASE("once one heir has the state, a leave waits one probe_timeout for a silent one") {
    Story s;
    s.join_and_write();
    // A ping before the leave does not make the writer an heir.
    REQUIRE(s.a->node->ping(s.writer->local_node(), 1s, {.over_stream = true}));
    s.network.partition({"b"});
    const TimePoint began = s.network.now();
    s.start_leave(no_timeout);
    s.network.run_for(5s);
    CHECK(s.a->has_seen_hand_over());
    CHECK(s.a->left_at - began >= Config().probe_timeout);
    CHECK(s.a->left_at - began <= Config().probe_timeout + 10ms);
}

TEST_CASE("a leave waits for overdue heirs while none has the state") {
    Story s;
    s.join_and_write();
    s.network.partition({"b"});
    s.network.pause("a", 800ms);
    const TimePoint began = s.network.now();
    s.start_leave(no_timeout);
    s.network.run_for(5s);
    CHECK(s.a->has_seen_hand_over());
    CHECK(s.a->left_at - began <= 820ms);
}

TEST_CASE("two members that leave together do not take each other for the heir that stays") {
    Story s;
    Config config = named("twin");
    config.delegate = std::make_shared<Record>();
    Memberlist twin = s.network.create(config).value();
    REQUIRE(twin.join("writer"));
    s.join_and_write();
    REQUIRE(s.b->node->leave(5s));
    s.network.pause("a", 750ms);
    s.start_leave(no_timeout);
    s.network.run_for(GENERATE(0ms, 100ms));
    twin.start_leave(no_timeout, [](std::error_code) {});
    s.network.run_for(5s);
    CHECK(std::ranges::count(s.a->seen, "last") == 1);
}

TEST_CASE("the heirs of a second leave get a whole probe_timeout") {
    Story s;
    s.join_and_write();
    const TimePoint first = s.network.now();
    const OpId leave = s.start_leave(no_timeout);
    s.network.run_for(50ms);
    s.writer->cancel(leave);
    REQUIRE(s.writer->join(Lines{"a", "b"}));
    s.network.run_for(first + 400ms - s.network.now());
    s.b->seen.clear();
    s.network.pause("b", 300ms);
    CHECK(s.writer->leave(5s));
    s.network.run_for(1s);
    CHECK(s.b->has_seen_hand_over());
}

TEST_CASE("the streams that replace the lost packets of a leave carry no state") {
    const bool hands_over = GENERATE(true, false);
    Story s(hands_over);
    s.join_and_write();
    s.network.set_quality({.loss = 1});
    CHECK(s.writer->leave(5s));
    CHECK(s.a->seen == (hands_over ? Lines{"last", "left"} : Lines{"left"}));
}

TEST_CASE("a stalled member gets no state, and does not make a leave fail") {
    Story s;
    s.join_and_write();
    const Duration timeout = GENERATE(Duration(500ms), no_timeout);
    s.network.run_for(GENERATE(0ms, 50ms, 100ms, 150ms));  // any phase of the gossip
    s.network.pause("b", timeout == no_timeout ? 3s : 1s);
    CHECK(s.writer->leave(timeout));
    s.network.run_for(5s);
    CHECK(s.a->has_seen_hand_over());
    CHECK(s.b->seen == Lines{"left"});
}

TEST_CASE("an heir that has crashed does not delay a leave") {
    Story s;
    s.join_and_write();
    s.b->node->shutdown();
    s.start_leave(no_timeout);
    s.network.run_for(50ms);
    CHECK(s.a->has_seen_hand_over());
}

TEST_CASE("without time for two steps, the leave fails, and carries no state") {
    Story s;
    s.join_and_write();
    const bool is_canceled = GENERATE(true, false);
    const OpId leave = s.start_leave(is_canceled ? 5s : 1ms);
    if (is_canceled) s.writer->cancel(leave);
    s.network.run_for(1s);
    CHECK(s.results ==
          std::vector<std::error_code>{is_canceled ? Errc::operation_canceled : Errc::timed_out});
    CHECK(s.a->seen == Lines{"left"});
}

TEST_CASE("members that have sent a state are asked before any number of guests") {
    Story s;
    s.add_guests(40);
    const bool is_seed = GENERATE(true, false);
    REQUIRE((is_seed ? s.writer->join("a") : s.a->node->join("writer")));
    s.network.run_for(5s);
    s.a->seen.clear();
    s.record->text = "last";
    s.start_leave(5s);
    s.network.run_for(8ms);  // enough for the first three members
    CHECK(std::ranges::count(s.a->seen, "last") == 1);
}

TEST_CASE("a member that has sent its state in a periodic push/pull is asked first, too") {
    Story s;
    s.add_guests(40);
    Config config = named("keeper");
    config.delegate = s.a;
    config.push_pull_interval = 1s;
    s.a->node = &s.nodes.emplace_back(s.network.create(config).value());
    REQUIRE(s.a->node->join("guest0"));
    REQUIRE(s.network.run_until([&] { return !s.a->seen.empty(); }, 1h));
    s.network.run_for(100ms);
    s.record->text = "last";
    s.start_leave(5s);
    s.network.run_for(8ms);
    CHECK(std::ranges::count(s.a->seen, "last") == 1);
}

TEST_CASE("a guest does not count as an heir, so further members are asked") {
    Story s;
    s.add_guests(15);
    REQUIRE(s.a->node->join("guest0"));
    s.network.run_for(5s);
    s.a->seen.clear();
    s.record->text = "last";
    CHECK(s.writer->leave(5s));
    CHECK(s.a->has_seen_hand_over());
}

TEST_CASE("the only keeper of a state asks 16 members, and leaves with a warning") {
    Story s;
    s.add_guests(30);
    s.network.run_for(5s);
    const auto states_merged = [&] {
        std::uint64_t sum = 0;
        for (const Memberlist& node : s.nodes) sum += node.stats().states_merged;
        return sum;
    };
    const std::uint64_t before = states_merged();
    CHECK(s.writer->leave(5s));
    CHECK(states_merged() - before == 16);
    CHECK(s.last_line.starts_with("the delegate's state ends with this node"));
}

TEST_CASE("a leave fails if the keepers stall, and they get no state after it") {
    Story s;
    s.add_guests(GENERATE(1, 5));
    s.join_and_write();
    for (const char* name : {"a", "b"}) s.network.pause(name, 4s);
    const Error error = s.writer->leave(5s).error();
    CHECK(error.code == Errc::timed_out);
    CHECK(error.detail ==
          "the node has left, but has given up the delegate's state, which no member has confirmed");
    s.network.run_for(1min);
    CHECK(std::ranges::none_of(s.a->seen, [](const std::string& line) { return line.starts_with("last"); }));
    CHECK(s.writer->leave(5s));
}

TEST_CASE("a leave succeeds if the keepers have failed, or keep no state any more") {
    Story s;
    s.add_guests(2);
    s.join_and_write();
    s.b->node->shutdown();
    REQUIRE(s.network.run_until([&] { return !s.writer->is_alive("b"); }, 1min));
    s.a->own_state.clear();
    CHECK(s.writer->leave(5s));
}

TEST_CASE("the leave does not overtake a state that is under way when its time ends") {
    Story s;
    s.join_and_write();
    s.start_leave(50ms);
    s.network.run_for(1s);
    CHECK(s.a->seen == Lines{"last", "left"});
}

TEST_CASE("the only peer gets the last write although it stalls until it is suspected") {
    Story s;
    REQUIRE(s.writer->join("a"));
    s.network.run_for(5s + GENERATE(range(0, 8)) * 250ms);
    s.record->text = "last";
    s.network.pause("a", 2s);
    CHECK(s.writer->leave(5s));
    s.writer->shutdown();
    s.network.run_for(3s);
    // After its stall, the peer reads the state and the leave in any order.
    CHECK(std::ranges::any_of(s.a->seen, [](const std::string& line) { return line.starts_with("last"); }));
}

TEST_CASE("a seed admits a burst of joiners with a state, beyond its places for push/pulls") {
    constexpr std::size_t joiners = 160;
    std::size_t joined = 0;
    Story s;
    for (std::size_t i = 0; i < joiners; ++i) {
        Config config = named("n" + std::to_string(i));
        config.delegate = s.record;
        Memberlist& node = s.nodes.emplace_back(s.network.create(config).value());
        node.start_join({"a"}, 10s,
                        [&](std::error_code, const JoinSummary& summary) { joined += summary.joined; });
    }
    CHECK(s.network.run_until([&] { return joined == joiners; }, 1s));
}

TEST_CASE("a leave with a state arrives, however soon the node is shut down") {
    Story s;
    s.join_and_write();
    s.start_leave(GENERATE(Duration(1us), Duration(5s)));
    const int pause_ms = GENERATE(range(0, 10));
    if (pause_ms > 0) s.network.run_for(pause_ms * 1ms);
    s.writer->shutdown();
    s.network.run_for(1s);
    CHECK(s.results.size() == 1);
    CHECK(std::ranges::count(s.a->seen, "left") == 1);
}

TEST_CASE("two leaves share one hand-over, during which no message is accepted") {
    Story s;
    s.join_and_write();
    s.start_leave(5s);
    s.network.run_for(1ms);
    CHECK_FALSE(s.writer->post("a", "news", "late"));
    CHECK(s.writer->leave(5s));
    REQUIRE(s.results.size() == 1);
    CHECK_FALSE(s.results[0]);
    CHECK(s.a->has_seen_hand_over());
}

TEST_CASE("a join does not disturb a hand-over") {
    Story s;
    s.join_and_write();
    s.start_leave(5s);
    CHECK(s.writer->join("a").error().code == Errc::shutting_down);
    s.network.run_for(10s);
    CHECK(s.results.size() == 1);
    CHECK(s.b->has_seen_hand_over());
}

}  // namespace
}  // namespace memberlist::test::delegate_state_test
