// What a node logs if it reaches the members, but they do not reach it.
#include "support/catch.hpp"
#include "support/log_recorder.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

// Which of our pings get their ack in a packet. Pings over streams always get theirs.
enum class AckedPings : std::uint8_t { none, without_address, all };

struct ProbingNode {
    explicit ProbingNode(const core::SwimConfig& config = {}) : script(config, {}, 1, recorder.logger()) {
        script.alive("n2");
    }

    void step(AckedPings acked) {
        script.run_for(100ms);
        for (const auto& ping : std::exchange(script.stream_pings, {}))
            script.swim.on_stream_ack(script.now, ping.to, ping.seq_no, script.effects);
        script.collect();
        for (const Sent& sent : std::exchange(script.sent, {})) {
            if (sent.type() != wire::MessageType::ping) continue;
            const auto ping = sent.as<wire::Ping>();
            const bool is_test = ping.source.address.bytes.empty();
            test_pings += is_test ? 1 : 0;
            if (acked == AckedPings::all || (is_test && acked == AckedPings::without_address))
                script.message(wire::Ack{.seq_no = ping.seq_no, .payload = {}}, "10.0.0.2:7946");
        }
    }
    void run_for(Duration time, AckedPings acked) {
        for (const TimePoint end = script.now + time; script.now < end;) step(acked);
    }
    std::ptrdiff_t warnings(std::string_view words = "") const {
        return std::ranges::count_if(recorder.lines, [&](const std::string& line) {
            return line.starts_with("[WARN]") && line.find(words) != std::string::npos;
        });
    }

    LogRecorder recorder;
    SwimScript script;
    int test_pings = 0;
};

}  // namespace

TEST_CASE("a wrong advertised address is named, and UDP is not blamed", "[core][log]") {
    ProbingNode node;
    node.run_for(30s, AckedPings::without_address);
    CHECK(node.warnings("n2 does not reach this node at 10.0.0.1:7946") == 1);
    CHECK(node.warnings() == 1);
    CHECK(node.test_pings == 2);
}

TEST_CASE("blocked UDP costs four test pings, and the address is not blamed", "[core][log]") {
    ProbingNode node;
    const int lucky_answers = GENERATE(0, 1);
    for (int i = 0; i < 100 && node.test_pings < lucky_answers; ++i) node.step(AckedPings::without_address);
    node.run_for(30s, AckedPings::none);
    CHECK(node.warnings("UDP probes failed") > 0);
    CHECK(node.warnings("advertises") == 0);
    CHECK(node.test_pings == 4);
}

TEST_CASE("stray acks are no answers to test pings", "[core][log]") {
    ProbingNode node;
    for (const std::uint32_t seq_no : {1U, 2U})
        node.script.message(wire::Ack{.seq_no = seq_no, .payload = {}});
    node.run_for(10s, AckedPings::none);
    CHECK(node.warnings("UDP probes failed") > 0);
    CHECK(node.warnings("advertises") == 0);
}

TEST_CASE("an advertised address that has worked is never tested or blamed", "[core][log]") {
    ProbingNode node;
    node.run_for(3s, AckedPings::all);
    node.run_for(30s, AckedPings::without_address);
    CHECK(node.test_pings == 0);
    CHECK(node.warnings("UDP probes failed") > 0);
    CHECK(node.warnings("advertises") == 0);
}

TEST_CASE("a node to which nobody connects for ten minutes asks once about its firewall", "[core][log]") {
    core::SwimConfig config;
    config.push_pull_interval = GENERATE(5s, 30s);
    ProbingNode node(config);
    node.run_for(9min, AckedPings::all);
    CHECK(node.warnings() == 0);
    const bool is_dialed = GENERATE(false, true);
    if (is_dialed) node.script.swim.counters().count<&Stats::streams_accepted>();
    node.run_for(5min, AckedPings::all);
    CHECK(node.warnings("let TCP in to 10.0.0.1:7946") == (is_dialed ? 0 : 1));
}
