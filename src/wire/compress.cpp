#include "wire/compress.hpp"

#include <lz4.h>

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <string>

#include "base/assert.hpp"
#include "msgpack/writer.hpp"
#include "wire/big_endian.hpp"
#include "wire/encode.hpp"

namespace memberlist::wire {

namespace {

constexpr std::size_t raw_bytes_max = std::numeric_limits<std::uint32_t>::max();
constexpr std::size_t raw_head_bytes_max = 5;  // the msgpack head of 64 KiB of data or more
constexpr std::size_t empty_raw_bytes = 1;
constexpr std::size_t lz4_size_bytes = 4;
// The most that one byte of a block can expand to: lz4's own bound on its ratio.
constexpr std::size_t lz4_expansion_max = 255;

// Size of a COMPRESS message without Buf's value: type byte, map head, "Algo", the algorithm,
// "Buf".
std::size_t wrapper_bytes(std::uint8_t algorithm) {
    const std::size_t algorithm_bytes = algorithm < 0x80 ? 1 : 2;
    return 1 + 1 + 5 + algorithm_bytes + 4;
}

// The largest size of compressed data for which the whole COMPRESS message is still smaller than
// `message_bytes`; nullopt if no size is small enough.
std::optional<std::size_t> data_bytes_max(std::uint8_t algorithm, std::size_t message_bytes) {
    struct RawForm {
        std::size_t head_bytes;
        std::size_t length_min;
        std::size_t length_max;
    };
    constexpr std::array forms{RawForm{5, 65'536, raw_bytes_max}, RawForm{3, 32, 65'535}, RawForm{1, 0, 31}};
    for (const RawForm& form : forms) {
        const std::size_t overhead = wrapper_bytes(algorithm) + form.head_bytes;
        if (message_bytes <= overhead + form.length_min) continue;
        return std::min(message_bytes - overhead - 1, form.length_max);
    }
    return std::nullopt;
}

// Appends the compressed form, at most `data_max` bytes. Returns false if it does not fit.
bool lz4_compress_within(BytesView message, std::size_t data_max, Bytes& data) {
    if (message.size() > LZ4_MAX_INPUT_SIZE || data_max <= lz4_size_bytes) return false;
    const auto size = static_cast<int>(message.size());
    const std::size_t bound = static_cast<std::size_t>(LZ4_compressBound(size));
    const auto capacity = std::min(bound, data_max - lz4_size_bytes);
    append_u32(static_cast<std::uint32_t>(message.size()), data);
    const std::size_t start = data.size();
    data.resize(start + capacity);
    const int written =
        LZ4_compress_default(as_text(message).data(), reinterpret_cast<char*>(data.data() + start), size,
                             static_cast<int>(capacity));
    data.resize(start + static_cast<std::size_t>(written));
    return written > 0;
}

Error too_large_for(std::size_t output_max) {
    return {Errc::limit_exceeded,
            "decompressed message is larger than limit (" + std::to_string(output_max) + ")"};
}

// Writes exactly `claimed` bytes to `output`, or returns false.
bool lz4_expand(BytesView block, std::uint8_t* output, std::size_t claimed) {
    const int written = LZ4_decompress_safe(as_text(block).data(), reinterpret_cast<char*>(output),
                                            static_cast<int>(block.size()), static_cast<int>(claimed));
    return written >= 0 && static_cast<std::size_t>(written) == claimed;
}

std::uint8_t algorithm_of(Compression method) {
    MEMBERLIST_ASSERT(method != Compression::none);
    return method == Compression::lz4 ? algorithm_lz4 : algorithm_lzw;
}

}  // namespace

Result<std::size_t> lz4_claimed_size(BytesView data, std::size_t output_max) {
    if (data.size() < lz4_size_bytes) return Error{Errc::malformed_compression, "lz4: missing size"};
    const std::size_t claimed = read_u32(data);
    const std::size_t block_bytes = data.size() - lz4_size_bytes;
    if (claimed > output_max) return too_large_for(output_max);
    // lz4 counts in int, and a block cannot expand beyond lz4's ratio.
    if (block_bytes > LZ4_MAX_INPUT_SIZE || claimed > LZ4_MAX_INPUT_SIZE ||
        claimed / lz4_expansion_max > block_bytes) {
        return Error{Errc::malformed_compression, "lz4: implausible size"};
    }
    return claimed;
}

std::size_t lz4_wrapped_bytes_max(std::size_t message_bytes) {
    return wrapper_bytes(algorithm_lz4) + raw_head_bytes_max + lz4_size_bytes +
           LZ4_COMPRESSBOUND(message_bytes);
}

struct Compressor::State {
    LzwEncoder lzw;
    Bytes data;

