#include "messaging/frames.hpp"

#include <limits>

#include "wire/big_endian.hpp"

namespace memberlist::messaging {

namespace {

constexpr std::size_t frame_head_bytes = 16;
constexpr std::size_t batch_head_bytes = frame_head_bytes + 8;
constexpr std::size_t record_head_bytes = 20;
constexpr std::int64_t no_age = std::numeric_limits<std::int64_t>::min();
constexpr Duration age_max = std::chrono::hours(2 * 365 * 24);

Bytes begin_frame(std::uint64_t first, std::uint64_t second, std::size_t more_bytes) {
    Bytes frame;
    frame.reserve(frame_head_bytes + more_bytes);
    wire::append_u64(first, frame);
    wire::append_u64(second, frame);
    return frame;
}

Tokens read_tokens(BytesView frame) { return {wire::read_u64(frame), wire::read_u64(frame.subspan(8))}; }

}  // namespace

Bytes encode_frame(const Greeting& greeting) {
    Bytes frame = begin_frame(greeting.run, greeting.token, greeting.name.size());
    append(frame, as_bytes(greeting.name));
    return frame;
}

Bytes encode_frame(const Batch& batch) {
    std::size_t bytes = batch_head_bytes - frame_head_bytes;
    for (const Record& record : batch.records) bytes += record_head_bytes + record.envelope.size();
    Bytes frame = begin_frame(batch.tokens.returned, batch.tokens.fresh, bytes);
    wire::append_u64(batch.channel, frame);
    for (const Record& record : batch.records) {
        wire::append_u64(record.number, frame);
        wire::append_u64(static_cast<std::uint64_t>(record.age ? record.age->count() : no_age), frame);
        wire::append_u32(static_cast<std::uint32_t>(record.envelope.size()), frame);
        append(frame, record.envelope);
    }
    return frame;
}

Bytes encode_frame(const Confirmation& confirmation) {
    const auto& [tokens, verdicts] = confirmation;
    Bytes frame = begin_frame(tokens.returned, tokens.fresh, verdicts.size());
    append(frame, verdicts);
    return frame;
}

std::optional<Greeting> decode_greeting(BytesView frame) {
    if (frame.size() <= frame_head_bytes) return std::nullopt;
    const auto [run, token] = read_tokens(frame);
    if (run == 0) return std::nullopt;
    return Greeting{.token = token, .run = run, .name = as_text(frame.subspan(frame_head_bytes))};
}

std::optional<Batch> decode_batch(BytesView frame) {
    if (frame.size() < batch_head_bytes) return std::nullopt;
    Batch batch{read_tokens(frame), wire::read_u64(frame.subspan(frame_head_bytes)), {}};
    for (BytesView rest = frame.subspan(batch_head_bytes); !rest.empty();) {
        if (rest.size() < record_head_bytes || batch.records.size() == Batch::records_max)
            return std::nullopt;
        Record& record = batch.records.emplace_back();
        record.number = wire::read_u64(rest);
        if (const Duration age(static_cast<std::int64_t>(wire::read_u64(rest.subspan(8))));
            age.count() != no_age) {
            if (std::chrono::abs(age) > age_max) return std::nullopt;
            record.age = age;
        }
        const std::size_t bytes = wire::read_u32(rest.subspan(16));
        rest = rest.subspan(record_head_bytes);
        if (bytes > rest.size()) return std::nullopt;
        record.envelope = rest.first(bytes);
        rest = rest.subspan(bytes);
    }
    return batch;
}

std::optional<Confirmation> decode_confirmation(BytesView frame) {
    if (frame.size() < frame_head_bytes) return std::nullopt;
    return Confirmation{read_tokens(frame), frame.subspan(frame_head_bytes)};
}

}  // namespace memberlist::messaging
