#include <algorithm>
#include <array>
#include <cstring>
#include <limits>
#include <optional>
#include <string>

#include "base/assert.hpp"
#include "wire/lzw.hpp"
#include "wire/lzw_codes.hpp"

namespace memberlist::wire {

namespace {

using namespace lzw;

// Up to this much output is expanded right away. The size of any further output is measured first.
constexpr std::size_t unmeasured_bytes_max = 256 * 1024;
// Bounds on the spare room that is added each time that the output buffer grows.
constexpr std::size_t spare_bytes_min = 2 * 1024;
constexpr std::size_t spare_bytes_max = 256 * 1024;
// For the work limit: a code read on the slow path takes as long as this many bytes of output.
constexpr std::size_t slow_code_cost = 2;
// Most repetitions are short. Copying a fixed number of bytes is fastest, and later output
// overwrites the excess.
constexpr std::size_t chunk_bytes = 16;

// The expansions of the literal codes. A whole chunk can be read from each.
constexpr auto literals = [] {
    std::array<std::uint8_t, clear_code + chunk_bytes> bytes{};
    for (std::size_t i = 0; i < clear_code; ++i) bytes[i] = static_cast<std::uint8_t>(i);
    return bytes;
}();

class CodeReader {
public:
    explicit CodeReader(BytesView input) : input_(input) {}

    // Returns the next code without consuming it, or nullopt if the input ends inside that code.
    std::optional<std::uint32_t> peek(unsigned width) const {
        if (input_.size() * 8 - bit_ < width) return std::nullopt;
        std::uint32_t bits = 0;
        for (std::size_t i = 0; i < window_bytes && bit_ / 8 + i < input_.size(); ++i)
            bits |= std::uint32_t{input_[bit_ / 8 + i]} << 8 * i;
        return bits >> bit_ % 8 & ((1u << width) - 1);
    }
    // Like peek(), but without a bounds check. Use it only at positions before quick_end().
    std::uint32_t peek_quickly(unsigned width) const {
        const std::uint8_t* const at = input_.data() + bit_ / 8;
        const std::uint32_t bits =
            at[0] | std::uint32_t{at[1]} << 8 | std::uint32_t{at[2]} << 16 | std::uint32_t{at[3]} << 24;
        return bits >> bit_ % 8 & ((1u << width) - 1);
    }
    void skip(unsigned width) { bit_ += width; }

    std::size_t position() const { return bit_; }
    std::size_t quick_end(std::size_t codes, unsigned width) const {
        const std::size_t windows = input_.size() - std::min(input_.size(), window_bytes - 1);
        return std::min(bit_ + codes * width, windows * 8);
    }

private:
    static constexpr std::size_t window_bytes = 4;

    BytesView input_;
    std::size_t bit_ = 0;
};

// A dictionary entry is an earlier expansion plus the byte after it, which is the first byte of the
// next expansion. Both are adjacent in the output, so an entry is a position and a length, and no
// chains need to be followed.
struct Entry {
    std::uint32_t position;
    std::uint32_t size;
};

// The decoder's output, appended to what `out` already holds. Positions count from `start`.
class Expansion {
public:
    Expansion(Bytes& out, std::size_t start, std::size_t bytes_max)
        : out_(out), start_(start), bytes_max_(bytes_max) {
        note_room();
    }

    std::size_t bytes_max() const { return bytes_max_; }
    std::size_t room() const { return room_; }
    static std::size_t cost(std::size_t /*codes*/, std::size_t bytes) { return bytes; }

    // Writes the bytes that `code` stands for at position `at` of the output.
    void write(std::size_t at, std::uint32_t code, Entry entry) {
        if (room_ < at + entry.size) make_room(at + entry.size);
        if (code < clear_code) {
            begin_[at] = static_cast<std::uint8_t>(code);
            return;
        }
        // Source and target may overlap by one byte, so the last byte is copied after the others.
        const std::uint8_t* const source = begin_ + entry.position;
        std::memmove(begin_ + at, source, entry.size - 1);
        begin_[at + entry.size - 1] = source[entry.size - 1];
    }
    // Like write(), but copies whole chunks. There must be room for a chunk beyond the expansion.
    void write_quickly(std::size_t at, std::uint32_t code, Entry entry) const {
        const std::uint8_t* const source =
            code < clear_code ? literals.data() + code : begin_ + entry.position;
        std::uint8_t* const target = begin_ + at;
        copy_chunk(source, target);
        for (std::size_t copied = chunk_bytes; copied < entry.size; copied += chunk_bytes)
            copy_chunk(source + copied, target + copied);
        if (entry.position + entry.size > at) target[entry.size - 1] = target[0];
    }

private:
    static void copy_chunk(const std::uint8_t* source, std::uint8_t* target) {
        std::array<std::uint8_t, chunk_bytes> copied;
        std::memcpy(copied.data(), source, chunk_bytes);
        std::memcpy(target, copied.data(), chunk_bytes);
    }
    void make_room(std::size_t size) {
        const std::size_t spare = std::clamp(size, spare_bytes_min, spare_bytes_max);
        out_.resize(start_ + std::min(size + spare, bytes_max_));
        note_room();
    }
    void note_room() {
        begin_ = out_.data() + start_;
        room_ = out_.size() - start_;
    }

