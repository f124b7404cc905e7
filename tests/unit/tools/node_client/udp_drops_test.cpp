// How packets that the kernel dropped are read from /proc/net/udp.
#include "node_client/udp_drops.hpp"

#include <sstream>

#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

std::optional<std::uint64_t> drops_at(const std::string& address) {
    std::istringstream table(
        "   sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode "
        "ref "
        "pointer drops\n"
        "  1: 0100007F:1F0A 00000000:0000 07 00000000:00000000 00:00000000 00000000 0 0 1 2 0000000000000000 "
        "7\n"
        "  2: 00000000:1F0B 00000000:0000 07 00000000:00000000 00:00000000 00000000 0 0 2 2 0000000000000000 "
        "30\n"
        "  3: 0000000000000000FFFF00000200007F:1F0A 00000000000000000000000000000000:0000 07 "
        "00000000:00000000 00:00000000 00000000 0 0 3 2 0000000000000000 5\n");
    return udp_buffer_drops(SocketAddress::parse(address).value(), table);
}

TEST_CASE("drops are read for a socket at an address, or at all addresses", "[tools]") {
    CHECK(drops_at("127.0.0.1:7946") == 7);
    CHECK(drops_at("127.0.0.1:7947") == 30);
    CHECK(drops_at("127.0.0.2:7946") == 5);
    CHECK_FALSE(drops_at("127.0.0.3:7946"));
}

}  // namespace
}  // namespace memberlist::tools
