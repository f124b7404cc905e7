// The frames of both transports, Snappy and the rings, against what Go nodes sent.
#include "transports/framing.hpp"

#include <fstream>
#include <nlohmann/json.hpp>

#include "support/catch.hpp"
#include "support/hex.hpp"
#include "transports/rings.hpp"
#include "wire/compress.hpp"
#include "wire/decode.hpp"

namespace memberlist::transports::framing_test {
namespace {

using test::from_hex;

constexpr std::size_t limit = 65'535;

nlohmann::json recorded(const char* list) {
    return nlohmann::json::parse(std::ifstream(MEMBERLIST_TRANSPORTS_RECORDED)).at(list);
}
Bytes bytes_in(const nlohmann::json& vector, const char* field) {
    return from_hex(vector.at(field).get<std::string>());
}
Framing framing_in(const nlohmann::json& vector) {
    return vector.at("framing") == "dskit" ? Framing::dskit : Framing::alertmanager;
}
Bytes frame_of(Framing framing, BytesView packet) {
    return packet_frame(framing, SocketAddress::parse("10.0.0.1:7946").value(), packet).value();
}
Frame whole_frame(Framing framing, BytesView bytes) {
    return read_frame(framing, bytes, true, limit).value().value_or(Frame{});
}

TEST_CASE("recorded frames are read, and written again byte for byte") {
    const auto frames = recorded("frames");
    CHECK(frames.size() == 11);
    for (const auto& vector : frames) {
        INFO(vector.at("name"));
        const Bytes bytes = bytes_in(vector, "frame");
        const Frame frame = whole_frame(framing_in(vector), bytes);
        CHECK(frame.from == vector.at("from").get<std::string>());
        CHECK(to_bytes(frame.packet) == bytes_in(vector, "packet"));
        CHECK(frame.size == bytes.size());
        CHECK(framing_of(bytes) == framing_in(vector));
        CHECK(packet_frame(framing_in(vector), SocketAddress::parse(frame.from).value(), frame.packet)
                  .value() == bytes);
    }
}

TEST_CASE("a part of a frame waits for the rest, and is an error at the end of the connection") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    const Bytes frame = frame_of(framing, Bytes(40, 7));
    for (std::size_t size = 0; size < frame.size(); ++size) {
        const BytesView part = BytesView(frame).first(size);
        CHECK_FALSE(read_frame(framing, part, false, limit).value());
        CHECK_FALSE(read_frame(framing, part, true, limit));
    }
    // Only the end of its connection ends a packet of dskit.
    CHECK(read_frame(framing, frame, false, limit).value().has_value() == (framing == Framing::alertmanager));
}

TEST_CASE("a stream opens as Go's does, and the bytes after the opening are its own") {
    CHECK(to_bytes(stream_opening(Framing::dskit)) == from_hex("02"));
    CHECK(to_bytes(stream_opening(Framing::alertmanager)) == from_hex("080000000a0676302e312e30"));
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    Bytes bytes = to_bytes(stream_opening(framing));
    append(bytes, from_hex("0683"));
    CHECK(whole_frame(framing, bytes).is_stream);
    CHECK(whole_frame(framing, bytes).size == bytes.size() - 2);
    CHECK(framing_of(bytes) == framing);
    CHECK_FALSE(framing_of(from_hex("0282a75061796c6f6164c0a55365714e6f2a")));  // an ack
}

TEST_CASE("a packet above the limit is refused before it is complete") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    CHECK(whole_frame(framing, frame_of(framing, Bytes(limit))).packet.size() == limit);
    CHECK(read_frame(framing, frame_of(framing, Bytes(limit + 1)), true, limit).error().code ==
          Errc::limit_exceeded);
    const Bytes huge = frame_of(framing, Bytes(4 * limit));
    CHECK(read_frame(framing, BytesView(huge).first(2 * limit), false, limit).error().code ==
          Errc::limit_exceeded);
}

TEST_CASE("damaged frames, and those of another protocol, are named") {
    Bytes changed = frame_of(Framing::dskit, Bytes(40, 7));
    changed.at(30) ^= 1;
    CHECK(read_frame(Framing::dskit, changed, true, limit).error().code == Errc::bad_checksum);
    CHECK(
        read_frame(Framing::alertmanager, from_hex("080000000a0676302e322e30"), false, limit).error().code ==
        Errc::malformed_message);
    CHECK(read_frame(Framing::alertmanager, from_hex("020000000a7f"), false, limit).error().code ==
          Errc::malformed_message);
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    CHECK_THAT(read_frame(framing, from_hex("16030100f1"), false, limit).error().detail,
               Catch::StartsWith("the peer speaks TLS"));
}

TEST_CASE("a packet that dskit compressed with Snappy expands, within the limit") {
    const auto frames = recorded("frames");
    const auto vector = std::find_if(frames.begin(), frames.end(),
                                     [](const auto& any) { return any.at("name") == "dskit_snappy_ping"; });
    REQUIRE(vector != frames.end());
    const Bytes packet = bytes_in(*vector, "packet");
    const wire::Compressed compressed = wire::decode_compressed(BytesView(packet).subspan(1), {}).value();
    const Decompressor snappy = decompress_snappy;
    Bytes out;
    CHECK(wire::decompress(compressed, limit, out).error().code == Errc::unknown_compression);
    CHECK(wire::decompress(compressed, 502, out, &snappy).error().code == Errc::limit_exceeded);
    CHECK(wire::decompress({1, compressed.data.first(100)}, limit, out, &snappy).error().code ==
          Errc::malformed_compression);
    CHECK(wire::decompress({2, compressed.data}, limit, out, &snappy).error().detail ==
          "cannot decompress unknown algorithm 2");
    REQUIRE(wire::decompress(compressed, 503, out, &snappy));
    CHECK(out.size() == 503);
    CHECK(to_bytes(BytesView(out).first(2)) == from_hex("0706"));  // a compound of six
}

TEST_CASE("recorded rings are read as dskit reads them") {
    for (const auto& vector : recorded("states")) {
        const Bytes state = bytes_in(vector, "state");
        const Rings found = read_rings(state).value();
        const auto& ring = vector.at("decoded").at(0);
        const auto& [id, instance] = *found.rings.at(ring.at("key")).begin();
        const auto& expected = ring.at("instances").at(id);
        CHECK(instance.address == expected.at("addr").get<std::string>());
        CHECK(instance.zone == expected.at("zone").get<std::string>());
        CHECK(instance.heartbeat == expected.at("timestamp").get<std::int64_t>());
        CHECK(instance.tokens == expected.at("tokens").size());
        CHECK(instance.state_name() == "active");
        CHECK(instance.share == 1.0);
        CHECK(instance.heartbeat_age_text(instance.heartbeat + 7'300) == "2h ago");
        CHECK_FALSE(read_rings(BytesView(state).first(state.size() - 1)));
    }
}

TEST_CASE("keys that are deleted or hold something else are no rings") {
    // "a" has the codec "x", and the ring "b" is deleted.
    const Rings found = read_rings(from_hex("000000060a01611a0178"
                                            "0000000f0a01621a0872696e67446573632001"))
                            .value();
    CHECK(found.rings.empty());
    CHECK(found.other_keys == std::map<std::string, std::string>{{"a", "x"}});
}

}  // namespace
}  // namespace memberlist::transports::framing_test