    Bytes& out_;
    std::size_t start_;
    std::size_t bytes_max_;
    // The part of `out_` that is ours to write: where it begins, and its size.
    std::uint8_t* begin_ = nullptr;
    std::size_t room_ = 0;
};

// Takes the place of Expansion when the output is only measured. Writes nothing.
class Measurement {
public:
    explicit Measurement(std::size_t bytes_max) : bytes_max_(bytes_max) {}

    std::size_t bytes_max() const { return bytes_max_; }
    std::size_t room() const { return bytes_max_; }
    static std::size_t cost(std::size_t codes, std::size_t /*bytes*/) { return codes; }
    void write(std::size_t /*at*/, std::uint32_t /*code*/, Entry /*entry*/) const {}
    void write_quickly(std::size_t /*at*/, std::uint32_t /*code*/, Entry /*entry*/) const {}

private:
    std::size_t bytes_max_;
};

// How far the input has been read.
struct Progress {
    explicit Progress(BytesView input) : codes(input) {}

    void restart() {
        width = width_min;
        highest = end_code;
        has_last = false;
    }

    // Once all codes are used, the dictionary stays unchanged until a clear code.
    void count_code() {
        has_last = true;
        if (highest + 1 < 1u << width) {
            ++highest;
        } else if (width < width_max) {
            ++highest;
            ++width;
        } else {
            has_last = false;
        }
    }

    CodeReader codes;
    std::uint32_t output_bytes = 0;
    std::uint32_t last = 0;  // where the expansion of the last code begins
    unsigned width = width_min;
    std::uint32_t highest = end_code;
    bool has_last = false;
};

enum class Stop : std::uint8_t { work_done, end_code, output_full, input_ends, invalid_code };

// Reads codes, and either expands them or measures their expansion, depending on the Output. When a
// Reading has stopped for lack of room, a copy of it can continue from there.
class Reading {
public:
    explicit Reading(BytesView input) : progress_(input) {
        std::fill_n(entries_.begin(), clear_code, Entry{0, 1});
        // Give the clear and end codes a size too large for any output, so that read_quickly()
        // stops at them.
        entries_[clear_code] = entries_[end_code] = {0, std::numeric_limits<std::uint32_t>::max()};
    }
    Reading(const Reading& other) : progress_(other.progress_) {
        std::copy_n(other.entries_.begin(), progress_.highest + 1, entries_.begin());
    }

    std::size_t output_bytes() const { return progress_.output_bytes; }

    template <class Output>
    Stop advance(Output& output, std::size_t& work_left) {
        while (work_left > 0) {
            if (progress_.has_last) read_quickly(output, work_left);
            if (work_left == 0) break;
            const std::size_t start = output_bytes();
            const Stop stop = read_code(output);
            if (stop != Stop::work_done) return stop;
            work_left -=
                std::min(work_left, std::max(Output::cost(1, output_bytes() - start), slow_code_cost));
        }
        return Stop::work_done;
    }

private:
    // Go: reader.go decode.
    template <class Output>
    Stop read_code(Output& output) {
        const auto code = progress_.codes.peek(progress_.width);
        if (!code) return Stop::input_ends;
        if (*code == end_code) return Stop::end_code;
        if (*code == clear_code) {
            progress_.codes.skip(progress_.width);
            progress_.restart();
            return Stop::work_done;
        }
        if (*code > progress_.highest) return Stop::invalid_code;
        const std::uint32_t at = progress_.output_bytes;
        if (progress_.has_last) entries_[progress_.highest] = {progress_.last, at - progress_.last + 1};
        const Entry entry = entries_[*code];
        if (output.bytes_max() - at < entry.size) return Stop::output_full;
        output.write(at, *code, entry);
        progress_.codes.skip(progress_.width);
        progress_.last = at;
        progress_.output_bytes += entry.size;
        progress_.count_code();
        return Stop::work_done;
    }

