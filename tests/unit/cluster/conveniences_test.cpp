// Settings and calls that spare the application a delegate, a loop or a conversion.
#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;
using testing::Network;

TEST_CASE("metadata from the configuration is seen by all members, and can be replaced") {
    Network network;
    Config config = named("a");
    config.metadata = to_bytes("standby");
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    REQUIRE(b.join("a"));
    CHECK(as_text(b.find_node("a")->meta) == "standby");
    REQUIRE(a.set_metadata(to_bytes("primary")));
    CHECK(as_text(a.local_node().meta) == "primary");
    network.run_for(1s);
    CHECK(as_text(b.find_node("a")->meta) == "primary");
}

TEST_CASE("metadata that is too long is refused, not cut") {
    Network network;
    Config config = named("a");
    config.metadata = Bytes(513);
    CHECK(network.create(config).error().message() ==
          "config: metadata is 513 bytes long, must be at most 512 bytes long");
    config.metadata = Bytes(512);
    Memberlist a = *network.create(config);
    const auto refused = a.set_metadata(Bytes(513));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message() == "the metadata is 513 bytes long, must be at most 512 bytes long");
    CHECK(a.local_node().meta.size() == 512);
}

TEST_CASE("a handler from the configuration receives messages on its topic") {
    Network network;
    Config config = named("a");
    std::string received;
    config.on_message["news"] = [&](const TopicMessage& message) { received = as_text(message.payload); };
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    REQUIRE(b.join("a"));
    REQUIRE(b.send("a", "news", "hello"));
    network.run_for(1s);
    CHECK(received == "hello");
}

TEST_CASE("a blocking call from a callback names the function to use instead") {
    Network network;
    Memberlist a = create(network, "a");
    Memberlist b = create(network, "b");
    std::string refusal;
    a.on_message("ask", [&](const TopicMessage&) { refusal = a.leave().error().message(); });
    REQUIRE(b.join("a"));
    REQUIRE(b.send("a", "ask", "now"));
    network.run_for(1s);
    CHECK(refusal == "a blocking call from a callback might never return; use start_leave()");
}

TEST_CASE("a moved-from Memberlist answers like one that is shut down") {
    Network network;
    Memberlist a = create(network, "a");
    const Memberlist moved = std::move(a);
    CHECK(moved.member_count() == 1);
    CHECK(a.member_count() == 0);  // NOLINT(bugprone-use-after-move)
    CHECK(a.join("b").error().code == Errc::shutting_down);
    CHECK(a.broadcast("topic", "text").error().code == Errc::shutting_down);
    CHECK(a.local_node().name.empty());
    std::error_code told;
    a.start_leave(1s, [&](std::error_code error) { told = error; });
    CHECK(told == Errc::shutting_down);
    CHECK_FALSE(a.events().next().has_value());
    a.shutdown();
}

TEST_CASE("an operation is canceled with the id that its start returned") {
    Network network;
    Memberlist a = create(network, "a");
    std::error_code told;
    const OpId join = a.start_join({"10.9.9.9"}, no_timeout,
                                   [&](std::error_code error, const JoinSummary&) { told = error; });
    a.cancel(join);
    network.run_for(1ms);
    CHECK(told == Errc::operation_canceled);
}

TEST_CASE("a log record has the node's name and the time on its clock") {
    Network network;
    Config config = named("a");
    std::vector<std::string> seen;
    const auto start = network.time_of_day();
    config.log_level = LogLevel::debug;
    config.log = [&](const LogRecord& record) {
        seen.emplace_back(record.node);
        CHECK(record.time >= start);
        CHECK(record.time <= network.time_of_day());
    };
    Memberlist a = *network.create(config);
    network.run_for(1h);
    static_cast<void>(a.join("10.9.9.9"));
    REQUIRE_FALSE(seen.empty());
    CHECK(std::all_of(seen.begin(), seen.end(), [](const std::string& name) { return name == "a"; }));
}

