// The format: draft-ietf-opsawg-pcapng.
#include <pcap.h>

#include <algorithm>
#include <cerrno>

#include "debug/capture_reader.hpp"

namespace memberlist::tools {

namespace {

class PcapngReader final : public CaptureReader {
public:
    explicit PcapngReader(StdioStream file) : file_(std::move(file)) {}

    // Reads the file up to its first frame. Once an interface has been described, this function
    // succeeds, and any later error is left for next() to report.
    Result<void> begin() {
        first_ = read_frame();
        if (!interfaces_.empty()) return {};
        return *first_ ? broken("the capture describes no interface") : first_->error();
    }

    std::vector<int> link_types() const override {
        std::vector<int> types;
        types.reserve(interfaces_.size());
        for (const Interface& interface : interfaces_) types.push_back(interface.link_type);
        return types;
    }

    Result<std::optional<CapturedFrame>> next() override {
        if (!first_) return read_frame();
        auto frame = std::move(*first_);
        first_.reset();
        return frame;
    }

private:
    static constexpr std::uint64_t section_block = 0x0a0d0d0a;
    static constexpr std::uint64_t interface_block = 1;
    static constexpr std::uint64_t obsolete_packet_block = 2;
    static constexpr std::uint64_t simple_packet_block = 3;
    static constexpr std::uint64_t enhanced_packet_block = 6;
    static constexpr std::size_t empty_block_bytes = 12;  // type, length, and the length again
    static constexpr std::size_t block_bytes_max = 16 * 1024 * 1024;

    struct Interface {
        int link_type = 0;
        std::uint64_t snap_length = 0;  // 0: no limit on the length of frames
        std::uint64_t ticks_per_second = 1'000'000;
        std::int64_t offset_seconds = 0;
    };

    static Error broken(std::string why) { return {Errc::invalid_argument, std::move(why)}; }

    // Reads a number of `bytes` bytes at offset `at` of the current block, which must be long
    // enough.
    std::uint64_t number(std::size_t at, std::size_t bytes) const {
        std::uint64_t value = 0;
        for (std::size_t i = 0; i < bytes; ++i)
            value = value << 8 | block_[at + (is_big_endian_ ? i : bytes - 1 - i)];
        return value;
    }

    std::size_t body_end() const { return block_.size() - 4; }

    Result<void> fill_block(std::size_t size) {
        const std::size_t had = block_.size();
        block_.resize(size);
        if (std::fread(block_.data() + had, 1, size - had, file_.get()) == size - had) return {};
        return broken(std::ferror(file_.get()) != 0 ? std::generic_category().message(errno)
                                                    : "truncated pcapng file");
    }

    Result<void> read_block() {
        block_.clear();
        if (auto filled = fill_block(empty_block_bytes); !filled) return filled;
        if (number(0, 4) == section_block) {
            is_big_endian_ = block_[8] == 0x1a;
            has_section_ = number(8, 4) == 0x1a2b3c4d;
            interfaces_.clear();
        }
        if (!has_section_) return broken("unknown file format");
        const auto size = static_cast<std::size_t>(number(4, 4));
        if (size < empty_block_bytes || size % 4 != 0 || size > block_bytes_max)
            return broken("a block of the capture has the invalid length " + std::to_string(size));
        if (auto filled = fill_block(size); !filled) return filled;
        if (number(body_end(), 4) != size) return broken("a block of the capture has two different lengths");
        return {};
    }

