#include "messaging/topic_envelope.hpp"

#include <algorithm>
#include <array>

#include "wire/big_endian.hpp"

namespace memberlist::messaging {

namespace {

constexpr std::array<std::uint8_t, 4> magic{0x89, 'M', 'L', 'T'};
constexpr std::uint8_t version = 1;
constexpr std::uint8_t kind_direct = CallPart::none;
constexpr std::uint8_t kind_broadcast = 1;
constexpr std::uint8_t kind_number_question = 2;
constexpr std::uint8_t kind_number_answer = 3;
constexpr std::size_t number_at = 10;
constexpr std::size_t head_bytes = 18;
constexpr std::size_t sender_bytes_max = 512;
constexpr std::string_view preface_topic = "$to";
constexpr std::size_t time_bytes = 8;
constexpr Duration time_left_max = std::chrono::hours(2 * 365 * 24);

bool is_of_call(BytesView message) {
    return message[5] >= CallPart::request && message[5] <= CallPart::failure;
}

Error malformed(const char* what) {
    return {Errc::malformed_message, std::string("a topic message ") + what};
}

// The head of every message.
struct Head {
    std::uint8_t kind = 0;
    std::size_t topic_bytes = 0;
    std::size_t key_bytes = 0;
    std::size_t sender_bytes = 0;
    std::uint64_t number = 0;
};

// Returns nullopt if `message` has no envelope, is truncated, or is of another version.
std::optional<Head> decode_head(BytesView message) {
    if (!has_topic_envelope(message) || message.size() < head_bytes || message[4] != version)
        return std::nullopt;
    return Head{.kind = message[5],
                .topic_bytes = message[6],
                .key_bytes = message[7],
                .sender_bytes = wire::read_u16(message.subspan(8)),
                .number = wire::read_u64(message.subspan(number_at))};
}

void encode_head(const Head& head, Bytes& out) {
    out.insert(out.end(), magic.begin(), magic.end());
    out.push_back(version);
    out.push_back(head.kind);
    out.push_back(static_cast<std::uint8_t>(head.topic_bytes));
    out.push_back(static_cast<std::uint8_t>(head.key_bytes));
    wire::append_u16(static_cast<std::uint16_t>(head.sender_bytes), out);
    wire::append_u64(head.number, out);
}

}  // namespace

bool has_topic_envelope(BytesView message) {
    return message.size() >= magic.size() && std::equal(magic.begin(), magic.end(), message.begin());
}

Result<TopicEnvelope> decode_topic_envelope(BytesView message) {
    const auto head = decode_head(message);
    if (!head) return malformed("is truncated in its header, or of an unknown version");
    if (head->kind > kind_broadcast && !is_of_call(message)) return malformed("has an unknown kind");
    if (head->topic_bytes == 0 || head->sender_bytes == 0 || head->sender_bytes > sender_bytes_max)
        return malformed("has no topic, or a sender of invalid length");
    if (head->kind == kind_direct && (head->number != 0 || head->key_bytes != 0))
        return malformed("to one node has a number or a key");
    if (head->kind == kind_broadcast && head->number == 0) return malformed("to all nodes has no number");
    if (is_of_call(message) && (head->number == 0 || head->key_bytes != 0))
        return malformed("of a request has no number, or a key");
    BytesView rest = message.subspan(head_bytes);
    if (rest.size() < head->topic_bytes + head->key_bytes + head->sender_bytes)
        return malformed("is truncated in its names");
    const auto take = [&rest](std::size_t bytes) {
        const std::string_view taken = as_text(rest.first(bytes));
        rest = rest.subspan(bytes);
        return taken;
    };
    TopicEnvelope envelope;
    envelope.topic = take(head->topic_bytes);
    envelope.key = take(head->key_bytes);
    envelope.sender = take(head->sender_bytes);
    envelope.payload = rest;
    if (head->kind == kind_broadcast) envelope.number = head->number;
    if (is_of_call(message)) envelope.part = {static_cast<CallPart::Role>(head->kind), head->number};
    return envelope;
}

Bytes encode_topic_envelope(const TopicEnvelope& envelope, const SpareBuffers& buffers) {
    Bytes out = buffers.take(topic_overhead(envelope) + envelope.payload.size());
    encode_head({.kind = envelope.number ? kind_broadcast : std::uint8_t{envelope.part.role},
                 .topic_bytes = envelope.topic.size(),
                 .key_bytes = envelope.key.size(),
                 .sender_bytes = envelope.sender.size(),
                 .number = envelope.number.value_or(envelope.part.call)},
                out);
    append(out, as_bytes(envelope.topic));
    append(out, as_bytes(envelope.key));
    append(out, as_bytes(envelope.sender));
    append(out, envelope.payload);
    return out;
}

void append_time_left(std::optional<Duration> time_left, Bytes& out) {
    wire::append_u64(static_cast<std::uint64_t>(
                         time_left ? std::clamp(*time_left, Duration(1), time_left_max).count() : 0),
                     out);
}

bool read_time_left(BytesView bytes, std::optional<Duration>& time_left) {
    const Duration time(static_cast<Duration::rep>(wire::read_u64(bytes)));
    if (time < Duration::zero() || time > time_left_max) return false;
    if (time != Duration::zero()) time_left = time;
    return true;
}

std::optional<Preface> decode_preface(BytesView message) {
    const auto head = decode_head(message);
    if (!head || head->kind != CallPart::reply || head->number > 65'535) return std::nullopt;
    const auto envelope = decode_topic_envelope(message);
    if (!envelope || envelope->topic != preface_topic || envelope->payload.size() <= time_bytes)
        return std::nullopt;
    Preface preface{envelope->sender, as_text(envelope->payload.subspan(time_bytes)),
                    static_cast<std::size_t>(head->number)};
    return read_time_left(envelope->payload, preface.time_left) ? std::optional(preface) : std::nullopt;
}

Bytes encode_preface(const Preface& preface) {
    Bytes out;
    out.reserve(preface_overhead(preface.sender, preface.addressee));
    encode_head({.kind = CallPart::reply,
                 .topic_bytes = preface_topic.size(),
                 .sender_bytes = preface.sender.size(),
                 .number = preface.message_bytes},
                out);
    append(out, as_bytes(preface_topic));
    append(out, as_bytes(preface.sender));
    append_time_left(preface.time_left, out);
    append(out, as_bytes(preface.addressee));
    return out;
}

std::size_t preface_overhead(std::string_view sender, std::string_view addressee) {
    // The compound message's type and count, the lengths of its two parts, and one more type byte.
    constexpr std::size_t compound_bytes = 7;
    return compound_bytes + head_bytes + preface_topic.size() + sender.size() + time_bytes + addressee.size();
}

void set_envelope_number(std::span<std::uint8_t> message, std::uint64_t number) {
    for (std::size_t i = 0; i < sizeof number; ++i)
        message[number_at + i] = static_cast<std::uint8_t>(number >> (56 - 8 * i));
}

std::size_t topic_overhead(const TopicEnvelope& envelope) {
    return head_bytes + envelope.topic.size() + envelope.key.size() + envelope.sender.size();
}

std::optional<NumberMessage> decode_number_message(BytesView message) {
    const auto head = decode_head(message);
    if (!head || head->topic_bytes != 0 || head->key_bytes != 0 || head->sender_bytes == 0 ||
        message.size() != head_bytes + head->sender_bytes)
        return std::nullopt;
    const std::string_view sender = as_text(message.subspan(head_bytes));
    if (head->kind == kind_number_question && head->number == 0)
        return NumberMessage{.sender = sender, .highest = {}};
    if (head->kind == kind_number_answer) return NumberMessage{.sender = sender, .highest = head->number};
    return std::nullopt;
}

Bytes encode_number_message(const NumberMessage& message) {
    Bytes out;
    encode_head({.kind = message.highest ? kind_number_answer : kind_number_question,
                 .sender_bytes = message.sender.size(),
                 .number = message.highest.value_or(0)},
                out);
    append(out, as_bytes(message.sender));
    return out;
}

}  // namespace memberlist::messaging
