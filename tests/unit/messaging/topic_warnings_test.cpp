// What the log says about broadcasts that arrive too late or too early.
#include <algorithm>

#include "messaging/topic_envelope.hpp"
#include "support/catch.hpp"
#include "support/log_recorder.hpp"
#include "support/messaging_host.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

// The topics of a node, with members that send broadcasts.
class LateBroadcasts {
public:
    LateBroadcasts() { topics_.expire(TimePoint(1s)); }

    // A new member sends two broadcasts. The newer one arrives first, and the older one twice.
    void receive(TimePoint now, std::uint64_t newer, std::uint64_t older, std::string_view key = {}) {
        Node joined;
        joined.name = "m" + std::to_string(++members_);
        for (const std::uint64_t number : {newer, older, older}) {
            const messaging::TopicEnvelope envelope{
                .topic = "news", .sender = joined.name, .number = number, .key = key, .payload = {}};
            UserMessage message{messaging::encode_topic_envelope(envelope), {}};
            REQUIRE(topics_.receiver().on_message(now, message));
        }
        topics_.expire(now);
    }

    messaging::Messaging& topics() { return topics_; }
    DropCounters drops() const { return context_.drops(); }
    const LogRecorder& log() const { return log_; }
    std::ptrdiff_t warnings() const {
        return std::count_if(log_.lines.begin(), log_.lines.end(), [](const std::string& line) {
            return line.starts_with("[WARN] memberlist: broadcasts of m");
        });
    }

private:
    LogRecorder log_;
    MessagingHost host_;
    messaging::Context context_{Config(), {}, host_, Telemetry(log_.logger())};
    messaging::Messaging topics_{context_, 1'000};
    std::uint64_t members_ = 0;
};

}  // namespace

TEST_CASE("the log names a member whose broadcasts are dropped as old, once") {
    LateBroadcasts late;
    late.receive(TimePoint(1s), 1'000'000, 1);
    CHECK(late.drops()[Errc::stale_broadcast] == 2);
    CHECK(late.warnings() == 1);
    CHECK(
        late.log().has("[WARN] memberlist: broadcasts of m1 are dropped, because newer ones have arrived "
                       "from it; its clock may have been set back"));
}

TEST_CASE("the log does not blame a member for a broadcast that its newer one has replaced") {
    LateBroadcasts late;
    late.receive(TimePoint(1s), 1'000'001, 1'000'000, "load");
    CHECK(late.warnings() == 0);
    CHECK(late.drops()[Errc::stale_broadcast] == 1);
    late.receive(TimePoint(1s), 1'000'000, 1, "load");
    CHECK(late.warnings() == 1);
}

TEST_CASE("however many members send old broadcasts, the log names a limited number of them per second") {
    LateBroadcasts late;
    for (int member = 1; member <= 300; ++member) late.receive(TimePoint(1s), 1'000'000, 1);
    CHECK(late.warnings() == LogLimit::lines_max);
    late.topics().expire(TimePoint(2s));
    CHECK(late.log().has("[WARN] memberlist: 200 log lines about peers were withheld"));
    late.receive(TimePoint(2s), 1'000'000, 1);
    CHECK(late.warnings() == LogLimit::lines_max + 1);
}

TEST_CASE("broadcasts from more than a day ahead get one warning a minute, whoever sends them") {
    constexpr std::uint64_t two_days = 48 * 3'600'000'000;
    LateBroadcasts late;
    late.receive(TimePoint(1s), two_days + 1, two_days);
    late.receive(TimePoint(60s), two_days + 1, two_days);
    CHECK(late.drops()[Errc::future_broadcast] == 6);
    CHECK(late.warnings() == 1);
    CHECK(
        late.log().has("[WARN] memberlist: broadcasts of m1 are dropped, because our clock is more than a "
                       "day behind, or its clock more than a day ahead"));
    late.receive(TimePoint(61s), two_days + 1, two_days);
    CHECK(late.warnings() == 2);
}
