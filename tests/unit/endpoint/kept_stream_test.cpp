// What a kept stream reads, and who may send it LZ4.
#include "frame/stream_writer.hpp"
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "wire/encode.hpp"
#include "wire/keep_request.hpp"

namespace memberlist::endpoint::kept_stream_test {

Bytes framed(frame::FrameConfig config, wire::Compression method, BytesView message) {
    config.compression = method;
    test::SeededEntropy entropy(2);
    security::MessageCipher cipher(config.keyring, entropy);
    Bytes bytes;
    REQUIRE(frame::StreamWriter(config, cipher).write(message, frame::StreamRole::dialed, bytes));
    return bytes;
}

TEST_CASE("by default, LZ4 is read only on a kept stream, with the key, and up to the size of a batch") {
    EndpointConfig config;
    config.keeps_streams = true;
    config.frame.keyring = Keyring::create(Bytes(16, 1)).value();
    frame::FrameConfig sender = config.frame;
    Bytes payload(wire::batch_payload_bytes_max + 40'000, 7);
    bool is_kept = true;
    std::optional<Errc> refusal = Errc::unknown_compression;
    SECTION("the largest batch") { refusal.reset(); }
    SECTION("more than that") {
        payload.resize(wire::batch_bytes_max);
        SECTION("by default") { refusal = Errc::limit_exceeded; }
        SECTION("with accept_lz4") {
            config.frame.accept_lz4 = true;
            refusal.reset();
        }
    }
    SECTION("another stream") { is_kept = false; }
    SECTION("accept_lz4 is false") { config.frame.accept_lz4 = false; }
    SECTION("a cluster without a key") { sender.keyring = config.frame.keyring = nullptr; }
    SECTION("a stranger who may send plaintext") {
        config.frame.verify_incoming = false;
        sender.keyring = nullptr;
    }

    test::EndpointBench node(config);
    const StreamId id = node.accept("10.0.0.2:1").value();
    if (is_kept) {
        node.receive(id, framed(sender, wire::Compression::none, wire::keep_request));
        node.endpoint.send_kept(node.now, id, Bytes(1), wire::Compression::none, node.out);
    }
    Bytes message;
    wire::encode_user_stream(payload, message);
    node.receive(id, framed(sender, wire::Compression::lz4, message));
    if (refusal) {
        CHECK(node.drops(*refusal) == 1);
    } else {
        CHECK(std::ranges::equal(node.asked<KeptReport>().back().message(), payload));
    }
}

TEST_CASE("a frame of a kept stream has the compression that was chosen for it") {
    EndpointConfig config;
    config.keeps_streams = true;
    test::EndpointBench node(config);
    const StreamId id = node.accept("10.0.0.2:1").value();
    node.receive(id, wire::keep_request);
    const auto method = GENERATE(wire::Compression::none, wire::Compression::lzw, wire::Compression::lz4);
    const Bytes payload(1'000, 7);
    node.endpoint.send_kept(node.now, id, payload, method, node.out);
    Bytes message;
    wire::encode_user_stream(payload, message);
    CHECK(node.asked<WriteStream>().back().data == framed({}, method, message));
}

TEST_CASE("a kept stream ends at anything but a user message") {
    EndpointConfig config;
    config.keeps_streams = true;
    test::EndpointBench node(config);
    const StreamId id = node.accept("10.0.0.2:1").value();
    node.receive(id, wire::keep_request);
    node.endpoint.send_kept(node.now, id, Bytes(1), wire::Compression::none, node.out);
    Bytes ping;
    wire::encode(wire::Ping{.seq_no = 1, .node = "n0", .source = {}}, ping);
    node.receive(id, ping);
    CHECK(node.drops(Errc::unknown_message_type) == 1);
    CHECK(node.aborted() == 1);
}

}  // namespace memberlist::endpoint::kept_stream_test
