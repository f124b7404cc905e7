// Callbacks throw on a node's own thread.
#include <stdexcept>

#include "unit/net/loopback_node.hpp"

namespace memberlist::test::logged_exceptions_test {
namespace {

using Texts = std::vector<std::string>;

// Read `errors` only after the node's shutdown.
Config logging_to(Texts& errors) {
    Config config = quick_config("a");
    config.log_level = LogLevel::error;
    config.log = [&errors](const LogRecord& record) { errors.push_back(render(record)); };
    return config;
}

TEST_CASE("a node logs the exception of a handler, and handles the next message") {
    Texts errors;
    std::atomic<int> limit = 0;
    Config config = logging_to(errors);
    config.on_message["limit"] = [&](const TopicMessage& message) {
        if (as_text(message.payload) != "7") throw std::invalid_argument("not a\nnumber");
        limit = 7;
    };
    Memberlist node = Memberlist::create(config).value();
    for (const char* const text : {"none", "7"}) REQUIRE(node.post("a", "limit", text));
    CHECK(eventually([&] { return limit == 7; }));
    node.shutdown();
    REQUIRE(errors.size() == 1);
    CHECK(errors[0] == R"(a callback (on_message) threw: "not a\x0anumber")");
}

TEST_CASE("a node survives exceptions from its first event, a task and its last completion") {
    struct Mishap {};
    Texts errors;
    Config config = logging_to(errors);
    config.on_event = [](const Event&) { throw Mishap(); };
    Memberlist node = Memberlist::create(config).value();
    const auto fail = [](std::error_code) { throw std::runtime_error("oh"); };
    node.defer(fail);
    node.start_timer(std::chrono::hours(1), fail);
    CHECK(node.ping(node.local_node()));
    node.shutdown();
    CHECK(errors == Texts{R"(a callback (on_event) threw: "not a std::exception")",
                          "a callback (Completion) threw: oh", "a callback (Completion) threw: oh"});
}

TEST_CASE("an update of the metadata fails if the delegate throws") {
    struct Fickle final : Delegate {
        Bytes node_meta(std::size_t) override {
            if (std::exchange(was_asked, true)) throw std::runtime_error("oh");
            return to_bytes("first");
        }
        bool was_asked = false;
    };
    Config config = quick_config("a");
    config.delegate = std::make_shared<Fickle>();
    Memberlist node = Memberlist::create(config).value();
    CHECK(node.update_metadata().error().detail == "Delegate::node_meta() threw an exception");
    CHECK(as_text(node.local_node().meta) == "first");
}

TEST_CASE("a log sink that throws is not told of that") {
    int calls = 0;
    Config config = quick_config("a");
    config.log_level = LogLevel::error;
    config.log = [&](const LogRecord&) { throw std::runtime_error(std::to_string(++calls)); };
    config.on_event = [](const Event&) { throw std::runtime_error("oh"); };
    Memberlist node = Memberlist::create(config).value();
    CHECK(node.ping(node.local_node()));
    node.shutdown();
    CHECK(calls == 1);
}

TEST_CASE("a flood of exceptions does not become a flood of log lines") {
    struct StoppedClock final : Clock {
        TimePoint now() override { return TimePoint(std::chrono::hours(1)); }
    };
    Texts errors;
    Config config = logging_to(errors);
    config.clock = std::make_shared<StoppedClock>();
    Memberlist node = Memberlist::create(config).value();
    for (int i = 0; i < 1'000; ++i) node.defer([](std::error_code) { throw std::runtime_error("oh"); });
    node.shutdown();
    CHECK(errors.size() == 100);
}

}  // namespace
}  // namespace memberlist::test::logged_exceptions_test
