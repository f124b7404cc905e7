// LZW compatible with Go's compress/lzw, in LSB order with 8-bit literals: GIF-style variable-width
// codes with late width change.
//
// Codes: 0..255 literals, 256 clear, 257 end, 258..4094 dictionary. Widths 9 to 12 bits, packed
// from the least significant bit. The output is byte for byte that of Go 1.18 and later, which
// starts with a clear code. The decoder also reads older streams without it.
#pragma once

#include <memory>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::wire {

// Compresses with LZW. Keeps its dictionary of 64 KiB between calls. Not thread-safe.
class LzwEncoder {
public:
    LzwEncoder();
    ~LzwEncoder();
    LzwEncoder(LzwEncoder&&) noexcept;
    LzwEncoder& operator=(LzwEncoder&&) noexcept;

    // Appends the compressed form of `input` to `out`.
    void encode(BytesView input, Bytes& out);
    // Like encode(), but stops as soon as the output exceeds `output_max` bytes; then restores
    // `out` and returns false.
    bool encode_within(BytesView input, std::size_t output_max, Bytes& out);

    // Appends `input` as a block: a part of an LZW stream that is padded with clear codes up to a
    // byte boundary. Further blocks or a whole stream may follow it. Go never writes such padding,
    // but reads it.
    void encode_block(BytesView input, Bytes& out);

    // The same as encode(), in slices. `input` must stay valid until advance() has returned true.
    void begin(BytesView input);
    // Compresses up to `bytes` more, at least 1. Returns true once the output is complete. Call it
    // with the same `out` each time. 128 KiB take about 1 ms.
    bool advance(std::size_t bytes, Bytes& out);

private:
    class State;
    std::unique_ptr<State> state_;
};

// Caches the compressed blocks of a message that is sent again and again with few changes. Not
// thread-safe.
class LzwBlocks {
public:
    // Appends the compressed block for `input`, which is the message's part number `index`. Returns
    // whether the block came from the cache.
    bool append_block(std::size_t index, BytesView input, Bytes& out);

private:
    struct Block {
        Bytes input;
        Bytes codes;
    };

    LzwEncoder encoder_;
    std::vector<Block> blocks_;
};

// A lower bound on the compressed size of any input of `input_bytes` bytes.
std::size_t lzw_bytes_min(std::size_t input_bytes);
// A lower bound on the compressed size of `input`. For an input of up to 256 bytes, the bound is
// close to the real size, and is found much faster than by compressing.
std::size_t lzw_bytes_min_of(BytesView input);

// Appends the decompressed `input` to `out`, at most `output_max` bytes. Bytes after the end code
// are ignored. Allocates as much as the output, or up to half a megabyte for input that is refused.
// Errors, which leave `out` unchanged:
// - `malformed_compression`: an invalid code, or no end code.
// - `limit_exceeded`: the output would exceed `output_max`.
Result<void> lzw_decode(BytesView input, std::size_t output_max, Bytes& out);

// Does the work of lzw_decode() in slices. Allocates its dictionary of 64 KiB. Not thread-safe.
class LzwDecoder {
public:
    // `input` must outlive this object.
    LzwDecoder(BytesView input, std::size_t output_max);
    ~LzwDecoder();
    LzwDecoder(LzwDecoder&&) noexcept;
    LzwDecoder& operator=(LzwDecoder&&) noexcept;

    // Goes on for up to `bytes` bytes of output or as many codes, but always makes some progress.
    // Returns true once the output is complete; the output must not be used before. Call it with
    // the same `out` each time. 256 KiB take about 1 ms.
    Result<bool> advance(std::size_t bytes, Bytes& out);

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace memberlist::wire
