// Encodes and decodes the payloads of docs/internals/tables.md. Decoded values hold views, valid as
// long as the bytes that they were decoded from.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "memberlist/bytes.hpp"
#include "wire/big_endian.hpp"

namespace memberlist::tables {

inline constexpr std::size_t name_bytes_max = 128;
inline constexpr std::size_t key_bytes_max = 1'024;
// The largest size of one writer's map. A map and its tombstones then fit one reply, so no replica
// is ever half updated.
inline constexpr std::size_t map_bytes_max = std::size_t{16} << 20;
inline constexpr std::size_t sections_max = 65'536;

struct Record {
    static constexpr std::size_t head_bytes = 14;

    std::uint64_t version = 0;
    std::string_view key;
    std::optional<std::string_view> value;  // absent in a tombstone

    std::size_t bytes() const { return head_bytes + key.size() + (value ? value->size() : 0); }
};

void append_record(const Record& record, Bytes& out);
// Removes the first record from `records` and returns it. Returns nullopt if `records` does not
// begin with a complete record.
std::optional<Record> take_record(BytesView& records);
// The key of the first record in `records`. That record must be complete.
inline std::string_view first_key_of(BytesView records) {
    return as_text(
        records.subspan(Record::head_bytes, wire::read_u16(records.subspan(sizeof(Record::version)))));
}

struct Section {
    static constexpr std::size_t head_bytes = 35;
    enum Kind : std::uint8_t { head, delta, snapshot, ended };

    Kind kind = head;
    std::string_view writer;
    std::uint64_t epoch = 0;
    std::uint64_t version = 0;
    std::uint64_t base = 0;
    std::size_t map_bytes = 0;
    BytesView records{};
};

struct Message {
    enum Type : std::uint8_t { news = 1, compare, pull, answer, settled_answer };

    Type type = news;
    std::vector<std::uint64_t> digests;
    std::vector<Section> sections;
};

Bytes begin_message(Message::Type type, std::span<const std::uint64_t> digests = {});
void append_section(const Section& section, Bytes& out);
// Decodes a payload and validates all of its records. Returns nullopt if it is malformed.
std::optional<Message> decode_message(BytesView payload);

// The hash of one map's epoch and version. To find out which maps differ, members exchange sums of
// these hashes over several maps.
std::uint64_t digest_of(std::uint64_t epoch, std::uint64_t version);

}  // namespace memberlist::tables
