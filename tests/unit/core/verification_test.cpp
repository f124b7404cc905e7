#include "core/rules/verification.hpp"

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
    explicit Verifier(const core::SwimConfig& config = slow_probes()) : SwimScript(Verifying{}, config) {}

    // A node at `address` joins us, from another port of that address.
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
        const auto merged =
            swim.merge(now, {.ip = address.ip, .port = 50'000, .scope_id = 0}, table, merge, effects);
        REQUIRE((merged && *merged));
        collect();
    }
    // Gossips that many invented members, each after the gossip about the last has ended.
    void forge(int count) {
        for (int i = 0; i < count; ++i) {
            alive("forged" + std::to_string(i), 1, address_number(i));
            run_for(2s);
        }
    }
    std::vector<Sent> pings() const { return sent_of(wire::MessageType::ping); }
    void answer(const Sent& ping, std::string_view from) {
        message(wire::Ack{.seq_no = ping.as<wire::Ping>().seq_no, .payload = {}}, from);
    }
};

}  // namespace

TEST_CASE("a node that joins us is pinged at once, and only a timely ack from its address counts") {
    Verifier s;
    s.accept_join("n2", SwimScript::address_of("n2"));
    REQUIRE(s.sent.size() == 1);
    const Sent ping = s.pings().at(0);
    CHECK(ping.to == SwimScript::address_of("n2"));
    CHECK_FALSE(s.member("n2").has_answered);
    SECTION("from its address") {
        s.answer(ping, "10.0.0.2:7946");
        CHECK(s.member("n2").has_answered);
    }
    SECTION("from elsewhere") {
        s.answer(ping, "10.0.0.3:7946");
        CHECK_FALSE(s.member("n2").has_answered);
    }
    SECTION("too late") {
        s.run_for(1s);
        s.answer(ping, "10.0.0.2:7946");
        CHECK_FALSE(s.member("n2").has_answered);
    }
    SECTION("after it has moved") {
        s.dead("n2", 1, "n2");
        s.alive("n2", 2, "10.6.6.6:7946");
        s.answer(ping, GENERATE("10.6.6.6:7946", "10.0.0.2:7946"));
        CHECK_FALSE(s.member("n2").has_answered);
    }
}

TEST_CASE("only the ack to the first ping of our seed, right after the join, carries no gossip") {
    Verifier s;
    const auto messages_in_answer = [&](std::string_view from) {
        s.alive("n9", static_cast<std::uint32_t>(s.swim.state().counters.alive_messages + 1));
        s.sent.clear();
        s.message(wire::Ping{.seq_no = 7, .node = {}, .source = {}}, from);
        return s.sent.size();
    };
    s.swim.on_join_sent(s.now, at("10.0.0.2:7946"));
    SECTION("in time") {
        CHECK(messages_in_answer("10.0.0.3:7946") > 1);
        CHECK(messages_in_answer("10.0.0.2:7946") == 1);
        CHECK(messages_in_answer("10.0.0.2:7946") > 1);
    }
    SECTION("later") {
        s.run_for(1s);
        CHECK(messages_in_answer("10.0.0.2:7946") > 1);
    }
}

TEST_CASE("a member known from gossip gets one ping after that gossip, and its silence has no effect") {
    Verifier s;
    s.run_for(1s);
    s.alive("n2");
    s.run_for(200ms);
    CHECK(s.pings().empty());
    s.run_for(1s);
    CHECK(s.pings().size() == 1);
    s.alive("n2", 2);
    s.run_for(10min);
    CHECK(s.pings().size() == 1);
    CHECK(s.stream_pings.empty());
    CHECK(s.member("n2").state == NodeState::alive);
}

TEST_CASE("the ping also waits for the application's gossip") {
    struct Talker final : Delegate {
        std::vector<Bytes> broadcasts(std::size_t /*overhead*/, std::size_t /*limit*/) override {
            return queued;
        }
        std::vector<Bytes> queued{to_bytes("news")};
    } talker;
    SwimScript s(SwimScript::Verifying{}, slow_probes(), {.delegate = &talker});
    s.alive("n2");
    s.run_for(10s);
    CHECK(s.sent_of(wire::MessageType::ping).empty());
    talker.queued.clear();
    s.run_for(1s);
    CHECK(s.sent_of(wire::MessageType::ping).size() == 1);
}

TEST_CASE("gossip that never ends delays the ping by two probe intervals") {
    const auto pings_after = [](Duration time, bool verifies) {
        core::SwimConfig config;
        config.retransmit_mult = 1'000;
        config.verifies_new_members = verifies;
        Verifier s(config);
        s.alive("n2");
        s.run_for(time);
        return s.pings().size();
    };
    CHECK(pings_after(1999ms, true) == pings_after(1999ms, false));
    CHECK(pings_after(2200ms, true) == pings_after(2200ms, false) + 1);
}

TEST_CASE("forged members use up half of the burst of pings, and joins the other half") {
    Verifier s;
    s.forge(2'000);
    CHECK(s.pings().size() == 32);
    for (int i = 2; i < 102; ++i) {
        const std::string name = "n" + std::to_string(i);
        s.accept_join(name, SwimScript::address_of(name));
    }
    CHECK(s.pings().size() == 64);
}

TEST_CASE("after the burst, one new member is verified per probe interval") {
    auto config = slow_probes();
    config.probe_interval = 1s;
    Verifier s(config);
    const auto pings_for_joins = [&](int first, int count) {
        s.sent.clear();
        for (int i = first; i < first + count; ++i)
            s.accept_join("j" + std::to_string(i), at(address_number(i)));
        return s.pings().size();
    };
    CHECK(pings_for_joins(0, 100) == 64);
    s.run_for(3s);
    CHECK(pings_for_joins(100, 100) == 3);
}

TEST_CASE("verification schedules no timer") {
    Verifier s;
    SwimScript plain(slow_probes());
    s.accept_join("n2", SwimScript::address_of("n2"));
    CHECK(s.swim.state().timers.size() == plain.swim.state().timers.size());
}

TEST_CASE("a node that does not heal, or has left, verifies nobody") {
    auto config = slow_probes();
    const bool has_left = GENERATE(false, true);
    if (!has_left) config.heal_interval = 0s;
    Verifier s(config);
    if (has_left) s.swim.leave(s.now, OpId{1}, s.effects);
    s.accept_join("n2", SwimScript::address_of("n2"));
    s.run_for(1s);
    CHECK(s.pings().empty());
}
