#include "core/state/peer_log.hpp"

#include "support/catch.hpp"
#include "support/log_recorder.hpp"

using namespace memberlist;
using core::PeerLog;

namespace {

struct LoggedBytes {
    test::LogRecorder recorder;
    Logger logger = recorder.logger();
    Metrics metrics;
    DropMeter drops{metrics};
    PeerLog log{logger, drops};

    std::size_t bytes() const {
        std::size_t sum = 0;
        for (const std::string& line : recorder.lines) sum += line.size();
        return sum;
    }
};

}  // namespace

TEST_CASE("long lines use up the log budget for peers sooner than short ones", "[core][log]") {
    LoggedBytes logged;
    // Each byte is shown as four.
    const std::string name(1'000'000, '\n');
    for (int i = 0; i < 200; ++i)
        logged.log.say(LogLevel::warn, "m", {{"a", name}, {"b", name}, {"c", name}, {"d", name}});
    const std::size_t lines = logged.recorder.lines.size();
    CHECK(lines < PeerLog::lines_max);
    CHECK(logged.bytes() >= PeerLog::bytes_max);
    CHECK(logged.bytes() < PeerLog::bytes_max + 3'000);

    logged.log.renew();
    CHECK(logged.recorder.has("[WARN] memberlist: " + std::to_string(200 - lines) +
                              " log lines about peers were withheld"));
    logged.log.say(LogLevel::warn, "again", {});
    CHECK(logged.recorder.has("[WARN] memberlist: again"));
}

TEST_CASE("nonsense from peers does not displace log lines about failed members", "[core][log]") {
    LoggedBytes logged;
    for (int i = 0; i < 200; ++i) logged.log.say(LogLevel::warn, "nonsense", {});
    logged.log.announce(LogLevel::info, "n2 has failed", {});
    CHECK(logged.recorder.has("[INFO] memberlist: n2 has failed"));
    for (int i = 0; i < 200; ++i) logged.log.announce(LogLevel::info, "n3 has failed", {});
    CHECK(logged.recorder.lines.size() == 2 * PeerLog::lines_max);
    logged.log.renew();
    CHECK(logged.recorder.has("[WARN] memberlist: 201 log lines about peers were withheld"));
}

TEST_CASE("a line below the log level is neither written nor withheld", "[core][log]") {
    test::LogRecorder recorder;
    const Logger logger([&](const LogRecord& record) { recorder.lines.push_back(render(record)); },
                        LogLevel::error);
    Metrics metrics;
    DropMeter drops{metrics};
    PeerLog log(logger, drops);
    for (int i = 0; i < 200; ++i) log.say(LogLevel::warn, "m", {});
    log.renew();
    CHECK(recorder.lines.empty());
}
