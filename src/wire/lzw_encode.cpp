#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <utility>

#include "base/assert.hpp"
#include "wire/lzw.hpp"
#include "wire/lzw_codes.hpp"

namespace memberlist::wire {

namespace {

using namespace lzw;

// The last code is never assigned: reaching it clears the dictionary (Go: writer.go incHi).
constexpr std::uint32_t highest_code = code_count - 1;

// The size of a stream of `codes` codes of the minimum width, plus the initial clear code and the
// end code.
constexpr std::size_t bytes_of_narrow_codes(std::size_t codes) { return ((codes + 2) * width_min + 7) / 8; }

// Writes codes to memory with room for `bytes_max` bytes plus `slack_bytes` for a final flush.
class CodeWriter {
public:
    static constexpr std::size_t slack_bytes = 16;

    // Continues the stream of codes at `begin`.
    void continue_at(std::uint8_t* begin, std::size_t bytes_max) {
        begin_ = cursor_ = begin;
        bytes_max_ = bytes_max;
    }

    void put(std::uint32_t code) {
        bits_ |= code << bit_count_;
        bit_count_ += width_;
        // Always store four bytes, which is faster than choosing between one and two. The next code
        // overwrites the excess.
        cursor_[0] = static_cast<std::uint8_t>(bits_);
        cursor_[1] = static_cast<std::uint8_t>(bits_ >> 8);
        cursor_[2] = static_cast<std::uint8_t>(bits_ >> 16);
        cursor_[3] = static_cast<std::uint8_t>(bits_ >> 24);
        cursor_ += bit_count_ / 8;
        bits_ >>= bit_count_ / 8 * 8;
        bit_count_ %= 8;
    }

    // Counts the dictionary entry created by the last code. Returns true if the dictionary was full
    // and has been cleared.
    bool advance() {
        ++highest_;
        if (highest_ == overflow_) {
            ++width_;
            overflow_ *= 2;
        }
        if (highest_ != highest_code) return false;
        put(clear_code);
        width_ = width_min;
        highest_ = end_code;
        overflow_ = 1u << width_min;
        return true;
    }

    void clear_up_to_byte() {
        put(clear_code);
        width_ = width_min;
        while (bit_count_ > 0) put(clear_code);
    }

    // Includes a partly filled last byte in the output. put() has already stored that byte.
    void pad_last_byte() {
        if (bit_count_ > 0) ++cursor_;
    }

    std::uint32_t highest() const { return highest_; }
    std::size_t size() const { return static_cast<std::size_t>(cursor_ - begin_); }
    bool is_over() const { return size() > bytes_max_; }

private:
    std::uint8_t* begin_ = nullptr;
    std::uint8_t* cursor_ = nullptr;
    std::size_t bytes_max_ = 0;
    std::uint32_t bits_ = 0;
    unsigned bit_count_ = 0;
    unsigned width_ = width_min;
    std::uint32_t highest_ = end_code;
    std::uint32_t overflow_ = 1u << width_min;
};

// Worst case: one full-width code per byte, plus the clear codes, the initial clear, and the end
// code or the up to eight clears that end a block.
std::size_t encoded_bytes_max(std::size_t input_bytes) {
    const std::size_t clears = input_bytes / (highest_code - end_code) + 1;
    const std::size_t codes = input_bytes + clears + 9;
    return codes + codes / 2 + 1;
}

// Maps (prefix code, next byte) to a code. Most prefixes have a single continuation, so the first
// one of each prefix is found without a search. The others are in a hash table with linear probing,
// less than half full. Clearing it only increments the generation, so an 18-byte message does not
// pay for wiping it.
class Dictionary {
public:
    struct Continuation {
        std::uint16_t byte = no_byte;
        std::uint16_t code = 0;

        bool exists() const { return byte != no_byte; }
    };

    void clear() {
        std::fill_n(first_.begin(), clear_code, Continuation{});
        if (++generation_ != 0) return;
        generations_.fill(0);
        generation_ = 1;
    }

    Continuation& first(std::uint32_t prefix) { return first_[prefix]; }

    // The slot that holds `key`, or the free slot for it.
    std::size_t find(std::uint32_t key) const {
        std::size_t slot = (key * 0x9e3779b1u) >> (32 - slot_bits);
        while (holds_something(slot) && entries_[slot] >> width_max != key) {
            slot = (slot + 1) & (entries_.size() - 1);
        }
        return slot;
    }

    bool holds_something(std::size_t slot) const { return generations_[slot] == generation_; }
    std::uint32_t code(std::size_t slot) const { return entries_[slot] & (code_count - 1); }
    void fill(std::size_t slot, std::uint32_t key, std::uint32_t code) {
        entries_[slot] = key << width_max | code;
        generations_[slot] = generation_;
    }

private:
    static constexpr std::uint16_t no_byte = 256;
    static constexpr unsigned slot_bits = 13;

    std::array<Continuation, code_count> first_;
    // Each slot holds a key, with the code in the low 12 bits, and the generation it belongs to.
    std::array<std::uint32_t, std::size_t{1} << slot_bits> entries_{};
    std::array<std::uint16_t, std::size_t{1} << slot_bits> generations_{};
    std::uint16_t generation_ = 0;
};

}  // namespace

class LzwEncoder::State {
public:
    void begin(BytesView input, bool is_block = false) {
        is_block_ = is_block;
        rest_ = input;
        prefix_.reset();
        writer_ = CodeWriter();
        dictionary_.clear();
        is_started_ = false;
    }

