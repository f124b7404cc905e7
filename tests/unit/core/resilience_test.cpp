// What a node does against false deaths when packets are lost.
#include <set>

#include "core/probing/ping_repeats.hpp"
#include "core/rules/refutation.hpp"
#include "support/catch.hpp"
#include "support/swim_script.hpp"

using namespace memberlist;
using namespace memberlist::test;
using wire::MessageType;

namespace {

core::SwimConfig with(std::uint32_t pings_per_probe, bool answers_accusers) {
    core::SwimConfig config;
    config.pings_per_probe = pings_per_probe;
    config.answers_accusers = answers_accusers;
    return config;
}

core::SwimConfig repeating() { return with(2, false); }

// Neither probes nor gossips.
core::SwimConfig answering() {
    core::SwimConfig config = with(1, true);
    config.gossip_interval = config.push_pull_interval = 0s;
    config.probe_interval = 1000s;
    return config;
}

// Runs until the probe of n2 that begins next has sent `wanted` pings or is over, and returns them
// with their times.
std::vector<std::pair<Sent, TimePoint>> pings_of_next_probe(SwimScript& s, std::size_t wanted) {
    const std::uint64_t probes = s.swim.state().counters.probes;
    std::vector<std::pair<Sent, TimePoint>> pings;
    for (int i = 0; i < 4'000 && pings.size() < wanted; ++i) {
        s.sent.clear();
        s.run_for(1ms);
        if (s.swim.state().counters.probes > probes + 1) break;
        for (const Sent& ping : s.sent_of(MessageType::ping)) pings.emplace_back(ping, s.now);
    }
    return pings;
}

void acknowledge(SwimScript& s, const Sent& ping) {
    s.message(wire::Ack{.seq_no = ping.as<wire::Ping>().seq_no, .payload = {}}, "10.0.0.2:7946");
}

std::size_t answers_to(const SwimScript& s, std::string_view name) {
    return s
        .sent_of(MessageType::alive,
                 [&](const Sent& sent) {
                     return sent.to == SwimScript::address_of(name) && sent.as<wire::Alive>().node == "self";
                 })
        .size();
}

}  // namespace

// --- repeated pings ------------------------------------------------------------------------------

TEST_CASE("an overdue ping is repeated once as long as no packets are lost", "[core][resilience]") {
    SwimScript s(repeating());
    s.alive("n2");
    const auto pings = pings_of_next_probe(s, 10);
    REQUIRE(pings.size() == 2);
    CHECK(pings[1].second - pings[0].second == 250ms);  // half the timeout: no round trip is known
    CHECK(pings[0].first.as<wire::Ping>().seq_no != pings[1].first.as<wire::Ping>().seq_no);
    CHECK(s.member("n2").state == NodeState::suspect);
}

TEST_CASE("a probe of a silent member sends as many pings as configured", "[core][resilience]") {
    const std::uint32_t wanted = GENERATE(1U, 3U, 10U);
    core::SwimConfig config = with(wanted, false);
    config.probe_timeout = 100ms;  // so that there is time for ten pings
    SwimScript s(config);
    s.alive("n2");
    CHECK(pings_of_next_probe(s, 20).size() == wanted);
}

TEST_CASE("a probe sends up to ten pings if the latest answers took several", "[core][resilience]") {
    SwimScript s(repeating());
    s.alive("n2");
    for (int i = 0; i < 20; ++i) acknowledge(s, pings_of_next_probe(s, 2).back().first);
    CHECK(s.member("n2").state == NodeState::alive);
    const auto pings = pings_of_next_probe(s, 20);
    CHECK(pings.size() == 10);
    std::set<std::uint32_t> numbers;
    for (const auto& ping : pings) numbers.insert(ping.first.as<wire::Ping>().seq_no);
    CHECK(numbers.size() == 10);
}

TEST_CASE("the answer to any ping of a probe saves the member, and measures the round trip of that ping",
          "[core][resilience]") {
    struct Listener final : PingDelegate {
        void on_ping_complete(const Node&, Duration round_trip, BytesView) override {
            milliseconds.push_back(round_trip / 1ms);
        }
        std::vector<std::int64_t> milliseconds;
    } listener;
    const std::size_t answered = GENERATE(0U, 1U);
    SwimScript s(repeating(), {.ping = &listener});
    s.alive("n2");
    const auto pings = pings_of_next_probe(s, 2);
    s.run_for(20ms);
    acknowledge(s, pings.at(answered).first);
    CHECK(listener.milliseconds == std::vector<std::int64_t>{answered == 0 ? 270 : 20});
    s.run_for(700ms);
    CHECK(s.member("n2").state == NodeState::alive);
}

