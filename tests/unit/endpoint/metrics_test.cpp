// The metrics of a whole node about datagrams and streams.
#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"
#include "support/metrics_recorder.hpp"
#include "wire/encode.hpp"

using namespace memberlist;
using namespace memberlist::sim;
using namespace memberlist::test;

namespace {

std::shared_ptr<const Keyring> keyring() { return *Keyring::create(Bytes(32, 7)); }

// Two nodes, "n0" and "n1". The recorder measures "n0". No timers run.
struct MeasuredPair {
    explicit MeasuredPair(const Cluster::Customize& customize = {}) {
        const auto quiet = [&](endpoint::EndpointConfig& config, core::Questions& questions) {
            config.swim.probe_interval = 1h;
            config.swim.gossip_interval = 0s;
            config.swim.push_pull_interval = 0s;
            config.swim.verifies_new_members = false;
            config.frame.compression = wire::Compression::none;
            if (customize) customize(config, questions);
        };
        cluster.set_telemetry(recorder.telemetry());
        cluster.start("n0", quiet);
        cluster.set_telemetry(Logger{});
        cluster.start("n1", quiet);
    }

    MetricsRecorder recorder;
    Cluster cluster;
};

void set_label(endpoint::EndpointConfig& config, core::Questions&) { config.frame.label = "blue"; }

void set_key(endpoint::EndpointConfig& config, core::Questions&) { config.frame.keyring = keyring(); }

}  // namespace

TEST_CASE("datagrams are counted in bytes, sent ones without the label header", "[endpoint][metrics]") {
    for (const bool has_label : {false, true}) {
        MeasuredPair pair(has_label ? Cluster::Customize(set_label) : Cluster::Customize());
        REQUIRE(pair.cluster.send_best_effort("n0", "n1", "hello").has_value());
        CHECK(pair.recorder.counted("memberlist.udp.sent") == 11);  // checksum, type byte, payload
        REQUIRE(pair.cluster.send_best_effort("n1", "n0", "hello").has_value());
        pair.cluster.run_for(10ms);
        const double header = has_label ? 2 + 4 : 0;
        CHECK(pair.recorder.counted("memberlist.udp.received") == 11 + header);
    }
}

TEST_CASE("a push/pull that we start is counted as a connection and timed", "[endpoint][metrics]") {
    MeasuredPair pair;
    pair.cluster.join("n0", {"n1"});
    pair.cluster.run_for(1s);
    CHECK(pair.recorder.counted("memberlist.tcp.connect") == 1);
    CHECK(pair.recorder.counted("memberlist.tcp.accept") == 0);
    // Four trips over the virtual network: dial, accept, our state, their state.
    CHECK(pair.recorder.samples("memberlist.pushPullNode") == std::vector<double>{4});
}

TEST_CASE("a push/pull to a dead node is timed, but not counted as a connection", "[endpoint][metrics]") {
    MeasuredPair pair;
    pair.cluster.kill("n1");
    pair.cluster.join("n0", {"n1"});
    pair.cluster.run_for(1s);
    // dial, refusal
    CHECK(pair.recorder.samples("memberlist.pushPullNode") == std::vector<double>{2});
    CHECK(pair.recorder.counted("memberlist.tcp.connect") == 0);
}

TEST_CASE("the push/pull that announces our leave is counted and timed like any other",
          "[endpoint][metrics]") {
    MeasuredPair pair;
    pair.cluster.join("n0", {"n1"});
    pair.cluster.run_for(1s);
    pair.cluster.lose_packets_of("n0", true);
    pair.cluster.begin("n0", endpoint::AnnounceLeave{1s});
    pair.cluster.run_for(110ms);
    CHECK(pair.recorder.counted("memberlist.tcp.connect") == 1 + 1);
    CHECK(pair.recorder.samples("memberlist.pushPullNode") == std::vector<double>(1 + 1, 4));
}

TEST_CASE("the push/pulls that find a lost member again are counted and timed like any other",
          "[endpoint][metrics]") {
    MeasuredPair pair([](auto& config, auto&) { config.swim.heal_interval = 10s; });
    pair.cluster.join("n0", {"n1"});
    pair.cluster.run_for(1s);
    Bytes rumor;
    wire::encode(wire::Dead{.incarnation = 1, .node = "n1", .from = "n9"}, rumor);
    pair.cluster.inject("n0", *SocketAddress::parse("10.9.9.9:7946"), rumor);
    pair.cluster.run_for(10s + 20ms);
    CHECK(pair.cluster.state("n0").counters.heal_attempts == 1);
    // The join took one; now one looks who lives at the address, and one merges.
    CHECK(pair.recorder.counted("memberlist.tcp.connect") == 1 + 2);
    CHECK(pair.recorder.samples("memberlist.pushPullNode") == std::vector<double>(1 + 2, 4));
}

TEST_CASE("an accepted stream is counted, and so are the bytes of the answer", "[endpoint][metrics]") {
    MeasuredPair pair;
    pair.cluster.join("n1", {"n0"});
    pair.cluster.run_for(1s);
    CHECK(pair.recorder.counted("memberlist.tcp.accept") == 1);
    CHECK(pair.recorder.counted("memberlist.tcp.connect") == 0);
    CHECK(pair.recorder.samples("memberlist.pushPullNode").empty());
    const auto state_bytes = pair.recorder.gauges("memberlist.size.local");
    REQUIRE(state_bytes.size() == 1);
    CHECK(pair.recorder.counted("memberlist.tcp.sent") == state_bytes[0]);
    CHECK(pair.recorder.samples("memberlist.size.remote").empty());
}

TEST_CASE("stream bytes are counted without the label header, and a user message is no connection",
          "[endpoint][metrics]") {
    MeasuredPair pair(set_label);
    pair.cluster.begin("n0", endpoint::SendReliable{pair.cluster.node("n1"), to_bytes("hello")});
    pair.cluster.run_for(1s);
    // type, {UserMsgLen: 5}, 5 bytes of payload
    CHECK(pair.recorder.counted("memberlist.tcp.sent") == 19);
    CHECK(pair.recorder.counted("memberlist.tcp.connect") == 0);
}

TEST_CASE("the size of an encrypted stream is reported once, as in its header", "[endpoint][metrics]") {
    MeasuredPair pair(set_key);
    const std::string large(3'000, 'x');  // several pieces
    pair.cluster.begin("n1", endpoint::SendReliable{pair.cluster.node("n0"), to_bytes(large)});
    pair.cluster.run_for(1s);
    const double message = 1 + 1 + 11 + 3 + 3'000;  // type, map, key, number, payload
    CHECK(pair.recorder.samples("memberlist.size.remote") == std::vector<double>{message + 29});
}

TEST_CASE("messages that cannot be decrypted or decoded are counted as drops", "[endpoint][metrics]") {
    MeasuredPair pair(set_key);
    const SocketAddress outsider = *SocketAddress::parse("10.9.9.9:7946");
    pair.cluster.inject("n0", outsider, Bytes(64, 1));
    CHECK(pair.recorder.counted("memberlist.drops", "reason=decrypt_failed") == 1);
    pair.cluster.talk_to("n0", Bytes{6, 0x80});
    CHECK(pair.recorder.counted("memberlist.drops", "reason=not_encrypted") == 1);
    MeasuredPair plain;
    plain.cluster.inject("n0", outsider, Bytes{0, 0xc1});
    CHECK(plain.recorder.counted("memberlist.drops", "reason=malformed_message") == 1);
}