    Result<void> add_interface() {
        constexpr std::size_t options_at = 16;
        // Files use this number for DLT_RAW. It is the only supported link type whose number in
        // files differs from libpcap's.
        constexpr int raw_ip_in_files = 101;
        constexpr std::uint64_t resolution_option = 9;
        constexpr std::uint64_t offset_option = 14;
        if (body_end() < options_at) return broken("the description of an interface is too short");
        Interface interface { .link_type = static_cast<int>(number(8, 2)), .snap_length = number(12, 4) };
        if (interface.link_type == raw_ip_in_files) interface.link_type = DLT_RAW;
        for (std::size_t at = options_at; at + 4 <= body_end();) {
            const std::uint64_t code = number(at, 2);
            const auto size = static_cast<std::size_t>(number(at + 2, 2));
            at += 4;
            if (size > body_end() - at) return broken("an option of an interface is too long");
            if (code == offset_option && size == 8)
                interface.offset_seconds = static_cast<std::int64_t>(number(at, 8));
            if (code == resolution_option && size == 1) {
                const bool is_binary = block_[at] >= 0x80;
                const int exponent = block_[at] & 0x7f;
                if (exponent > (is_binary ? 63 : 19)) return broken("the clock of an interface is too fine");
                interface.ticks_per_second = 1;
                for (int i = 0; i < exponent; ++i) interface.ticks_per_second *= is_binary ? 2 : 10;
            }
            at += (size + 3) / 4 * 4;
        }
        interfaces_.push_back(interface);
        return {};
    }

    // Converts a timestamp. The result is truncated to microseconds, as libpcap does, and clamped
    // to the range of a WallTime.
    static WallTime time_of(std::uint64_t ticks, const Interface& interface) {
        constexpr std::int64_t seconds_max = 4'400'000'000;
        constexpr std::uint64_t million = 1'000'000;
        const std::uint64_t rate = interface.ticks_per_second;
        const auto seconds = static_cast<std::int64_t>(std::min<std::uint64_t>(ticks / rate, seconds_max)) +
                             std::clamp(interface.offset_seconds, -seconds_max, seconds_max);
        const std::uint64_t micros =
            rate <= UINT64_MAX / million ? ticks % rate * million / rate : ticks % rate / (rate / million);
        return WallTime(std::chrono::seconds(std::max<std::int64_t>(seconds, 0)) +
                        std::chrono::microseconds(static_cast<std::int64_t>(micros)));
    }

    Result<std::optional<CapturedFrame>> frame_of_block(std::uint64_t type) const {
        const bool is_simple = type == simple_packet_block;
        const std::size_t data_at = is_simple ? 12 : 28;
        if (body_end() < data_at) return broken("the block of a frame is too short");
        const std::uint64_t index = is_simple ? 0 : number(8, type == obsolete_packet_block ? 2 : 4);
        if (index >= interfaces_.size()) return broken("a frame is from an interface that is not described");
        const Interface& interface = interfaces_[static_cast<std::size_t>(index)];
        std::uint64_t size = number(is_simple ? 8 : 20, 4);
        if (is_simple && interface.snap_length > 0) size = std::min(size, interface.snap_length);
        if (size > body_end() - data_at) return broken("a frame is longer than its block");
        const std::uint64_t ticks = is_simple ? 0 : number(12, 4) << 32 | number(16, 4);
        return std::optional(CapturedFrame{interface.link_type, time_of(ticks, interface),
                                           BytesView(block_).subspan(data_at, static_cast<std::size_t>(size)),
                                           index});
    }

    Result<std::optional<CapturedFrame>> read_frame() {
        while (peek_byte(file_.get()) != EOF || std::ferror(file_.get()) != 0) {
            if (auto read = read_block(); !read) return read.error();
            const std::uint64_t type = number(0, 4);
            if (type == enhanced_packet_block || type == simple_packet_block || type == obsolete_packet_block)
                return frame_of_block(type);
            if (type != interface_block) continue;
            if (auto added = add_interface(); !added) return added.error();
        }
        return std::optional<CapturedFrame>();
    }

    StdioStream file_;
    Bytes block_;
    bool has_section_ = false;
    bool is_big_endian_ = false;
    std::vector<Interface> interfaces_;
    // The first frame, which begin() has read but next() has not returned yet.
    std::optional<Result<std::optional<CapturedFrame>>> first_;
};

}  // namespace

Result<std::unique_ptr<CaptureReader>> read_pcapng(StdioStream file) {
    auto reader = std::make_unique<PcapngReader>(std::move(file));
    if (auto begun = reader->begin(); !begun) return begun.error();
    return std::unique_ptr<CaptureReader>(std::move(reader));
}

}  // namespace memberlist::tools