TEST_CASE("a callback can take a handle to its node, which does not keep the node running") {
    Network network;
    Config config = named("a");
    std::optional<Memberlist> kept;
    std::size_t members = 0;
    config.on_event = [&](Memberlist& node, const Event&) { members = node.member_count(); };
    config.on_message["ask"] = [&](Memberlist& node, const TopicMessage& message) {
        CHECK(node.broadcast("answer", "yes"));
        CHECK(message.sender.name == "b");
        kept = node;
    };
    std::optional<Memberlist> a = *network.create(config);
    Memberlist b = create(network, "b");
    std::string answer;
    b.on_message("answer", [&](const TopicMessage& message) { answer = as_text(message.payload); });
    REQUIRE(b.join("a"));
    REQUIRE(b.send("a", "ask", "?"));
    network.run_for(1s);
    CHECK(members == 2);
    CHECK(answer == "yes");
    REQUIRE(kept);
    a.reset();
    CHECK(kept->join("b").error().code == Errc::shutting_down);
}

TEST_CASE("a timer calls its completion on the node's clock, unless it is canceled") {
    Network network;
    Memberlist a = create(network, "a");
    const TimePoint start = a.now();
    std::vector<std::pair<Duration, std::error_code>> ended;
    const auto note = [&](std::error_code error) { ended.emplace_back(a.now() - start, error); };
    a.start_timer(3s, note);
    a.start_timer(0s, note);
    const OpId canceled = a.start_timer(1s, note);
    network.run_for(500ms);
    a.cancel(canceled);
    network.run_for(5s);
    a.start_timer(-1s, note);
    a.start_timer(std::chrono::hours(24 * 366), note);
    a.start_timer(1h, note);
    network.run_for(0s);
    a.shutdown();
    REQUIRE(ended.size() == 6);
    CHECK(ended[0] == std::pair<Duration, std::error_code>(0s, Errc::ok));
    CHECK(ended[1] == std::pair<Duration, std::error_code>(500ms, Errc::operation_canceled));
    CHECK(ended[2] == std::pair<Duration, std::error_code>(3s, Errc::ok));
    CHECK(ended[3].second == Errc::invalid_argument);
    CHECK(ended[4].second == Errc::invalid_argument);
    CHECK(ended[5].second == Errc::shutting_down);
}

TEST_CASE("block_on waits until the completion is called") {
    Network network;
    Memberlist a = create(network, "a");
    const TimePoint start = a.now();
    CHECK(a.block_on([&](Completion<> done) { a.start_timer(3s, std::move(done)); }));
    CHECK(a.now() - start == 3s);
    const auto failed = a.block_on([&](Completion<> done) { a.start_timer(-1s, std::move(done)); });
    CHECK(failed.error().code == Errc::invalid_argument);
    std::error_code in_callback;
    a.start_timer(0s, [&](std::error_code) {
        in_callback = a.block_on([](const Completion<>&) { FAIL("must not be called"); }).error().code;
    });
    network.run_for(1s);
    CHECK(in_callback == Errc::would_deadlock);
}

TEST_CASE("without topics, every user message reaches the application as it was sent") {
    Network network;
    Config config = named("a");
    config.topics = false;
    Bytes received;
    config.on_event = [&](const Event& event) {
        if (const auto* message = std::get_if<UserMessage>(&event)) received = message->payload;
    };
    Memberlist a = *network.create(config);
    Memberlist b = create(network, "b");
    REQUIRE(b.join("a"));
    REQUIRE(b.send("a", "news", "hello"));
    network.run_for(1s);
    CHECK(as_text(received).substr(1, 3) == "MLT");
    CHECK(a.broadcast("news", "hello").error().code == Errc::invalid_argument);
    CHECK(a.send("b", "news", "hello").error().code == Errc::invalid_argument);
}

TEST_CASE("a leave over a stream carries the application's state") {
    struct Keeper final : Delegate {
        explicit Keeper(std::string text) : state(std::move(text)) {}
        Bytes local_state(bool) override { return to_bytes(state); }
        void merge_remote_state(BytesView remote, bool) override { merged = as_text(remote); }
        std::string state;
        std::string merged;
    };
    Network network;
    Config config = named("a");
    config.delegate = std::make_shared<Keeper>("at work");
    Config other = named("b");
    const auto observer = std::make_shared<Keeper>("");
    other.delegate = observer;
    Memberlist a = *network.create(config);
    Memberlist b = *network.create(other);
    REQUIRE(a.join("b"));
    std::static_pointer_cast<Keeper>(config.delegate)->state = "done";
    REQUIRE(a.leave());
    CHECK(observer->merged == "done");
}
