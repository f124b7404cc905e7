// COMPRESS: a message in compressed form.
//
//   09 | map { Algo: u8, Buf: bytes }
//
// Go peers understand only LZW (Algo 0). LZ4 (Algo 0xC4) is an extension of this library, which
// src/frame sends and accepts only if configured. A Go peer drops it as an unknown algorithm. Its
// Buf is size:u32be followed by one LZ4 block.
//
// Work on a large message can be divided into slices, except for an LZ4 block, which is compressed
// and decompressed in one step. For the largest message, 40 MiB, those steps take about 60 ms and
// 20 ms.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "memberlist/bytes.hpp"
#include "memberlist/capabilities.hpp"
#include "memberlist/result.hpp"
#include "wire/lzw.hpp"
#include "wire/message.hpp"

namespace memberlist::wire {

enum class Compression : std::uint8_t { none, lzw, lz4 };

inline constexpr std::uint8_t algorithm_lzw = 0;
inline constexpr std::uint8_t algorithm_lz4 = 0xC4;

// The leading parts of a message whose LZW codes may be cached from an earlier message.
struct KnownParts {
    std::shared_ptr<LzwBlocks> blocks;  // the cache; null if there is none
    std::vector<std::size_t> ends;      // where each part ends, in ascending order
};

// Compresses messages. Keeps its dictionary between calls, so that it allocates nothing in the
// steady state. The method must not be Compression::none. Not thread-safe.
class Compressor {
public:
    Compressor();
    ~Compressor();
    Compressor(Compressor&&) noexcept;
    Compressor& operator=(Compressor&&) noexcept;

    // Appends a COMPRESS message around `message`, even if that is larger. Used for streams.
    void wrap(Compression method, BytesView message, Bytes& out);
    // Like wrap(), but the work is done in slices by advance_wrap(). `message` must stay valid
    // until advance_wrap() has returned true, and the compressor must not be used for anything else
    // in between.
    void begin_wrap(Compression method, BytesView message, KnownParts parts = {});
    // Compresses up to `bytes` more, at least 1. Returns true once the COMPRESS message is
    // complete. Call it with the same `out` each time.
    bool advance_wrap(std::size_t bytes, Bytes& out);

    // The same as wrap(), but only if the result, wrapper included, is strictly smaller than
    // `message`; otherwise returns false and leaves `out` unchanged. Used for packets. Inputs that
    // provably cannot shrink are not tried, and an attempt stops once its output is too long: the
    // same bytes as Go at a fraction of the cost.
    bool wrap_if_smaller(Compression method, BytesView message, Bytes& out);

private:
    struct State;
    std::unique_ptr<State> state_;
};

// Appends the decompressed bytes to `out`, at most `output_max`. Errors: `unknown_compression`,
// `malformed_compression`, `limit_exceeded`; each leaves `out` unchanged. Allocates no more than
// the actual output (lzw), or than the most that the input can expand to (lz4). Other algorithms go
// to `other`, if there is one, and take a single step.
Result<void> decompress(const Compressed& compressed, std::size_t output_max, Bytes& out,
                        const Decompressor* other = nullptr);

// Does the work of decompress() a bounded piece at a time, so that the caller can do other work in
// between. Not thread-safe.
class DecompressJob {
public:
    // The data of `compressed`, and `other`, must outlive the job.
    DecompressJob(const Compressed& compressed, std::size_t output_max, const Decompressor* other = nullptr);

    // Decompresses up to `bytes` more bytes of output, but always makes some progress. Returns true
    // once the output is complete; the output must not be used before. Call it with the same `out`
    // each time. Errors: those of decompress().
    Result<bool> advance(std::size_t bytes, Bytes& out);
    // Whether the first byte of the output is right even before the output is complete.
    bool writes_in_order() const { return lzw_.has_value(); }

private:
    Result<bool> advance_lz4(std::size_t bytes, Bytes& out);
    Result<bool> expand_other(Bytes& out) const;

    Compressed compressed_;
    std::size_t output_max_;
    const Decompressor* other_;
    std::optional<LzwDecoder> lzw_;
    // Where the LZ4 output begins in `out`. Set by the first call of advance().
    std::optional<std::size_t> lz4_start_;
};

// The decompressed size that the LZ4 `data` claims. Makes all checks of that size that are possible
// before anything is allocated.
Result<std::size_t> lz4_claimed_size(BytesView data, std::size_t output_max);
// The room that wrapping a message of this size with LZ4 needs.
std::size_t lz4_wrapped_bytes_max(std::size_t message_bytes);

}  // namespace memberlist::wire
