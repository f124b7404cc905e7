// A node on the real engine, with callbacks that advance its clock instead of sleeping.
#include <map>

#include "messaging/topic_envelope.hpp"
#include "unit/executor/server.hpp"
#include "unit/net/hand_clock.hpp"
#include "unit/net/memory_transport.hpp"
#include "wire/encode.hpp"

namespace memberlist::test::slow_callbacks_test {
namespace {

using Texts = std::vector<std::string>;

// The node "slow", with LAN timing, and its member "other". The test also sends packets itself.
struct Pair {
    Config named(const std::string& name, const std::string& address) const {
        Config config = Config::lan();
        config.name = name;
        config.clock = clock;
        config.transport = std::make_shared<MemoryTransport>(board, address);
        config.log = nullptr;
        return config;
    }
    Config slow_config() {
        Config config = named("slow", slow_address);
        config.log_level = LogLevel::warn;
        config.log = [this](const LogRecord& record) { warnings.push_back(render(record)); };
        config.on_event = [this](const EventRecord& record) {
            CHECK(record.sequence == ++events);
            if (std::holds_alternative<NodeLeft>(record.event)) {
                seen.emplace_back("left");
                on_left();
            }
            const auto* message = std::get_if<UserMessage>(&record.event);
            if (message == nullptr) return;
            seen.emplace_back(as_text(message->payload));
            take(work);
        };
        return config;
    }
    void start(const Memberlist& node) {
        slow = node;
        Config config = named("other", "10.1.0.2:7946");
        const ProtocolVersions versions = node.local_node().versions;  // Serf has its own
        config.delegate_version = versions.delegate;
        config.delegate_version_min = versions.delegate_min;
        config.delegate_version_max = versions.delegate_max;
        other = server.create(config);
        other->start_join({slow_address}, no_timeout, [](std::error_code, const JoinSummary&) {});
        server.poll();
        REQUIRE(slow->member_count() == 2);
    }
    void take(Duration time) const { clock->jump_to(clock->now() + time); }

    template <class Message>
    void send(const Message& message) {
        Bytes packet;
        wire::encode(message, packet);
        NodePort port = board->find(slow->bound_address()).value();
        REQUIRE(port.received(other->bound_address(), packet));
    }
    // Returns their texts.
    Texts send_messages(int count) {
        Texts texts;
        for (int i = 0; i < count; ++i) send(wire::UserData{as_bytes(texts.emplace_back(std::to_string(i)))});
        return texts;
    }
    void send_leave() { send(wire::Dead{other->local_node().incarnation, "other", "other"}); }
    std::size_t position_of(const std::string& text) const {
        return static_cast<std::size_t>(std::ranges::find(seen, text) - seen.begin());
    }
    void run_until_seen(std::size_t count) {
        server.context.restart();
        while (seen.size() < count) REQUIRE(server.context.poll_one() == 1);
    }

