// A message that is passed on in packets of its own.
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "wire/encode.hpp"

namespace memberlist::endpoint::shared_packet_test {

TEST_CASE("a message that is passed on alone is encoded once for all receivers") {
    const std::function<bool(TimePoint, std::uint64_t, BytesView)> passes_on = [](auto...) { return true; };
    test::EndpointBench node({}, {}, {.on_user_packet = &passes_on});
    const Bytes versions{1, 5, 2, 0, 0, 0};
    for (std::uint8_t host = 2; host <= 4; ++host) {
        const Bytes ip{10, 0, 0, host};
        const std::string name = "n" + std::to_string(host);
        Bytes alive;
        wire::encode(wire::Alive{.incarnation = 1,
                                 .node = name,
                                 .address = BytesView(ip),
                                 .port = 7946,
                                 .meta = {},
                                 .versions = BytesView(versions)},
                     alive);
        node.receive("10.0.0.2:7946", alive);
    }
    node.out.clear();
    Bytes message;
    wire::encode(wire::UserData{as_bytes("news")}, message);
    node.receive("10.0.0.2:7946", message);
    std::set<SocketAddress> receivers;
    for (const SendDatagram& datagram : node.asked<SendDatagram>()) {
        receivers.insert(datagram.to);
        CHECK(to_bytes(node.out.payload(datagram)) == message);
    }
    CHECK(receivers.size() == 3);
    CHECK(node.out.bytes() == message);
}

}  // namespace memberlist::endpoint::shared_packet_test
