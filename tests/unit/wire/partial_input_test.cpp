// Work on a part of a message: what has arrived so far, or one slice.
#include "support/catch.hpp"
#include "wire/compress.hpp"
#include "wire/decode.hpp"
#include "wire/label.hpp"
#include "wire/message_extent.hpp"

namespace memberlist::wire::partial_input_test {

TEST_CASE("whether a stream has a label is open before its first byte") {
    CHECK_FALSE(split_stream_label({}).value().has_value());
}

TEST_CASE("a message of small values is refused as soon as it must exceed the limit") {
    Limits limits;
    limits.stream_message_bytes = 16;
    const Bytes begun{static_cast<std::uint8_t>(MessageType::ping), 0x8f};  // a map of 15 entries
    const auto size = MessageExtent(limits).measure(begun);
    REQUIRE_FALSE(size);
    CHECK(size.error().code == Errc::limit_exceeded);
}

TEST_CASE("LZ4 data that end within their size are refused for that reason") {
    const Bytes data(3);
    const auto size = lz4_claimed_size(data, 100);
    REQUIRE_FALSE(size);
    CHECK(size.error().message() == "lz4: missing size");
}

TEST_CASE("the output of an LZ4 expansion grows by one slice at a time") {
    const Bytes message(250, 7);
    Bytes wrapped;
    Compressor().wrap(Compression::lz4, message, wrapped);
    DecompressJob job(decode_compressed(BytesView(wrapped).subspan(1), Limits()).value(), message.size());
    Bytes out;
    for (const std::size_t size : {100U, 200U}) {
        REQUIRE_FALSE(job.advance(100, out).value());
        CHECK(out.size() == size);
    }
    CHECK(job.advance(100, out).value());
    CHECK(out == message);
}

TEST_CASE("the known parts of a message are compressed one slice at a time") {
    const Bytes message(4'000, 7);
    Compressor compressor;
    compressor.begin_wrap(Compression::lzw, message,
                          {.blocks = std::make_shared<LzwBlocks>(), .ends = {1'000, 2'000, 3'000, 4'000}});
    Bytes wrapped;
    std::size_t slices = 1;
    while (!compressor.advance_wrap(1'000, wrapped)) ++slices;
    CHECK(slices >= 4);
    Bytes out;
    REQUIRE(
        decompress(decode_compressed(BytesView(wrapped).subspan(1), Limits()).value(), message.size(), out));
    CHECK(out == message);
}

}  // namespace memberlist::wire::partial_input_test
