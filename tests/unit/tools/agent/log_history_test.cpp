#include "agent/events/log_history.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

TEST_CASE(
    "of a flood of debug lines, clients get some per second, all warnings, and the number of the others",
    "[tools]") {
    LogHistory log;
    const LogSink sink = log.keep([](const LogRecord&) {});
    const auto write = [&](LogLevel level, int second) {
        sink({level,
              "ignoring a message",
              {},
              "a",
              std::chrono::system_clock::time_point(std::chrono::seconds(second))});
    };
    LogReader reader = LogReader::create(log, "debug").value();
    write(LogLevel::debug, 1);
    CHECK(reader.next().size() == 1);
    for (int i = 0; i < 1'000; ++i) write(LogLevel::debug, 2);
    write(LogLevel::warn, 2);
    write(LogLevel::debug, 3);
    const std::vector<std::string> lines = reader.next();
    REQUIRE(lines.size() == 256 + 3);
    CHECK_THAT(lines[256], Catch::Contains("744 log lines of any level were dropped here"));
}

}  // namespace memberlist::agent
