#include "net/srv_lookup.hpp"

#include "support/catch.hpp"
#include "support/hex.hpp"

using namespace memberlist;
using namespace memberlist::net;
using test::from_hex;

namespace {

// A name server's answer about "_gossip._tcp.test", with two records. The names in them are
// complete, as RFC 2782 wants it.
const Bytes answer = from_hex(
    "0001 8180 0001 0002 0000 0000"
    "07 5f676f73736970 04 5f746370 04 74657374 00  0021 0001"
    "c00c 0021 0001 0000003c 0010  0014 0005 1eca  03 6e6f31 04 74657374 00"    // 20, 7882
    "c00c 0021 0001 0000003c 0010  000a 0005 1f0a  03 6e6f32 04 74657374 00");  // 10, 7946

std::vector<ServiceTarget> targets_in(BytesView bytes) {
    Rng rng(1);
    return parse_service_answer(bytes, rng);
}

}  // namespace

TEST_CASE("SRV records give hosts and ports, the best priority first") {
    CHECK(targets_in(answer) == std::vector<ServiceTarget>{{"no2.test", 7946}, {"no1.test", 7882}});
}

TEST_CASE("an answer that is cut or garbled gives what can be read") {
    for (std::size_t size = 0; size < answer.size(); ++size)
        CHECK(targets_in(BytesView(answer).first(size)).size() <= 1);
    Bytes garbled = answer;
    garbled[7] = 0xff;  // 255 records announced
    CHECK(targets_in(garbled).size() <= 2);
    CHECK(targets_in({}).empty());
}
