// The envelopes of requests and replies, as docs/internals/topics.md specifies them.
#include "messaging/topic_envelope.hpp"
#include "support/catch.hpp"
#include "support/hex.hpp"

namespace memberlist::messaging::call_envelope_test {
namespace {

TEST_CASE("a request and its answers have a kind and a number") {
    const auto role =
        GENERATE(CallPart::request, CallPart::stream_request, CallPart::reply, CallPart::failure);
    Bytes bytes = test::from_hex("894d4c54 01 00 03 00 0002 0102030405060708 676574 6e31 6869");
    bytes[5] = role;
    const TopicEnvelope envelope = decode_topic_envelope(bytes).value();
    CHECK((envelope.part.role == role && envelope.part.call == 0x0102'0304'0506'0708 && !envelope.number));
    CHECK(encode_topic_envelope(envelope) == bytes);

    Bytes with_key = bytes;
    with_key[7] = 1;
    CHECK_FALSE(decode_topic_envelope(with_key));
    std::fill_n(bytes.begin() + 10, 8, std::uint8_t{0});
    CHECK_FALSE(decode_topic_envelope(bytes));
}

}  // namespace
}  // namespace memberlist::messaging::call_envelope_test
