// The queue of user messages, on a clock that only the handler and the test advance.
#include "api/waiting_messages.hpp"

#include <map>

#include "base/seams/upper_layer.hpp"
#include "support/catch.hpp"
#include "support/log_recorder.hpp"

namespace memberlist::api::waiting_messages_test {

using namespace std::chrono_literals;
using Texts = std::vector<std::string>;

constexpr std::size_t stream_bytes_max = 64 << 20;

// With a probe_timeout of 500 ms, the share of a step or turn is 25 ms.
struct SlowNode final : WaitingMessages::Host {
    explicit SlowNode(Duration work_) : work(work_) {}

    TimePoint now() const override { return time; }
    Duration time_in_callbacks() const override { return spent; }
    bool has_unread_packets() const override { return has_packets; }
    bool is_leaving() const override { return leaves; }
    void report(UserMessage&& message) override {
        reported.emplace_back(as_text(message.payload).substr(0, 8));
        time += work;
        spent += work;
    }
    void count_dropped(Errc reason, std::uint64_t messages) override { dropped[reason] += messages; }
    void ask_for_turn() override { is_turn_due = true; }

    void step(const Texts& messages) {
        spent = {};
        queue.on_step();
        for (const std::string& text : messages) queue.on_packet({to_bytes(text), {}});
    }
    void stream(const std::string& text) {
        spent = {};
        queue.on_step();
        queue.on_stream({to_bytes(text), {}});
    }
    // Returns how many messages the turn has reported.
    std::size_t turn() {
        const std::size_t before = reported.size();
        spent = {};
        is_turn_due = queue.take_turn() == turn_at_once;
        return reported.size() - before;
    }
    void finish() {
        for (std::size_t i = 0; is_turn_due; ++i, turn()) REQUIRE(i < 2 * WaitingMessages::messages_max + 2);
    }

