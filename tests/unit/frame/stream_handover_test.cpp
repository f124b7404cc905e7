// When a stream reader hands over its message or its error, and in which memory.
#include "support/catch.hpp"
#include "unit/frame/frame_fixture.hpp"
#include "wire/encode.hpp"

namespace memberlist::test::stream_handover_test {

TEST_CASE("a plain push/pull with many members is handed over after several slices") {
    FrameConfig config = plain_config();
    config.slice_bytes = 64;
    Peer peer(config);
    wire::PushPull sent;
    sent.nodes.resize(20);
    Bytes stream;
    wire::encode(sent, stream);
    auto reader = peer.stream_reader(StreamRole::accepted);
    auto message = reader.feed(stream).value();
    CHECK_FALSE(message.has_value());
    while (reader.has_work()) message = reader.feed({}).value();
    CHECK(std::get<wire::PushPull>(message.value()).nodes.size() == 20);
}

TEST_CASE("a decrypted payload is handed over without a copy, and an empty part as nothing") {
    Peer peer(sealed_config());
    const Bytes stream = peer.stream(user_stream, StreamRole::dialed);
    auto reader = peer.stream_reader(StreamRole::accepted);
    const auto message = reader.feed(stream).value();
    const BytesView payload = std::get<wire::UserData>(message.value()).payload;
    CHECK(reader.take_ending_with(payload.last(0)).empty());
    const Bytes taken = reader.take_ending_with(payload);
    REQUIRE(taken == user_stream);
    CHECK((&taken.back() == &payload.back()));
}

TEST_CASE("a stream that claims padding but has no whole blocks is refused like one with a wrong key") {
    Peer peer(sealed_config());
    Bytes stream = peer.stream(ack, StreamRole::dialed);
    stream.at(frame::sealed_header_bytes) = static_cast<std::uint8_t>(security::EncryptionVersion::padded);
    auto reader = peer.stream_reader(StreamRole::accepted);
    const auto message = reader.feed(stream);
    REQUIRE_FALSE(message);
    CHECK(message.error().message() == "no installed keys could decrypt the message");
}

}  // namespace memberlist::test::stream_handover_test
