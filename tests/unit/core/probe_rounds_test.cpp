// Whom a node probes, and what it does if a ping is refused, cannot be sent, or is answered late.
#include <set>

#include "core/probing/witnesses.hpp"
#include "support/catch.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::probe_rounds_test {
namespace {

using wire::MessageType;

core::SwimConfig detecting() {
    core::SwimConfig config;
    config.detect_closed_ports = true;
    return config;
}

// Returns the ping's number, and forgets what was sent earlier.
std::uint32_t await_ping(SwimScript& s) {
    s.sent.clear();
    for (int i = 0; i < 300 && s.sent_of(MessageType::ping).empty(); ++i) s.run_for(10ms);
    return s.sent_of(MessageType::ping).at(0).as<wire::Ping>().seq_no;
}

std::uint32_t await_second_probe(SwimScript& s) {
    s.alive("n2");
    s.message(wire::Ack{.seq_no = await_ping(s), .payload = {}});
    return await_ping(s);
}

// n2 has answered one probe, and its next one is open. n3 is a witness.
struct Probing : SwimScript {
    explicit Probing(const core::SwimConfig& config = detecting())
        : SwimScript(config), probe(await_second_probe(*this)) {
        alive("n3");
        message(wire::Ping{.seq_no = 1, .node = "", .source = {.address = {}, .port = 0, .name = "n3"}});
        message(core::Witnesses::offer);
        sent.clear();
    }
    void ack(std::uint32_t seq_no) { message(wire::Ack{.seq_no = seq_no, .payload = {}}); }
    void refuse_packet(std::string_view name) {
        swim.on_packet_refused(now, address_of(name), effects);
        collect();
    }
    void confirm_refusal() {
        message(wire::Nack{.seq_no = core::refusal_seq_no(probe)});
        message(wire::Nack{.seq_no = probe});
    }

    std::uint32_t probe = 0;
};

TEST_CASE("only a node that detects closed ports offers to be a witness") {
    core::SwimConfig config;
    config.detect_closed_ports = GENERATE(false, true);
    SwimScript s(config);
    s.alive("n2");
    await_ping(s);
    CHECK(s.sent_of(MessageType::nack).size() == (config.detect_closed_ports ? 1U : 0U));
}

TEST_CASE("a refused ping is repeated nine times within the probe timeout") {
    Probing s;
    s.refuse_packet("n2");
    s.run_for(500ms);
    CHECK(s.sent_of(MessageType::ping).size() == 9);
}

TEST_CASE("a ping that is merely overdue is repeated without asking a witness") {
    Probing s;
    s.run_for(400ms);
    CHECK(s.sent_of(MessageType::ping).size() == 1);
    CHECK(s.sent_of(MessageType::indirect_ping).empty());
}

TEST_CASE("a failed send makes a probe ask for help once, and only if it went to the target") {
    Probing s;
    const auto requests_after_failure = [&](std::string_view name) {
        s.swim.on_send_failed(SwimScript::address_of(name), s.effects);
        s.collect();
        return s.sent_of(MessageType::indirect_ping).size();
    };
    CHECK(requests_after_failure("n3") == 0);
    CHECK(requests_after_failure("n2") == 1);
    CHECK(requests_after_failure("n2") == 1);
}

TEST_CASE("with unreachable_first, a refused ping does not hasten the probe") {
    core::SwimConfig config = detecting();
    config.unreachable_first = GENERATE(false, true);
    Probing s(config);
    s.refuse_packet("n2");
    CHECK(s.stream_pings.empty() == config.unreachable_first);
}

TEST_CASE("a member that refuses a packet between two probes is probed at once") {
    Probing s;
    s.ack(s.probe);
    s.refuse_packet("n2");
    REQUIRE(s.sent_of(MessageType::ping).size() == 1);
    CHECK(s.sent_of(MessageType::ping)[0].to == SwimScript::address_of("n2"));
}

TEST_CASE("a port counts as closed only if the probe's own packet and stream were refused") {
    const bool is_its_packet = GENERATE(false, true);
    const bool is_its_stream = GENERATE(false, true);
    Probing s;
    s.refuse_packet(is_its_packet ? "n2" : "n4");
    s.swim.on_stream_refused(is_its_stream ? s.probe : s.probe - 1);
    s.confirm_refusal();
    CHECK(s.member("n2").is_gone() == (is_its_packet && is_its_stream));
}

TEST_CASE("no verdict is announced on a member that left while its closed port was confirmed") {
    Probing s;
    s.refuse_packet("n2");
    s.swim.on_stream_refused(s.probe);
    s.dead("n2", 1, "n2");
    s.confirm_refusal();
    CHECK(s.member("n2").state == NodeState::left);
    CHECK(s.sent_of(MessageType::dead).empty());
}

TEST_CASE("a node does not doubt its own finding of a closed port, even with signs of a partition") {
    core::SwimConfig config = detecting();
    config.doubt_early_verdicts = true;
    Probing s(config);
    s.alive("n4");
    s.suspect("n4", 1, "n3");
    s.refuse_packet("n2");
    s.swim.on_stream_refused(s.probe);
    s.confirm_refusal();
    CHECK(s.member("n2").state == NodeState::dead);
}

TEST_CASE("a refusal starts no probe once the only witness is forgotten") {
    core::SwimConfig config = detecting();
    config.gossip_to_the_dead_time = 100ms;
    Probing s(config);
    s.ack(s.probe);
    s.dead("n3", 1, "n3");
    s.ack(await_ping(s));
    REQUIRE_FALSE(s.knows("n3"));
    s.sent.clear();
    s.refuse_packet("n2");
    CHECK(s.sent.empty());
}

TEST_CASE("after the first measurement, a ping counts as lost after three round trips") {
    core::PingRepeats repeats;
    repeats.on_round_trip(40ms);
    CHECK(repeats.timeout() == Duration(120ms));
}

TEST_CASE("a ping is not repeated after the end of its probe, even if a stall delays the verdict") {
    SwimScript s;
    s.alive("n2");
    const std::uint32_t first = await_ping(s);
    s.run_for(400ms);  // so a repeat would be due after 1.2 s
    s.message(wire::Ack{.seq_no = first, .payload = {}});
    await_ping(s);
    s.now += 1500ms;
    s.run_for(1ms);
    CHECK(s.member("n2").state == NodeState::alive);
    CHECK(s.sent_of(MessageType::ping).size() == 1);
}

TEST_CASE("our own turn in a round of probes does not cut the round short") {
    SwimScript s;
    for (const char* name : {"n2", "n3", "n4", "n5"}) s.alive(name);
    for (int round = 0; round < 5; ++round) {
        std::set<SocketAddress> probed;
        for (int i = 0; i < 4; ++i) {
            s.message(wire::Ack{.seq_no = await_ping(s), .payload = {}});
            probed.insert(s.sent_of(MessageType::ping).at(0).to);
        }
        CHECK(probed.size() == 4);
    }
}

TEST_CASE("offers from strangers do not displace a witness") {
    Probing s;
    for (const char* name : {"x", "y", "z"}) {
        s.message(wire::Ping{.seq_no = 1, .node = "", .source = {.address = {}, .port = 0, .name = name}});
        s.message(core::Witnesses::offer);
    }
    s.refuse_packet("n2");
    CHECK(s.stream_pings.size() == 1);
}

}  // namespace
}  // namespace memberlist::test::probe_rounds_test