    // Compresses up to `bytes` more input, and appends at most `output_max` bytes. If that is too
    // little room, stops early, and is_over() returns true.
    bool advance(std::size_t bytes, std::size_t output_max, Bytes& out) {
        MEMBERLIST_ASSERT(bytes > 0);
        const auto piece = rest_.first(std::min(bytes, rest_.size()));
        const bool is_last = piece.size() == rest_.size();
        const std::size_t start = out.size();
        const std::size_t bytes_max = std::min(output_max, encoded_bytes_max(piece.size()));
        // Reserve the worst case for the whole input. That is cheap, because only pages that are
        // written take memory.
        if (!is_last) out.reserve(start + encoded_bytes_max(rest_.size()) + CodeWriter::slack_bytes);
        out.resize(start + bytes_max + CodeWriter::slack_bytes);
        writer_.continue_at(out.data() + start, bytes_max);
        if (!is_started_) writer_.put(clear_code);
        is_started_ = true;
        compress(piece);
        if (is_last) finish();
        rest_ = rest_.subspan(piece.size());
        out.resize(start + (is_over() ? 0 : writer_.size()));
        return is_last;
    }

    bool is_over() const { return writer_.is_over(); }

private:
    void compress(BytesView piece) {
        if (piece.empty()) return;
        if (!prefix_) {
            prefix_ = piece.front();
            piece = piece.subspan(1);
        }
        // Work on local copies, which the compiler can keep in registers.
        CodeWriter writer = writer_;
        std::uint32_t prefix = *prefix_;
        for (const std::uint8_t byte : piece) {
            Dictionary::Continuation& first = dictionary_.first(prefix);
            if (first.byte == byte) {
                prefix = first.code;
                continue;
            }
            const std::uint32_t key = prefix << 8 | byte;
            const bool is_first = !first.exists();
            const std::size_t slot = is_first ? 0 : dictionary_.find(key);
            if (!is_first && dictionary_.holds_something(slot)) {
                prefix = dictionary_.code(slot);
                continue;
            }
            writer.put(prefix);
            prefix = byte;
            if (writer.advance()) {
                dictionary_.clear();
            } else {
                const std::uint32_t code = writer.highest();
                dictionary_.first(code) = {};
                if (is_first) {
                    first = {byte, static_cast<std::uint16_t>(code)};
                } else {
                    dictionary_.fill(slot, key, code);
                }
            }
            if (writer.is_over()) break;
        }
        writer_ = writer;
        prefix_ = prefix;
    }

    void finish() {
        if (prefix_) {
            writer_.put(*prefix_);
            // Go: writer.go Close advances once more after the last code, which may widen the end
            // code or put a clear code before it.
            writer_.advance();
        }
        if (is_block_) return writer_.clear_up_to_byte();
        writer_.put(end_code);
        writer_.pad_last_byte();
    }

    Dictionary dictionary_;
    CodeWriter writer_;
    BytesView rest_;                       // the input that is still to be compressed
    std::optional<std::uint32_t> prefix_;  // the code of the longest match so far
    bool is_started_ = false;
    bool is_block_ = false;
};

LzwEncoder::LzwEncoder() : state_(std::make_unique<State>()) {}
LzwEncoder::~LzwEncoder() = default;
LzwEncoder::LzwEncoder(LzwEncoder&&) noexcept = default;
LzwEncoder& LzwEncoder::operator=(LzwEncoder&&) noexcept = default;

void LzwEncoder::begin(BytesView input) { state_->begin(input); }

bool LzwEncoder::advance(std::size_t bytes, Bytes& out) {
    return state_->advance(bytes, std::numeric_limits<std::size_t>::max(), out);
}

void LzwEncoder::encode(BytesView input, Bytes& out) {
    const bool is_encoded = encode_within(input, std::numeric_limits<std::size_t>::max(), out);
    MEMBERLIST_ASSERT(is_encoded);
    static_cast<void>(is_encoded);
}

bool LzwEncoder::encode_within(BytesView input, std::size_t output_max, Bytes& out) {
    state_->begin(input);
    state_->advance(std::numeric_limits<std::size_t>::max(), output_max, out);
    return !state_->is_over();
}

void LzwEncoder::encode_block(BytesView input, Bytes& out) {
    state_->begin(input, true);
    advance(std::numeric_limits<std::size_t>::max(), out);
}

bool LzwBlocks::append_block(std::size_t index, BytesView input, Bytes& out) {
    if (index >= blocks_.size()) blocks_.resize(index + 1);
    if (as_text(blocks_[index].input) == as_text(input)) {
        append(out, blocks_[index].codes);
        return true;
    }
    const std::size_t start = out.size();
    encoder_.encode_block(input, out);
    blocks_[index] = {to_bytes(input), to_bytes(BytesView(out).subspan(start))};
    return false;
}

// Best case: each code stands for one byte more than the previous one, and all codes have the
// minimum width.
std::size_t lzw_bytes_min(std::size_t input_bytes) {
    std::size_t codes = 0;
    for (std::size_t covered = 0; covered < input_bytes; covered += codes) ++codes;
    return bytes_of_narrow_codes(codes);
}

// A code stands only for text that has occurred before. So wherever a pair of adjacent bytes occurs
// for the first time, a new code begins at its second byte. Pairs that share a hash slot count
// once, which keeps the result a lower bound.
std::size_t lzw_bytes_min_of(BytesView input) {
    constexpr std::size_t examined_max = 256;  // longer inputs usually shrink
    if (input.empty() || input.size() > examined_max) return lzw_bytes_min(input.size());
    std::array<std::uint8_t, 1'024> is_seen{};
    std::size_t repeats = 0;
    std::size_t previous = input.front();
    for (const std::uint8_t byte : input.subspan(1)) {
        const std::size_t slot = (std::exchange(previous, byte) * 37 + byte) % is_seen.size();
        repeats += std::exchange(is_seen[slot], 1);
    }
    const std::size_t codes = input.size() - repeats;
    return bytes_of_narrow_codes(codes);
}

}  // namespace memberlist::wire