    // The state of the begin_wrap() that is in progress.
    Compression method = Compression::none;
    BytesView message;
    // Where the compressed data begins in the output; 0 before the wrapper has been written.
    std::size_t data_start = 0;
    KnownParts parts;
    std::size_t next_part = 0;

    // Returns true once all parts are in `out`.
    bool append_parts(std::size_t bytes, Bytes& out) {
        constexpr std::size_t reuse_speedup = 16;
        for (std::size_t work = 0; next_part < parts.ends.size(); ++next_part) {
            if (work >= bytes) return false;
            const std::size_t start = next_part == 0 ? 0 : parts.ends[next_part - 1];
            const BytesView part = message.subspan(start, parts.ends[next_part] - start);
            work += part.size() / (parts.blocks->append_block(next_part, part, out) ? reuse_speedup : 1);
        }
        return true;
    }

    // Writes the compressed form to `data`. Returns false if it would exceed `data_max` bytes.
    bool compress_within(Compression chosen, BytesView input, std::size_t data_max) {
        data.clear();
        if (chosen == Compression::lz4) return lz4_compress_within(input, data_max, data);
        return lzw.encode_within(input, data_max, data);
    }
};

Compressor::Compressor() : state_(std::make_unique<State>()) {}
Compressor::~Compressor() = default;
Compressor::Compressor(Compressor&&) noexcept = default;
Compressor& Compressor::operator=(Compressor&&) noexcept = default;

void Compressor::wrap(Compression method, BytesView message, Bytes& out) {
    begin_wrap(method, message);
    const bool is_complete = advance_wrap(std::numeric_limits<std::size_t>::max(), out);
    MEMBERLIST_ASSERT(is_complete);
    static_cast<void>(is_complete);
}

void Compressor::begin_wrap(Compression method, BytesView message, KnownParts parts) {
    state_->method = method;
    state_->message = message;
    state_->data_start = 0;
    if (parts.blocks == nullptr) parts.ends.clear();
    if (method == Compression::lzw)
        state_->lzw.begin(message.subspan(parts.ends.empty() ? 0 : parts.ends.back()));
    state_->parts = std::move(parts);
    state_->next_part = 0;
}

// The compressed data goes directly into the output, although the size of its length field is known
// only at the end. We leave room for the longest field. Only data below 64 KiB needs a shorter
// field, and is cheap to move.
bool Compressor::advance_wrap(std::size_t bytes, Bytes& out) {
    if (state_->data_start == 0) {
        encode(Compressed{algorithm_of(state_->method), {}}, out);
        out.resize(out.size() - empty_raw_bytes + raw_head_bytes_max);
        state_->data_start = out.size();
        if (!state_->parts.ends.empty()) out.reserve(out.size() + state_->message.size());
    }
    if (state_->method == Compression::lz4) {
        const bool fits = lz4_compress_within(state_->message, raw_bytes_max, out);
        MEMBERLIST_ASSERT(fits);
        static_cast<void>(fits);
    } else if (!state_->append_parts(bytes, out) || !state_->lzw.advance(bytes, out)) {
        return false;
    }
    const std::size_t data_bytes = out.size() - state_->data_start;
    MEMBERLIST_ASSERT(data_bytes <= raw_bytes_max);
    state_->data.clear();
    msgpack::Writer writer(state_->data);
    writer.write_raw_head(static_cast<std::uint32_t>(data_bytes));
    writer.finish();
    const auto head = out.begin() + static_cast<std::ptrdiff_t>(state_->data_start - raw_head_bytes_max);
    std::copy(state_->data.begin(), state_->data.end(), head);
    out.erase(head + static_cast<std::ptrdiff_t>(state_->data.size()), head + raw_head_bytes_max);
    return true;
}

// Go: net.go rawSendMsgPacket compresses every packet and then compares the sizes.
bool Compressor::wrap_if_smaller(Compression method, BytesView message, Bytes& out) {
    const std::uint8_t algorithm = algorithm_of(method);
    const auto data_max = data_bytes_max(algorithm, message.size());
    if (!data_max) return false;
    const auto cannot_shrink = [&] {
        return lzw_bytes_min(message.size()) > *data_max || lzw_bytes_min_of(message) > *data_max;
    };
    if (method == Compression::lzw && cannot_shrink()) return false;
    if (!state_->compress_within(method, message, *data_max)) return false;
    encode(Compressed{algorithm, state_->data}, out);
    return true;
}

// Go: util.go decompressBuffer.
Result<void> decompress(const Compressed& compressed, std::size_t output_max, Bytes& out,
                        const Decompressor* other) {
    // LZW is decoded directly, because a DecompressJob would allocate the dictionary on the heap.
    if (compressed.algorithm == algorithm_lzw) return lzw_decode(compressed.data, output_max, out);
    const auto outcome =
        DecompressJob(compressed, output_max, other).advance(std::numeric_limits<std::size_t>::max(), out);
    if (!outcome) return outcome.error();
    return {};
}

DecompressJob::DecompressJob(const Compressed& compressed, std::size_t output_max, const Decompressor* other)
    : compressed_(compressed), output_max_(output_max), other_(other) {
    if (compressed.algorithm == algorithm_lzw) lzw_.emplace(compressed.data, output_max);
}

Result<bool> DecompressJob::advance(std::size_t bytes, Bytes& out) {
    switch (compressed_.algorithm) {
        case algorithm_lzw: return lzw_->advance(bytes, out);
        case algorithm_lz4: return advance_lz4(bytes, out);
        default: return expand_other(out);
    }
}

Result<bool> DecompressJob::expand_other(Bytes& out) const {
    const std::size_t before = out.size();
    const bool has_other = other_ != nullptr && *other_;
    const Result<void> done = has_other ? (*other_)(compressed_.algorithm, compressed_.data, output_max_, out)
                                        : Error(Errc::unknown_compression);
    if (done && out.size() - before <= output_max_) return true;
    out.resize(before);
    if (done) return too_large_for(output_max_);
    if (done.error().code != Errc::unknown_compression) return done.error();
    return Error{Errc::unknown_compression,
                 "cannot decompress unknown algorithm " + std::to_string(compressed_.algorithm)};
}

// Only growing the output buffer is done in slices. The LZ4 block is decompressed in one step.
Result<bool> DecompressJob::advance_lz4(std::size_t bytes, Bytes& out) {
    const auto claimed = lz4_claimed_size(compressed_.data, output_max_);
    if (!claimed) return claimed.error();
    if (!lz4_start_) lz4_start_ = out.size();
    const std::size_t end = *lz4_start_ + *claimed;
    if (end - out.size() > bytes) {
        out.reserve(end);
        out.resize(out.size() + bytes);
        return false;
    }
    out.resize(end);
    if (lz4_expand(compressed_.data.subspan(lz4_size_bytes), out.data() + *lz4_start_, *claimed)) return true;
    out.resize(*lz4_start_);
    return Error{Errc::malformed_compression, "lz4: invalid block"};
}

}  // namespace memberlist::wire
