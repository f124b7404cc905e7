#include "node_client/ping_padding.hpp"

#include "node_client/security.hpp"
#include "support/catch.hpp"
#include "tree_fixture.hpp"
#include "wire/decode.hpp"
#include "wire/encode.hpp"

namespace memberlist::test::ping_padding_test {
namespace {

const wire::Ping ping{7, "node-a", {.address = {}, .port = 0, .name = "tool"}};

Bytes encoded_ping() {
    Bytes bytes;
    wire::encode(ping, bytes);
    return bytes;
}

TEST_CASE("a padded ping fills its packet exactly, and a node reads the same ping", "[tools][ping]") {
    const Security security = GENERATE(Security{}, Security{{golden_key()}, "blue"});
    const std::size_t bytes = GENERATE(range<std::size_t>(100, 140), 1'400, padded_packet_bytes_max);
    const Bytes padded = pad_ping(encoded_ping(), bytes, frame_config(security));
    CHECK(enclosed(padded, {.keys = security.keys, .label = security.label.value_or("")}).size() == bytes);
    CHECK(std::get<wire::Ping>(wire::decode_packet_message(padded).value()) == ping);
}

TEST_CASE("a ping without room for the padding stays as it is", "[tools][ping]") {
    const std::size_t bytes = GENERATE(std::size_t{0}, encoded_ping().size() + 10);
    CHECK(pad_ping(encoded_ping(), bytes, frame_config({})) == encoded_ping());
}

}  // namespace
}  // namespace memberlist::test::ping_padding_test
