#include "core/probing/witnesses.hpp"

#include "support/catch.hpp"
#include "support/swim_script.hpp"

namespace memberlist::test::witnesses_test {

TEST_CASE("while no witness confirms a closed port, other helpers are asked only once", "[closed ports]") {
    core::SwimConfig config;
    config.detect_closed_ports = true;
    SwimScript s(config);
    const auto ping_number = [&](std::size_t index) {
        for (int i = 0; i < 3'000 && s.sent_of(wire::MessageType::ping).size() <= index; ++i) s.run_for(1ms);
        return s.sent_of(wire::MessageType::ping).at(index).as<wire::Ping>().seq_no;
    };
    s.alive("n2");
    s.message(wire::Ack{.seq_no = ping_number(0), .payload = {}});
    const std::uint32_t probe = ping_number(1);
    s.alive("n3");
    s.alive("n4");
    s.message(wire::Ping{.seq_no = 1, .node = "", .source = {.address = {}, .port = 0, .name = "n3"}});
    s.message(core::Witnesses::offer);
    core::Effects first_requests;
    s.swim.on_packet_refused(s.now, SwimScript::address_of("n2"), first_requests);
    s.swim.on_stream_refused(probe);
    s.run_for(900ms);
    const auto repeats = s.sent_of(wire::MessageType::indirect_ping);
    REQUIRE(!repeats.empty());
    for (const auto& repeat : repeats) CHECK(repeat.to == SwimScript::address_of("n3"));
}

}  // namespace memberlist::test::witnesses_test