    const std::string slow_address = "10.1.0.1:7946";
    const std::shared_ptr<HandClock> clock = std::make_shared<HandClock>();
    const std::shared_ptr<Switchboard> board = std::make_shared<Switchboard>();
    Duration work = 30ms;
    std::function<void()> on_left = [] {};
    std::uint64_t events = 0;
    Texts seen;
    Texts warnings;
    Server server;
    std::optional<Memberlist> slow;
    std::optional<Memberlist> other;
};

TEST_CASE("a node answers a ping between two calls of a slow handler, however many packets precede it") {
    Pair pair;
    Config config = pair.slow_config();
    config.topics = GENERATE(true, false);
    pair.start(pair.server.create(config));
    Texts sent = pair.send_messages(10);
    pair.run_until_seen(2);
    for (const std::string& text : pair.send_messages(1'000)) sent.push_back(text);
    std::optional<std::size_t> seen_at_answer;
    pair.other->start_ping(pair.slow->local_node(), 1h, {}, [&](std::error_code error, Duration) {
        if (!error) seen_at_answer = pair.seen.size();
    });
    pair.server.poll();
    CHECK(seen_at_answer == 2);
    CHECK(pair.seen == sent);
    CHECK(pair.slow->snapshot().sequence() == pair.events);
    CHECK(pair.warnings.empty());
}

TEST_CASE("a leave follows the waiting messages, unless they take more than a fifth of probe_timeout") {
    const auto [messages, before_leave] = GENERATE(std::pair(4, 4), std::pair(20, 1 + 4));
    Pair pair;
    pair.start(pair.server.create(pair.slow_config()));
    Texts expected = pair.send_messages(messages);
    pair.send_leave();
    pair.server.poll();
    expected.insert(expected.begin() + before_leave, "left");
    CHECK(pair.seen == expected);
}

TEST_CASE("a message from a stream waits behind the messages from packets") {
    Pair pair;
    pair.start(pair.server.create(pair.slow_config()));
    pair.send_messages(20);
    pair.run_until_seen(2);
    pair.other->start_send_reliable(pair.slow->local_node(), to_bytes("stream"), 1h, [](std::error_code) {});
    pair.server.poll();
    CHECK(pair.seen.size() == 21);
    CHECK(pair.position_of("stream") == 20);
}

TEST_CASE("a node goes on reading streams while their messages wait for a slow handler") {
    Pair pair;
    pair.work = 500ms;
    Config config = pair.slow_config();
    config.tcp_timeout = config.probe_interval = 1h;
    pair.start(pair.server.create(config));
    for (int i = 0; i < 8; ++i)
        pair.other->start_send_reliable(pair.slow->local_node(), to_bytes("job"), 1h, [](std::error_code) {});
    pair.run_until_seen(3);
    CHECK(pair.slow->stats().user_messages_received == 8);
    pair.server.poll();
    CHECK(pair.seen == Texts(8, "job"));
}

TEST_CASE("a stream does not time out while a slow handler keeps the node from reading it") {
    Pair pair;
    pair.work = 1min;
    pair.start(pair.server.create(pair.slow_config()));
    Bytes message;
    wire::encode_user_stream(as_bytes("stream"), message);
    NodePort port = pair.board->find(pair.slow->bound_address()).value();
    StreamPort stream =
        port.accepted(pair.other->bound_address(), std::make_unique<PipeEnd>(std::make_shared<Pipe>(), 1));
    stream.received(BytesView(message).first(3));
    pair.server.poll();
    pair.send_messages(1);
    pair.server.poll();
    for (int i = 0; i < 100; ++i, pair.server.poll()) pair.clock->advance(pair.clock->now());
    stream.received(BytesView(message).subspan(3));
    pair.server.poll();
    CHECK(pair.position_of("stream") < pair.seen.size());
}

TEST_CASE("the messages of a Serf node never wait, so no leave passes them") {
    Pair pair;
    serf::Config config = serf::Config::lan();
    config.node = pair.slow_config();
    const serf::Serf node = pair.server.create(config);
    pair.start(node.memberlist());
    pair.send_messages(20);
    pair.send_leave();
    pair.server.poll();
    CHECK(pair.position_of("left") == 20);
    CHECK(pair.seen.size() == 21);
}

TEST_CASE("a shutdown counts the waiting messages as dropped, and reports none of them afterwards") {
    Pair pair;
    pair.start(pair.server.create(pair.slow_config()));
    pair.send_messages(20);
    pair.run_until_seen(2);
    pair.slow->shutdown();
    pair.server.poll();
    CHECK(pair.seen.size() == 2);
    const Stats stats = pair.slow->stats();
    REQUIRE(stats.drops.size() == 1);
    CHECK(stats.drops[0].reason == "shutting_down");
    CHECK(stats.drops[0].count == 18);
    CHECK(pair.warnings == Texts{"the shutdown has dropped 18 user messages that were waiting for on_event"});
}

// The node "slow" leaves while messages of 30 ms each wait.
struct Leaver : Pair {
    Leaver(int messages, Duration timeout, bool has_served_a_request = false, bool are_on_topic = false) {
        start(server.create(slow_config()));
        slow->on_message("job", [this](const TopicMessage&) {
            seen.emplace_back("job");
            take(work);
        });
        if (has_served_a_request) {
            slow->on_request("t", [](const TopicRequest& request) { REQUIRE(request.reply("")); });
            bool is_answered = false;
            other->start_request("slow", "t", "", 1h, SendMode::automatic,
                                 [&](std::error_code error, const Bytes&) { is_answered = !error; });
            run_until([&] { return is_answered; });
        }
        send_jobs(messages, are_on_topic);
        run_until_seen(2);
        called = clock->now();
        leave = slow->start_leave(timeout, NoteEnd{{}, *this});
    }
    struct NoteEnd : detail::TakesDetail {
        void operator()(const Error& error) const {
            node.outcome = error.code;
            node.text = error.detail;
            node.handled = node.seen.size() - 1;  // without its own NodeLeft
            node.taken = node.clock->now() - node.called;
        }
        Leaver& node;
    };
    void send_jobs(int count, bool are_on_topic) {
        if (!are_on_topic) return void(send_messages(count));
        const Bytes job = messaging::encode_topic_envelope(
            {.topic = "job", .sender = "other", .number = {}, .key = {}, .payload = {}});
        for (int i = 0; i < count; ++i) send(wire::UserData{job});
    }
    void send_stream(const std::string& payload) {
        Bytes message;
        wire::encode_user_stream(as_bytes(payload), message);
        NodePort port = board->find(slow->bound_address()).value();
        const auto pipe = std::make_shared<Pipe>();
        StreamPort stream = port.accepted(other->bound_address(), std::make_unique<PipeEnd>(pipe, 1));
        pipe->set_end(1, stream);
        stream.received(message);
    }
    // Moves the clock only while the node has no work.
    void run_until(const std::function<bool()>& is_done) {
        for (int steps = 0; !is_done(); ++steps) {
            REQUIRE(steps < 100'000);
            server.context.restart();
            const bool is_idle = server.context.poll_one() == 0;
            clock->advance(clock->now() + (is_idle ? 10ms : 0ms));
        }
    }
    void run_until_left() {
        run_until([this] { return outcome.has_value(); });
    }

    TimePoint called;
    OpId leave{};
    std::optional<std::error_code> outcome;
    std::string text;
    std::size_t handled = 0;
    Duration taken{};
};

TEST_CASE("a leave is announced first, and returns as soon as the waiting messages are handled") {
    Leaver node(100, 10s, /*has_served_a_request=*/GENERATE(false, true));
    node.run_until([&] { return node.other->member_count() == 1; });
    CHECK(node.clock->now() - node.called < 500ms);
    node.run_until_left();
    CHECK_FALSE(*node.outcome);
    CHECK(node.handled == 100);
    CHECK(node.taken < 3'100ms);
}

TEST_CASE("a leave does not wait for a backlog that ends just as the leave has been announced") {
    Leaver node(GENERATE(range(3, 20)), 10s);
    node.run_until_left();
    CHECK(node.taken < 1s);
}

TEST_CASE("a leave fails if a shutdown comes between its announcement and its wait for messages") {
    Leaver node(1'000, 1min);
    node.run_until([&] { return node.other->member_count() == 1; });
    // The announcement ends in the step in which the last other member is gone.
    node.on_left = [&] { node.slow->shutdown(); };
    node.send_leave();
    node.run_until_left();
    CHECK(*node.outcome == Errc::shutting_down);
}

TEST_CASE("a leave handles all received messages if its time suffices") {
    Leaver node(1'000, GENERATE(Duration(35s), no_timeout), false, /*are_on_topic=*/GENERATE(false, true));
    node.run_until([&] { return node.other->member_count() == 1; });
    CHECK(node.clock->now() - node.called < 18s);
    node.run_until_left();
    CHECK_FALSE(*node.outcome);
    CHECK(node.handled == 1'000);
    CHECK(node.taken < 31s);
}

TEST_CASE("a leave works until its timeout, and then says how many received messages it has given up") {
    Leaver node(1'000, 8s, false, /*are_on_topic=*/GENERATE(false, true));
    node.run_until_left();
    CHECK(*node.outcome == Errc::timed_out);
    CHECK(node.text == "the node has left, but has given up " + std::to_string(1'000 - node.handled) +
                           " received messages");
    CHECK(node.taken >= 8s);
    CHECK(node.taken < 8s + 200ms);
    CHECK(node.other->member_count() == 1);
}

TEST_CASE("a flood that follows the announcement does not prolong a leave") {
    const bool are_on_topic = GENERATE(false, true);
    Leaver node(500, no_timeout, false, are_on_topic);
    node.run_until([&] { return node.seen.size() > 450; });
    node.send_jobs(500, are_on_topic);
    node.run_until_left();
    CHECK_FALSE(*node.outcome);
    CHECK(node.handled >= 500);
    CHECK(node.handled < 510);
}

// The late streams stand for those that the system still holds when the announcement has ended.
TEST_CASE("a leave that is behind with streams finishes those that it reads within a round trip") {
    Leaver node(10, no_timeout);
    for (int i = 0; i < 50; ++i) node.send_stream("job");
    node.send_leave();  // the announcement ends when the last other member is gone
    node.run_until([&] { return node.slow->member_count() == 0; });
    const TimePoint announced = node.clock->now();
    node.run_until([&] { return node.clock->now() > announced + 200ms; });
    for (int i = 0; i < 20; ++i) node.send_stream("late");
    node.run_until([&] { return node.clock->now() > announced + 1s; });
    for (int i = 0; i < 20; ++i) node.send_stream("too late");
    node.run_until_left();
    CHECK_FALSE(*node.outcome);
    CHECK(std::ranges::count(node.seen, "late") == 20);
    CHECK(std::ranges::count(node.seen, "too late") < 5);
}

TEST_CASE("a node that leaves reads streams ahead of a handler that is only a little slow") {
    Leaver node(2, no_timeout);
    node.work = 5ms;
    for (std::uint64_t read = 3; read <= 60; ++read) {
        node.send_stream("job");
        node.run_until([&] { return node.slow->stats().user_messages_received == read; });
    }
    CHECK(node.seen.size() < 20);
    node.run_until_left();
    CHECK_FALSE(*node.outcome);
    CHECK(node.handled == 60);
}

TEST_CASE("a cancel or a shutdown ends a leave's wait for messages, and the leave reports that") {
    Leaver node(1'000, 1min);
    node.run_until([&] { return node.seen.size() > 100; });
    const bool is_canceled = GENERATE(true, false);
    is_canceled ? node.slow->cancel(node.leave) : node.slow->shutdown();
    node.run_until_left();
    CHECK(*node.outcome == (is_canceled ? Errc::operation_canceled : Errc::shutting_down));
    CHECK(node.handled < 110);
}

struct SlowMetadata final : Delegate {
    explicit SlowMetadata(std::function<void()> work_) : work(std::move(work_)) {}
    Bytes node_meta(std::size_t) override {
        work();
        return {};
    }
    const std::function<void()> work;
};

TEST_CASE("the log names the kind of a callback that holds up the node") {
    Pair pair;
    pair.work = 1s;
    bool has_started = false;
    const auto work = [&] { pair.take(has_started ? 1s : 0s); };
    Config config = pair.slow_config();
    config.delegate = std::make_shared<SlowMetadata>(work);
    config.on_message["t"] = [&](const TopicMessage&) { work(); };
    config.on_request["t"] = [&](const TopicRequest&) { work(); };
    pair.start(pair.server.create(config));
    has_started = true;
    const auto ignore = [](std::error_code, const auto&...) {};
    const std::map<std::string, std::function<void()>> causes{
        {"on_event", [&] { pair.send_messages(1); }},
        {"on_message", [&] { REQUIRE(pair.other->post("slow", "t", "x")); }},
        {"on_request", [&] { pair.other->start_request("slow", "t", "x", 1h, SendMode::automatic, ignore); }},
        {"Delegate", [&] { pair.slow->start_update_metadata(1h, ignore); }},
        {"Completion", [&] { pair.slow->defer([&](std::error_code) { work(); }); }},
    };
    for (const auto& [kind, cause] : causes) {
        CAPTURE(kind);
        pair.take(1min);
        pair.warnings.clear();
        cause();
        pair.server.poll();
        const std::string line = "callbacks have held up this node for 1000 ms, mostly " + kind + ';';
        CHECK(std::ranges::count_if(pair.warnings, [&](auto& said) { return said.starts_with(line); }) == 1);
    }
}

struct SlowMetrics final : MetricsSink {
    void counter(std::string_view, std::uint64_t, MetricLabels) override { work(); }
    void gauge(std::string_view, double, MetricLabels) override { work(); }
    void sample(std::string_view, double, MetricLabels) override { work(); }
    std::function<void()> work = [] {};
};

TEST_CASE("the log names a sink of metrics that makes the node miss its deadlines") {
    Pair pair;
    const auto sink = std::make_shared<SlowMetrics>();
    Config config = pair.slow_config();
    config.metrics = sink;
    pair.start(pair.server.create(config));
    int slow_calls = 20;
    sink->work = [&] { pair.take(slow_calls-- > 0 ? 1s : 0s); };
    pair.send_messages(1);
    pair.server.poll();
    for (int i = 0; i < 10; ++i, pair.server.poll()) pair.clock->advance(pair.clock->now());
    sink->work = [] {};
    const auto names_sink = [](const std::string& line) {
        return line.find("mostly MetricsSink;") != line.npos;
    };
    CHECK(std::ranges::count_if(pair.warnings, names_sink) == 1);
}

TEST_CASE("a node reads its socket to the end between two calls of a slow handler") {
    const auto clock = std::make_shared<HandClock>();
    Server server;
    std::vector<std::uint64_t> received_at_call;
    LoopbackNode sender("sender");
    Config config = quick_config("slow");
    config.clock = clock;
    constexpr std::uint64_t burst = 200;  // more than three reads, and less than a stock buffer
    config.on_event = [&](Memberlist& node, const Event& event) {
        if (!std::holds_alternative<UserMessage>(event)) return;
        received_at_call.push_back(node.stats().datagrams_received);
        clock->jump_to(clock->now() + config.probe_timeout / 10);
    };
    const Memberlist slow = server.create(config);
    server.poll();
    for (std::uint64_t i = 0; i < burst; ++i)
        REQUIRE(sender->send_best_effort(slow.local_node(), as_bytes("x")));
    REQUIRE(eventually([&] { return sender->stats().datagrams_sent == burst; }));
    REQUIRE(server.run_until([&] { return received_at_call.size() == burst; }));
    CHECK(received_at_call[1] == burst);
}

// A Serf node whose on_event takes `work` for each of 30 user events.
struct SlowSerf : Pair {
    explicit SlowSerf(Duration time) {
        serf::Config config = serf::Config::lan();
        config.node = slow_config();
        config.on_event = [this, time](const serf::Event& event) {
            const auto* const user = std::get_if<serf::UserEvent>(&event);
            if (user == nullptr) return;
            seen.push_back(user->name);
            take(time);
        };
        node = server.create(config);
        for (int i = 0; i < 30; ++i) {
            sent.push_back(std::to_string(i));
            REQUIRE(node->user_event(sent.back()));
        }
    }

    std::optional<serf::Serf> node;
    Texts sent;
};

TEST_CASE("Serf's events wait for a slow on_event, in order, and the node works meanwhile") {
    SlowSerf slow(50ms);
    slow.run_until_seen(1);
    std::size_t seen_at_task = 0;
    Memberlist(slow.node->memberlist()).defer([&](std::error_code) { seen_at_task = slow.seen.size(); });
    slow.server.poll();
    CHECK(seen_at_task < 5);
    CHECK(slow.seen == slow.sent);
    CHECK(slow.warnings.empty());
}

TEST_CASE("a shutdown reports Serf's events that wait") {
    SlowSerf slow(50ms);
    slow.run_until_seen(2);
    slow.node->shutdown();
    slow.server.poll();
    CHECK(slow.seen == slow.sent);
    CHECK(slow.warnings.empty());
}

TEST_CASE("the log names Serf's on_event when a single call holds up the node") {
    SlowSerf slow(550ms);
    slow.server.poll();
    REQUIRE_FALSE(slow.warnings.empty());
    CHECK(slow.warnings[0].starts_with("callbacks have held up this node for 550 ms, mostly on_event;"));
}

TEST_CASE("a node that has stopped says nothing of the slow callbacks of its shutdown") {
    Pair pair;
    pair.start(pair.server.create(pair.slow_config()));
    bool has_ended = false;
    pair.slow->start_timer(1h, [&](std::error_code) {
        pair.take(1s);
        has_ended = true;
    });
    pair.slow->shutdown();
    pair.server.poll();
    CHECK(has_ended);
    CHECK(pair.warnings.empty());
}

TEST_CASE("a transport's full inbox gets one warning, and then lines at debug level") {
    Pair pair;
    pair.start(pair.server.create(pair.slow_config()));
    NodePort port = pair.board->find(pair.slow->bound_address()).value();
    for (int i = 0; i < 3; ++i) {
        REQUIRE_FALSE(port.received(pair.other->bound_address(), Bytes(65'536)));
        pair.server.poll();
    }
    CHECK(pair.warnings == Texts{"the transport's inbox is full, dropped 1 packets and 0 streams"});
}

}  // namespace
}  // namespace memberlist::test::slow_callbacks_test