TEST_CASE("a member that usually answers late is not pinged again too early", "[core][resilience]") {
    SwimScript s(repeating());
    s.alive("n2");
    for (int i = 0; i < 30; ++i) {
        const auto pings = pings_of_next_probe(s, 1);
        s.run_for(300ms);
        acknowledge(s, pings.at(0).first);
    }
    const auto pings = pings_of_next_probe(s, 2);
    REQUIRE(pings.size() == 2);
    CHECK(pings[1].second - pings[0].second >= 300ms);
}

TEST_CASE("without losses, a ping is repeated late, but before helpers are asked", "[core][resilience]") {
    const auto pause_with = [](Duration probe_timeout) {
        core::SwimConfig config = repeating();
        config.probe_timeout = probe_timeout;
        SwimScript s(config);
        s.alive("n2");
        for (int i = 0; i < 5; ++i) acknowledge(s, pings_of_next_probe(s, 1).at(0).first);
        const auto pings = pings_of_next_probe(s, 2);
        return (pings.at(1).second - pings.at(0).second) / 1ms;
    };
    CHECK(pause_with(500ms) == 200);
    CHECK(pause_with(200ms) == 150);
}

TEST_CASE("only the first ping of a probe carries gossip, and each ping to a suspect the suspicion",
          "[core][resilience]") {
    core::SwimConfig config = repeating();
    config.gossip_interval = 0s;
    SwimScript s(config);
    s.alive("n2");
    const auto messages_with = [&](const Sent& ping) {
        return std::count_if(s.sent.begin(), s.sent.end(),
                             [&](const Sent& other) { return other.packet == ping.packet; });
    };
    CHECK(messages_with(pings_of_next_probe(s, 1).at(0).first) > 1);
    CHECK(messages_with(pings_of_next_probe(s, 1).at(0).first) == 1);  // the same probe goes on
    s.run_for(1s);
    REQUIRE(s.member("n2").state == NodeState::suspect);
    for (int i = 0; i < 2; ++i) {
        pings_of_next_probe(s, 1);
        CHECK(s.sent_of(MessageType::suspect).size() == 1);
    }
}

TEST_CASE("a ping counts as lost after the usual round trip and four deviations", "[core][resilience]") {
    core::PingRepeats repeats;
    CHECK_FALSE(repeats.timeout());
    repeats.on_round_trip(100ms);
    CHECK(*repeats.timeout() == 300ms);
    for (int i = 0; i < 100; ++i) repeats.on_round_trip(100ms);
    CHECK(*repeats.timeout() < 101ms);
    repeats.on_round_trip(200ms);
    CHECK(*repeats.timeout() > 200ms);
}

TEST_CASE("the number of pings allowed follows the losses in both directions", "[core][resilience]") {
    core::PingRepeats repeats;
    CHECK(repeats.pings_allowed(2) == 2);
    for (int i = 0; i < 10; ++i) repeats.on_answer(3);
    CHECK(repeats.pings_allowed(2) == 10);
    for (int i = 0; i < 50; ++i) repeats.on_answer(1);
    CHECK(repeats.pings_allowed(2) == 2);
}

// --- direct answers ------------------------------------------------------------------------------

TEST_CASE("whoever accuses us gets our refutation directly", "[core][resilience]") {
    SwimScript s(answering());
    s.alive("n2");
    const bool is_dead = GENERATE(false, true);
    is_dead ? s.dead("self", 1, "n2") : s.suspect("self", 1, "n2");
    REQUIRE(s.sent.size() == 1);
    CHECK(answers_to(s, "n2") == 1);
    CHECK(s.sent[0].as<wire::Alive>().incarnation == 2);
    CHECK(s.sent[0].with_crc);
}

TEST_CASE("an accuser that missed our refutation gets it again", "[core][resilience]") {
    SwimScript s(answering());
    s.alive("n2");
    s.alive("n3");
    s.suspect("self", 1, "n2");
    s.sent.clear();
    const bool is_dead = GENERATE(false, true);
    is_dead ? s.dead("self", 1, "n3") : s.suspect("self", 1, "n3");
    CHECK(answers_to(s, "n3") == 1);
    CHECK(s.swim.state().incarnation == 2);  // it has been refuted already
}

TEST_CASE("accusers are answered at most twice per probe interval, and only at addresses that we know",
          "[core][resilience]") {
    SwimScript s(answering());
    for (const char* name : {"n2", "n3", "n4"}) s.alive(name);
    for (const char* name : {"stranger", "self", "n2", "n3", "n4"}) s.suspect("self", 0, name);
    CHECK(s.sent.size() == 2);
    CHECK(answers_to(s, "n4") == 0);
    s.now += 1000s;
    s.suspect("self", 0, "n4");
    CHECK(answers_to(s, "n4") == 1);
}

TEST_CASE("with everything off, a probe sends one ping and accusers wait for gossip, as in Go",
          "[core][resilience]") {
    SwimScript s(with(1, false));
    s.alive("n2");
    CHECK(pings_of_next_probe(s, 10).size() == 1);
    s.sent.clear();
    s.suspect("self", 1, "n2");
    CHECK(s.sent.empty());
}
