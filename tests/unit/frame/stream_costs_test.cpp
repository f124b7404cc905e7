// What streams do to save the time of compression.
#include "base/rng.hpp"
#include "frame_fixture.hpp"
#include "support/catch.hpp"
#include "wire/decode.hpp"
#include "wire/encode.hpp"

namespace memberlist::test::stream_costs_test {
namespace {

Bytes noise(std::size_t size, std::uint64_t values, Rng& rng) {
    Bytes bytes(size);
    for (std::uint8_t& byte : bytes) byte = static_cast<std::uint8_t>(rng.below(values));
    return bytes;
}

Bytes finish(frame::FramedMessage& framed) {
    while (!framed.advance().value()) {
    }
    return framed.take();
}

TEST_CASE("a message whose parts are remembered expands to itself, whichever of them change", "[frame]") {
    Rng rng(GENERATE(range(1U, 31U)));
    Peer peer(FrameConfig{});
    peer.config.slice_bytes = 4'096;
    const auto blocks = std::make_shared<wire::LzwBlocks>();
    std::vector<Bytes> parts(8);
    for (int round = 0; round < 20; ++round) {
        parts[rng.below(parts.size())] = noise(rng.below(9'000), 1 + rng.below(256), rng);
        Bytes message;
        wire::KnownParts known{blocks, {}};
        for (const Bytes& part : parts) {
            known.ends.push_back(message.size());
            append(message, part);
        }
        frame::FramedMessage framed(peer.config, peer.cipher, message, StreamRole::accepted, known);
        const Bytes sent = finish(framed);
        Bytes expanded;
        REQUIRE(wire::decompress(wire::decode_compressed(BytesView(sent).subspan(1), {}).value(), SIZE_MAX,
                                 expanded));
        REQUIRE((expanded == message));
    }
    Bytes ignored;
    CHECK(blocks->append_block(1, parts[0], ignored));
}

TEST_CASE("a large message is compressed as Go does it, unless its samples grow", "[frame]") {
    Rng rng(1);
    Peer peer(FrameConfig{});
    const std::uint64_t values = GENERATE(16U, 256U);
    const Bytes message = noise(65'536, values, rng);
    frame::FramedMessage framed(peer.config, peer.cipher, message, StreamRole::accepted);
    framed.skip_futile_compression();
    CHECK((finish(framed) == (values == 256 ? message : compressed(message))));
}

TEST_CASE("a ping or an error of many megabytes is refused before it has been expanded", "[frame]") {
    const std::string text(std::size_t{8} << 20, 'x');
    Bytes message;
    if (GENERATE(false, true)) {
        wire::encode(wire::ErrorReply{text}, message);
    } else {
        wire::encode(wire::Ping{.seq_no = 1, .node = text, .source = {}}, message);
    }
    Peer peer(FrameConfig{});
    auto reader = peer.stream_reader(StreamRole::accepted);
    auto read = reader.feed(compressed(message));
    for (; read && !*read; read = reader.feed({})) CHECK(reader.expanded_bytes() < text.size() / 4);
    REQUIRE_FALSE(read);
    CHECK(read.error().code == Errc::limit_exceeded);
}

TEST_CASE("a member's name of many megabytes is cut before anything looks it up", "[frame]") {
    const std::string name(std::size_t{8} << 20, 'x');
    wire::PushNodeState node{};
    node.name = name;
    Bytes message;
    wire::encode_push_pull_header(false, 1, 0, message);
    wire::encode_push_node(node, message);
    const auto decoded = wire::decode_stream_message(message, {}).value();
    CHECK(std::get<wire::PushPull>(decoded).nodes.at(0).name.size() == name.size() / 8);
}

}  // namespace
}  // namespace memberlist::test::stream_costs_test