    // The fast path of read_code(), for many codes in a row. Stops before anything that takes more
    // than a copy: a new width, a code that is not in the dictionary, or the end of the input,
    // output or work.
    template <class Output>
    void read_quickly(Output output, std::size_t& work_left) {
        // Work on local copies, which the compiler can keep in registers.
        const unsigned width = progress_.width;
        CodeReader codes = progress_.codes;
        std::uint32_t highest = progress_.highest;
        std::uint32_t last = progress_.last;
        std::uint32_t at = progress_.output_bytes;
        const std::size_t codes_max = std::min<std::size_t>(work_left, (1u << width) - 1 - highest);
        const std::size_t codes_end = codes.quick_end(codes_max, width);
        const std::size_t room = output.room();
        const std::size_t output_end = at + std::min(work_left, room - at - std::min(room - at, chunk_bytes));
        while (codes.position() < codes_end && at < output_end) {
            const std::uint32_t code = codes.peek_quickly(width);
            if (code > highest) break;
            entries_[highest] = {last, at - last + 1};
            const Entry entry = entries_[code];
            if (entry.size > chunk_bytes && entry.size > room - at - chunk_bytes) break;
            output.write_quickly(at, code, entry);
            codes.skip(width);
            last = at;
            at += entry.size;
            ++highest;
        }
        work_left -=
            std::min(work_left, Output::cost(highest - progress_.highest, at - progress_.output_bytes));
        progress_.codes = codes;
        progress_.highest = highest;
        progress_.last = last;
        progress_.output_bytes = at;
    }

    Progress progress_;
    // Not initialized: each entry is written before any code can refer to it.
    std::array<Entry, code_count> entries_;
};

// Expands up to 256 KiB without knowing the size. If there is more, the rest is measured first,
// which takes a fraction of the time of expanding it, and then gets exactly the memory it needs. A
// decompression bomb thus costs almost nothing, and valid input costs its own size; growing by
// doubling would cost three times as much.
class Decoder {
public:
    Decoder(BytesView input, std::size_t output_max)
        : output_max_(std::min<std::size_t>(output_max, std::numeric_limits<std::uint32_t>::max())),
          expansion_bytes_(std::min(output_max_, unmeasured_bytes_max)),
          reading_(input) {}

    Result<bool> advance(std::size_t bytes, Bytes& out) {
        MEMBERLIST_ASSERT(bytes > 0);
        if (!start_) start_ = out.size();
        const Stop stop = run(bytes, out);
        if (stop == Stop::work_done) return false;
        out.resize(*start_ + (stop == Stop::end_code ? reading_.output_bytes() : 0));
        switch (stop) {
            case Stop::input_ends: return Error{Errc::malformed_compression, "unexpected EOF"};
            case Stop::invalid_code: return Error{Errc::malformed_compression, "lzw: invalid code"};
            case Stop::output_full: break;
            default: return true;
        }
        return Error{Errc::limit_exceeded,
                     "decompressed message is larger than limit (" + std::to_string(output_max_) + ")"};
    }

private:
    Stop run(std::size_t work_left, Bytes& out) {
        while (true) {
            if (measured_) {
                Measurement measurement(output_max_);
                const Stop stop = measured_->advance(measurement, work_left);
                if (stop != Stop::end_code) return stop;
                expansion_bytes_ = measured_->output_bytes();
                measured_.reset();
                out.reserve(*start_ + expansion_bytes_);
            }
            Expansion expansion(out, *start_, expansion_bytes_);
            const Stop stop = reading_.advance(expansion, work_left);
            if (stop != Stop::output_full || expansion_bytes_ == output_max_) return stop;
            measured_ = std::make_unique<Reading>(reading_);
        }
    }

    std::size_t output_max_;
    std::size_t expansion_bytes_;       // the most that may be written to `out`
    std::optional<std::size_t> start_;  // where the output begins in `out`
    Reading reading_;
    std::unique_ptr<Reading> measured_;  // set while the rest of the output is measured
};

}  // namespace

Result<void> lzw_decode(BytesView input, std::size_t output_max, Bytes& out) {
    const auto outcome = Decoder(input, output_max).advance(std::numeric_limits<std::size_t>::max(), out);
    if (!outcome) return outcome.error();
    return {};
}

struct LzwDecoder::State : Decoder {
    using Decoder::Decoder;
};

LzwDecoder::LzwDecoder(BytesView input, std::size_t output_max)
    : state_(std::make_unique<State>(input, output_max)) {}
LzwDecoder::~LzwDecoder() = default;
LzwDecoder::LzwDecoder(LzwDecoder&&) noexcept = default;
LzwDecoder& LzwDecoder::operator=(LzwDecoder&&) noexcept = default;

Result<bool> LzwDecoder::advance(std::size_t bytes, Bytes& out) { return state_->advance(bytes, out); }

}  // namespace memberlist::wire
