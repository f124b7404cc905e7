#include "tables/codec.hpp"

#include "base/rng.hpp"
#include "wire/big_endian.hpp"

namespace memberlist::tables {

namespace {

constexpr std::uint32_t tombstone_length = 0xffff'ffff;
constexpr std::size_t writer_bytes_max = 512;

BytesView take(BytesView& input, std::size_t bytes) {
    const BytesView taken = input.first(bytes);
    input = input.subspan(bytes);
    return taken;
}

bool has_valid_records(const Section& section) {
    if (section.kind == Section::head || section.kind == Section::ended)
        return section.base == 0 && section.records.empty();
    const std::uint64_t after = section.kind == Section::delta ? section.base : 0;
    std::string_view last_key;
    std::size_t entry_bytes = 0;
    for (BytesView rest = section.records; !rest.empty();) {
        const auto record = take_record(rest);
        if (!record || record->key <= last_key || record->key.size() > key_bytes_max) return false;
        if (record->version <= after || record->version > section.version) return false;
        last_key = record->key;
        if (record->value) entry_bytes += record->bytes();
    }
    return section.kind == Section::delta || entry_bytes == section.map_bytes;
}

std::optional<Section> take_section(BytesView& input) {
    if (input.size() < Section::head_bytes || input.front() > Section::ended) return std::nullopt;
    Section section;
    section.kind = static_cast<Section::Kind>(take(input, 1).front());
    section.epoch = wire::read_u64(take(input, 8));
    section.version = wire::read_u64(take(input, 8));
    section.base = wire::read_u64(take(input, 8));
    section.map_bytes = wire::read_u32(take(input, 4));
    const std::size_t writer_bytes = wire::read_u16(take(input, 2));
    const std::uint32_t record_bytes = wire::read_u32(take(input, 4));
    if (writer_bytes == 0 || writer_bytes > writer_bytes_max) return std::nullopt;
    if (std::uint64_t{record_bytes} + writer_bytes > input.size()) return std::nullopt;
    section.writer = as_text(take(input, writer_bytes));
    section.records = take(input, record_bytes);
    if (section.base > section.version || section.map_bytes > map_bytes_max) return std::nullopt;
    return has_valid_records(section) ? std::optional(section) : std::nullopt;
}

}  // namespace

void append_record(const Record& record, Bytes& out) {
    wire::append_u64(record.version, out);
    wire::append_u16(static_cast<std::uint16_t>(record.key.size()), out);
    wire::append_u32(record.value ? static_cast<std::uint32_t>(record.value->size()) : tombstone_length, out);
    append(out, as_bytes(record.key));
    if (record.value) append(out, as_bytes(*record.value));
}

std::optional<Record> take_record(BytesView& records) {
    if (records.size() < Record::head_bytes) return std::nullopt;
    Record record;
    record.version = wire::read_u64(take(records, 8));
    const std::size_t key_bytes = wire::read_u16(take(records, 2));
    const std::uint32_t length = wire::read_u32(take(records, 4));
    const std::uint64_t value_bytes = length == tombstone_length ? 0 : length;
    if (key_bytes + value_bytes > records.size()) return std::nullopt;
    record.key = as_text(take(records, key_bytes));
    if (length != tombstone_length) record.value = as_text(take(records, length));
    return record;
}

Bytes begin_message(Message::Type type, std::span<const std::uint64_t> digests) {
    Bytes out{type, static_cast<std::uint8_t>(digests.size())};
    for (const std::uint64_t digest : digests) wire::append_u64(digest, out);
    return out;
}

void append_section(const Section& section, Bytes& out) {
    out.push_back(section.kind);
    wire::append_u64(section.epoch, out);
    wire::append_u64(section.version, out);
    wire::append_u64(section.base, out);
    wire::append_u32(static_cast<std::uint32_t>(section.map_bytes), out);
    wire::append_u16(static_cast<std::uint16_t>(section.writer.size()), out);
    wire::append_u32(static_cast<std::uint32_t>(section.records.size()), out);
    append(out, as_bytes(section.writer));
    append(out, section.records);
}

std::optional<Message> decode_message(BytesView payload) {
    if (payload.size() < 2 || payload[0] < Message::news || payload[0] > Message::settled_answer)
        return std::nullopt;
    Message message;
    message.type = static_cast<Message::Type>(take(payload, 1).front());
    const std::size_t digests = take(payload, 1).front();
    if ((digests > 0) != (message.type == Message::compare) || digests * 8 > payload.size())
        return std::nullopt;
    for (std::size_t i = 0; i < digests; ++i) message.digests.push_back(wire::read_u64(take(payload, 8)));
    const bool is_request = message.type == Message::compare || message.type == Message::pull;
    while (!payload.empty()) {
        const auto section = take_section(payload);
        if (!section || message.sections.size() == sections_max) return std::nullopt;
        if (is_request && section->kind != Section::head) return std::nullopt;
        if (section->epoch == 0 && message.type != Message::pull) return std::nullopt;
        message.sections.push_back(*section);
    }
    return message;
}

std::uint64_t digest_of(std::uint64_t epoch, std::uint64_t version) { return scrambled(epoch + version); }

}  // namespace memberlist::tables