    Duration work;
    TimePoint time{1h};
    Duration spent{};
    bool has_packets = false;
    bool leaves = false;
    bool is_turn_due = false;
    Texts reported;
    std::map<Errc, std::uint64_t> dropped;
    test::LogRecorder log;
    const Logger logger = log.logger();
    WaitingMessages queue{*this, logger, 500ms, stream_bytes_max};
};

TEST_CASE("messages for a quick handler never wait") {
    SlowNode node(10us);
    node.step(Texts(2'000, "x"));
    CHECK(node.reported.size() == 2'000);
    CHECK_FALSE(node.is_turn_due);
}

TEST_CASE("messages wait once the callbacks of a step have taken a twentieth of probe_timeout") {
    SlowNode node(10ms);
    node.step({"a", "b", "c", "d", "e"});
    CHECK(node.reported == Texts{"a", "b", "c"});
    CHECK(node.is_turn_due);
}

TEST_CASE("messages wait once a handler has kept the node busy for probe_timeout, even in short steps") {
    SlowNode node(1ms);
    while (!node.is_turn_due && node.reported.size() < 5'000) node.step(Texts(16, "x"));
    CHECK(node.reported.size() >= 500);
    CHECK(node.reported.size() <= 1'000);
}

TEST_CASE("a node that leaves lets messages wait after two shares, so that it empties its sockets") {
    SlowNode node(10ms);
    node.leaves = true;
    for (int i = 0; i < 100; ++i) node.stream("x");
    CHECK(node.reported.size() <= 6);
    CHECK(node.queue.last_number() == 100 - node.reported.size());
}

TEST_CASE("a node that leaves pauses in full while messages from streams wait, even if it seems idle") {
    SlowNode node(30ms);
    node.leaves = true;
    node.step(Texts(3, "x"));
    node.stream("y");
    for (int i = 0; i < 5; ++i) REQUIRE(node.turn() == 0);
    CHECK(node.queue.take_turn() == node.time + 25ms);
    node.time += 25ms;
    CHECK(node.turn() == 1);
}

TEST_CASE("messages never wait for a handler that leaves the node half of its time") {
    SlowNode node(1ms);
    for (int i = 0; i < 1'000; ++i, node.time += 11ms) node.step(Texts(10, "x"));
    CHECK(node.reported.size() == 10'000);
    CHECK_FALSE(node.is_turn_due);
}

TEST_CASE("later messages wait behind the waiting ones, until none is left") {
    SlowNode node(30ms);
    node.step({"a", "b"});
    node.step({"c", "d"});
    CHECK(node.reported == Texts{"a"});
    node.finish();
    CHECK(node.reported == Texts{"a", "b", "c", "d"});
    node.step({"e"});
    CHECK(node.reported.back() == "e");
    CHECK(node.log.lines.empty());
}

TEST_CASE("a turn reports waiting messages for a twentieth of probe_timeout, and a pause follows it") {
    SlowNode node(10ms);
    node.step(Texts(10, "x"));
    std::vector<std::size_t> turns;
    while (node.is_turn_due && turns.size() < 10) turns.push_back(node.turn());
    CHECK(turns == std::vector<std::size_t>{0, 3, 0, 3, 0, 1});
}

TEST_CASE("waiting messages pause while the node has input, but not for longer than a turn") {
    SlowNode node(30ms);
    node.step(Texts(3, "x"));
    for (int round = 0; round < 2; ++round) {
        for (int i = 0; i < 24; ++i) {
            node.time += 1ms;
            node.step({});
            REQUIRE(node.turn() == 0);
        }
        node.time += 1ms;
        node.step({});
        CHECK(node.turn() == 1);
    }
}

TEST_CASE("waiting messages pause until the socket is empty, in whatever order its reads are scheduled") {
    SlowNode node(30ms);
    node.step(Texts(3, "x"));
    node.has_packets = true;
    for (int i = 0; i < 5; ++i) REQUIRE(node.turn() == 0);
    node.has_packets = false;
    CHECK(node.turn() == 1);
}

TEST_CASE("a turn that could not be posted is asked for again in the next step") {
    SlowNode node(30ms);
    node.step({"a", "b"});
    node.is_turn_due = false;
    node.step({});
    CHECK(node.is_turn_due);
}

TEST_CASE("the log warns once a minute while over 1,024 messages wait") {
    SlowNode node(30ms);
    node.step(Texts(1 + 1'024, "x"));
    CHECK(node.log.lines.empty());
    node.step({"x"});
    node.time += 59s;
    node.step({"x"});
    CHECK(node.log.lines ==
          Texts{"[WARN] memberlist: on_event is falling behind: 1025 user messages wait for it"});
    node.time += 1s;
    node.step({"x"});
    CHECK(node.log.lines.size() == 2);
}

TEST_CASE("65,536 messages wait, and further ones are counted, with one warning a minute") {
    SlowNode node(30ms);
    node.step(Texts(1 + 65'536, "old"));
    CHECK(node.dropped.empty());
    CHECK(std::exchange(node.log.lines, {}).size() == 1);  // the warning about the backlog
    node.step(Texts(5, "new"));
    node.time += 59s;
    node.step({"new"});
    CHECK(node.log.lines == Texts{"[WARN] memberlist: handler queue full, dropping user messages: 65536 of "
                                  "them with 196608 bytes wait, because on_event takes too long"});
    node.time += 1s;
    node.step({"new"});
    CHECK(node.log.lines.size() == 2);
    CHECK(node.dropped == std::map<Errc, std::uint64_t>{{Errc::limit_exceeded, 7}});
    node.work = {};
    node.finish();
    CHECK(node.reported == Texts(1 + 65'536, "old"));
}

TEST_CASE("32 MiB of messages wait, and each one that is reported makes room") {
    SlowNode node(30ms);
    const std::string large(32'768, 'x');
    node.step(Texts(1 + 1'024, large));
    CHECK(node.dropped.empty());
    node.step({"y"});
    CHECK(node.dropped[Errc::limit_exceeded] == 1);
    REQUIRE(node.queue.report_next());
    node.step({large});
    CHECK(node.dropped[Errc::limit_exceeded] == 1);
}

TEST_CASE("messages from streams wait for a slow handler, in order with those from packets") {
    SlowNode node(500ms);
    for (const char* const text : {"a", "b", "c", "d"}) node.stream(text);
    node.step({"packet"});
    node.stream("e");
    CHECK(node.reported == Texts{"a", "b"});
    node.finish();
    CHECK(node.reported == Texts{"a", "b", "c", "d", "packet", "e"});
}

TEST_CASE("messages from packets and from streams do not take each other's room") {
    SlowNode node(30ms);
    const std::string large(1 << 20, 'x');
    node.step({"a", "b"});
    for (int i = 0; i < 40; ++i) node.stream(large);
    node.step(Texts(31, large));
    for (int i = 0; i < 20; ++i) node.stream(large);
    CHECK(node.reported == Texts{"a"});
    CHECK(node.dropped.empty());
    CHECK(node.log.lines.empty());
}

TEST_CASE("a full queue drops no message from a stream, but calls the handler until there is room") {
    SlowNode node(30ms);
    node.step({"a", "b"});
    Texts expected{"a", "b"};
    for (int i = 0; i < 70; ++i) {
        std::string text = expected.emplace_back("large " + std::to_string(10 + i));
        text.resize(1 << 20);
        node.stream(text);
    }
    CHECK(node.reported.size() == 2 + 7);  // 63 MiB and their entries fit
    REQUIRE(node.log.lines.size() == 1);
    CHECK(node.log.lines[0].ends_with("limits.held_bytes is reached"));
    node.finish();
    CHECK(node.reported == expected);
    CHECK(node.dropped.empty());
}

TEST_CASE("a shutdown counts the messages that still wait, and warns only if there are any") {
    SlowNode node(30ms);
    node.queue.on_stopped();
    CHECK(node.log.lines.empty());
    node.step({"a", "b", "c"});
    node.queue.on_stopped();
    CHECK(node.dropped == std::map<Errc, std::uint64_t>{{Errc::shutting_down, 2}});
    CHECK(
        node.log.lines ==
        Texts{"[WARN] memberlist: the shutdown has dropped 2 user messages that were waiting for on_event"});
    CHECK_FALSE(node.queue.report_next());
}

}  // namespace memberlist::api::waiting_messages_test
