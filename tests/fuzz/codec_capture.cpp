// Tunnels, fragments and connections in a capture. Input: frames of `tcpdump -i any`, each as the
// seconds since the last one (u8), a length (u16) and an IP packet.
#include <pcap.h>

#include "debug/capture_traffic.hpp"
#include "fuzz_target.hpp"
#include "support/traffic.hpp"

namespace memberlist::fuzz {
namespace {

using namespace test::traffic;

void check_frames(BytesView script) {
    std::size_t arrived_bytes = 0;
    tools::CaptureTraffic traffic(7946, [&](const tools::Arrival& arrival) {
        FUZZ_CHECK(arrival.from.port == 7946 || arrival.to.port == 7946);
        arrived_bytes += arrival.bytes.size();
    });
    tools::WallTime now;
    for (Input input(script); !input.is_empty();) {
        now += std::chrono::seconds(input.byte());
        traffic.add({DLT_LINUX_SLL, now, concat({Bytes(14), u16(0x0800), input.take(input.u16())})});
    }
    traffic.finish();
    FUZZ_CHECK(arrived_bytes <= script.size());
    FUZZ_CHECK(traffic.skipped().to_text().size() < 1'000);
}

// Any datagram comes out of a tunnel whose fragments arrive backward.
void check_round_trip(BytesView datagram) {
    const unsigned choice = Input(datagram).byte();
    std::vector<Bytes> arrived;
    tools::CaptureTraffic traffic(7946,
                                  [&](const tools::Arrival& arrival) { arrived.push_back(arrival.bytes); });
    auto parts = fragments({.is_v6 = choice % 2 == 1}, vxlan(ip({}, udp(datagram))), 256 + 8 * choice);
    for (; !parts.empty(); parts.pop_back()) traffic.add({DLT_RAW, {}, parts.back()});
    traffic.finish();
    FUZZ_CHECK(arrived.size() == 1 && are_equal(arrived[0], datagram));
}

}  // namespace

void fuzz_one(BytesView input) {
    check_frames(input);
    check_round_trip(Input(input).take(60'000));
}

}  // namespace memberlist::fuzz
