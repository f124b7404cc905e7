#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

// No probe is due in these tests, so every ping is a verification.
core::SwimConfig slow_probes() {
    core::SwimConfig config;
    config.probe_interval = 10h;
    config.push_pull_interval = 0s;
    return config;
}

std::string address_number(int i) {
    return "10.1." + std::to_string(i / 250) + "." + std::to_string(i % 250 + 1) + ":7946";
}

struct Verifier : SwimScript {
    explicit Verifier(const core::SwimConfig& config = slow_probes()) : SwimScript(config) {}

    // A node at `address` joins us, through a sidecar.
    void accept_join(std::string_view name, const SocketAddress& address) {
        const Bytes versions{1, 5, 2, 0, 0, 0};
        const wire::PushPull table{.join = true,
                                   .nodes = {{.name = name,
                                              .address = address.ip.wire_bytes(),
                                              .port = address.port,
                                              .meta = {},
                                              .incarnation = 1,
                                              .state = static_cast<std::int64_t>(NodeState::alive),
                                              .versions = BytesView(versions)}},
                                   .user_state = {}};
        core::TableMerge merge(true, StreamRole::accepted);
        const auto merged = swim.merge(now, at("127.0.0.6:50000"), table, merge, effects);
        REQUIRE((merged && *merged));
        collect();
    }
    void answer(const core::StartStreamPing& ping) { swim.on_stream_ack(now, ping.to, ping.seq_no, effects); }
};

}  // namespace

TEST_CASE("a node that joins us is pinged at once over a stream, which uses up none of its gossip") {
    Verifier s;
    s.accept_join("n2", SwimScript::address_of("n2"));
    CHECK(s.sent.empty());
    REQUIRE(s.stream_pings.size() == 1);
    const core::StartStreamPing ping = s.stream_pings[0];
    CHECK(ping.to == SwimScript::address_of("n2"));
    CHECK_FALSE(s.member("n2").has_answered);
    SECTION("it answers") {
        s.answer(ping);
        CHECK(s.member("n2").has_answered);
    }
    SECTION("it answers after it has moved") {
        s.dead("n2", 1, "n2");
        s.alive("n2", 2, "10.6.6.6:7946");
        s.answer(ping);
        CHECK_FALSE(s.member("n2").has_answered);
    }
    CHECK(s.swim.state().acks.all().empty());
}

TEST_CASE("a member known from gossip gets no ping before its probe") {
    Verifier s;
    s.alive("n2");
    s.run_for(1min);
    CHECK(s.sent_of(wire::MessageType::ping).empty());
    CHECK(s.stream_pings.empty());
}

TEST_CASE("at most 64 joiners are verified in 64 probe intervals, and silent ones are not awaited") {
    auto config = slow_probes();
    config.probe_interval = 1s;
    Verifier s(config);
    const auto pings_for_joins = [&](int first, int count) {
        s.stream_pings.clear();
        for (int i = first; i < first + count; ++i)
            s.accept_join("j" + std::to_string(i), at(address_number(i)));
        return s.stream_pings.size();
    };
    CHECK(pings_for_joins(0, 100) == 64);
    s.run_for(63s);
    CHECK(s.swim.state().acks.count(core::PingPurpose::joiner) == 0);
    CHECK(pings_for_joins(100, 100) == 0);
    s.run_for(1s);
    CHECK(pings_for_joins(200, 100) == 64);
}

TEST_CASE("a node that does not heal, or has left, verifies nobody") {
    auto config = slow_probes();
    const bool has_left = GENERATE(false, true);
    if (!has_left) config.heal_interval = 0s;
    Verifier s(config);
    if (has_left) s.swim.leave(s.now, OpId{1}, s.effects);
    s.accept_join("n2", SwimScript::address_of("n2"));
    CHECK(s.stream_pings.empty());
}
