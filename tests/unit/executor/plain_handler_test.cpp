// The warning about a handler without an executor.
#include <asio/use_future.hpp>

#include "unit/executor/server.hpp"

namespace memberlist::test::plain_handler_test {
namespace {

Config counting_warnings(int& warnings) {
    Config config = quick_config("a");
    config.log = [&warnings](const LogRecord& record) {
        if (record.level == LogLevel::warn && render(record).find("bind_executor") != std::string::npos)
            ++warnings;
    };
    return config;
}

TEST_CASE("a node on an executor warns once about plain handlers, and about no others") {
    const bool reads_events = GENERATE(true, false);
    int warnings = 0;
    std::atomic<int> elsewhere = 0;
    const auto plain = [&elsewhere, home = std::this_thread::get_id()](const auto&...) {
        if (std::this_thread::get_id() != home) ++elsewhere;
    };
    Server server;
    Memberlist node = server.create(counting_warnings(warnings));
    const std::array streams{node.events(), node.events()};
    async_wait_until_ready(node, 1h, asio::bind_executor(server.context, plain));
    async_wait_until_ready(node, 1h, asio::bind_executor(asio::system_executor(), plain));
    const auto future = async_wait_until_ready(node, 1h, asio::use_future);
    STATIC_REQUIRE_FALSE(detail::standalone_asio::is_plain_handler<asio::detail::detached_handler>);
    REQUIRE(server.run_until([&] { return elsewhere == 1; }));
    future.wait();
    CHECK(warnings == 0);

    for (const EventStream& events : streams) {
        reads_events ? async_next(events, plain) : async_wait_until_ready(node, 1h, plain);
    }
    REQUIRE(server.run_until([&] { return elsewhere == 3; }));
    CHECK(warnings == 1);
}

TEST_CASE("a node with a thread of its own does not warn about plain handlers") {
    int warnings = 0;
    std::atomic<bool> is_done = false;
    Memberlist node = Memberlist::create(counting_warnings(warnings)).value();
    async_wait_until_ready(node, 1h, [&](std::error_code) { is_done = true; });
    REQUIRE(eventually([&] { return is_done.load(); }));
    node.shutdown();
    CHECK(warnings == 0);
}

}  // namespace
}  // namespace memberlist::test::plain_handler_test
