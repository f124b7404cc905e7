#include "transports/rings.hpp"

#include <algorithm>
#include <array>
#include <protozero/exception.hpp>
#include <protozero/pbf_reader.hpp>
#include <string_view>

#include "transports/snappy.hpp"

namespace memberlist::transports {

namespace {

using Instances = std::map<std::string, RingInstance>;
using Partitions = std::map<std::int32_t, RingPartition>;

constexpr std::uint32_t text_field(std::uint32_t number) {
    return protozero::tag_and_type(number, protozero::pbf_wire_type::length_delimited);
}
constexpr std::uint32_t number_field(std::uint32_t number) {
    return protozero::tag_and_type(number, protozero::pbf_wire_type::varint);
}

struct OwnedToken {
    std::uint32_t value = 0;
    double* share = nullptr;  // points to the share of the token's owner
};

// Adds to each owner's share the part of the hash ring that its tokens own. A token owns the keys
// from the previous token up to itself. Go: ring/ring.go CountTokens.
void add_shares(std::vector<OwnedToken>& tokens) {
    constexpr double keys = 4'294'967'296.0;
    if (tokens.empty()) return;
    std::ranges::stable_sort(tokens, {}, &OwnedToken::value);
    double previous = tokens.back().value - keys;
    for (const OwnedToken& token : tokens) {
        *token.share += (token.value - previous) / keys;
        previous = token.value;
    }
}

// An entry of a map whose values are messages. Its key is a text or a number.
struct MapEntry {
    explicit MapEntry(protozero::pbf_reader entry) {
        while (entry.next()) {
            switch (entry.tag_and_type()) {
                case text_field(1): text = entry.get_string(); break;
                case number_field(1): number = entry.get_int32(); break;
                case text_field(2): fields = entry.get_message(); break;
                default: entry.skip();
            }
        }
    }

    std::string text;
    std::int32_t number = 0;
    protozero::pbf_reader fields;
};

// Returns 0 if the message has no such field.
std::uint64_t number_in(protozero::pbf_reader fields, std::uint32_t field) {
    return fields.next(field, protozero::pbf_wire_type::varint) ? fields.get_uint64() : 0;
}

// Collects the hash rings from dskit's key-value pairs. Its functions throw protozero::exception
// for malformed protobuf.
class RingReader {
public:
    explicit RingReader(bool with_shares) : with_shares_(with_shares) {}

    Result<void> read_pair(protozero::pbf_reader pair);
    Rings take() { return std::move(found_); }

private:
    Result<void> read_ring(protozero::pbf_reader ring, Instances& instances);
    void read_instance(protozero::pbf_reader fields, RingInstance& instance);
    Result<void> read_partitions(protozero::pbf_reader ring, Partitions& partitions);
    // Reads the tokens in `field` and counts them for `owner`. Returns the sum of their values.
    template <class Owner>
    std::uint64_t read_tokens(protozero::pbf_reader& field, Owner& owner);

    const bool with_shares_;
    Rings found_;
    std::vector<OwnedToken> tokens_;  // of the current instance, or of all partitions
    std::size_t bytes_left_ = std::size_t{64} << 20;
    std::int64_t entries_left_ = 100'000;
    std::int64_t tokens_left_ = 0;
};

Error too_many_entries() {
    return {Errc::limit_exceeded, "too many keys, instances or tokens in the rings for this tool"};
}

Result<void> RingReader::read_pair(protozero::pbf_reader pair) {
    std::string key;
    std::string codec;
    protozero::data_view value;
    bool is_deleted = false;
    while (pair.next()) {
        switch (pair.tag_and_type()) {
            case text_field(1): key = pair.get_string(); break;
            case text_field(2): value = pair.get_view(); break;
            case text_field(3): codec = pair.get_string(); break;
            case number_field(4): is_deleted = pair.get_uint64() != 0; break;
            default: pair.skip();
        }
    }
    if (--entries_left_ < 0) return too_many_entries();
    if (is_deleted) return {};
    if (codec != "ringDesc" && codec != "partitionRingDesc") {
        found_.other_keys[key] = codec;
        return {};
    }
    Bytes ring;
    auto expanded = expand_snappy(as_bytes(std::string_view(value.data(), value.size())), bytes_left_, ring);
    if (!expanded) return expanded;
    bytes_left_ -= ring.size();
    tokens_left_ = std::int64_t{1} << 22;
    const protozero::pbf_reader fields(as_text(ring).data(), ring.size());
    if (codec == "ringDesc") return read_ring(fields, found_.rings[key] = Instances());
    return read_partitions(fields, found_.partitions[key] = Partitions());
}

Result<void> RingReader::read_ring(protozero::pbf_reader ring, Instances& instances) {
    constexpr auto text = protozero::pbf_wire_type::length_delimited;
    std::map<std::string, std::vector<OwnedToken>> zones;
    while (ring.next(1, text)) {
        const MapEntry entry(ring.get_message());
        const auto [place, is_new] = instances.try_emplace(entry.text);
        if (!is_new) return Error{Errc::malformed_message, "a ring lists an instance twice"};
        read_instance(entry.fields, place->second);
        if (--entries_left_ < 0 || tokens_left_ < 0) return too_many_entries();
        if (tokens_.empty()) continue;
        auto& zone = zones[place->second.zone];
        zone.insert(zone.end(), tokens_.begin(), tokens_.end());
    }
    for (auto& zone : zones) add_shares(zone.second);
    return {};
}

void RingReader::read_instance(protozero::pbf_reader fields, RingInstance& instance) {
    tokens_.clear();
    while (fields.next()) {
        switch (fields.tag_and_type()) {
            case text_field(1): instance.address = fields.get_string(); break;
            case number_field(2): instance.heartbeat = fields.get_int64(); break;
            case number_field(3): instance.state = fields.get_uint64(); break;
            case number_field(6):
            case text_field(6): instance.token_sum += read_tokens(fields, instance); break;
            case text_field(7): instance.zone = fields.get_string(); break;
            case number_field(8): instance.registered = fields.get_int64(); break;
            case number_field(10): instance.read_only_updated = fields.get_int64(); break;
            case number_field(11): instance.is_read_only = fields.get_uint64() != 0; break;
            case text_field(12): {
                const protozero::pbf_reader entry = fields.get_message();
                if (--entries_left_ >= 0) instance.versions[number_in(entry, 1)] = number_in(entry, 2);
                break;
            }
            default: fields.skip();
        }
    }
}

Result<void> RingReader::read_partitions(protozero::pbf_reader ring, Partitions& partitions) {
    constexpr auto text = protozero::pbf_wire_type::length_delimited;
    constexpr std::uint64_t deleted_partition = 4;
    constexpr std::uint64_t deleted_owner = 2;
    tokens_.clear();
    for (protozero::pbf_reader all = ring; all.next(1, text);) {
        MapEntry entry(all.get_message());
        if (number_in(entry.fields, 2) == deleted_partition) continue;
        RingPartition& partition = partitions[entry.number];
        partition.state = number_in(entry.fields, 2);
        partition.state_since = static_cast<std::int64_t>(number_in(entry.fields, 3));
        partition.is_locked = number_in(entry.fields, 5) != 0;
        while (entry.fields.next(1)) read_tokens(entry.fields, partition);
        if (--entries_left_ < 0 || tokens_left_ < 0) return too_many_entries();
    }
    add_shares(tokens_);
    while (ring.next(2, text)) {
        const MapEntry owner(ring.get_message());
        if (--entries_left_ < 0) return too_many_entries();
        if (number_in(owner.fields, 2) != deleted_owner)
            partitions[static_cast<std::int32_t>(number_in(owner.fields, 1))].owners.push_back(owner.text);
    }
    for (auto& [id, partition] : partitions) std::ranges::sort(partition.owners);
    return {};
}

template <class Owner>
std::uint64_t RingReader::read_tokens(protozero::pbf_reader& field, Owner& owner) {
    std::uint64_t sum = 0;
    const auto add = [&](std::uint32_t token) {
        sum += token;
        ++owner.tokens;
        if (--tokens_left_ >= 0 && with_shares_) tokens_.push_back({token, &owner.share});
    };
    if (field.has_wire_type(protozero::pbf_wire_type::length_delimited)) {
        for (const std::uint32_t token : field.get_packed_uint32()) add(token);
    } else if (field.has_wire_type(protozero::pbf_wire_type::varint)) {
        add(field.get_uint32());
    } else {
        field.skip();
    }
    return sum;
}

}  // namespace

std::string RingInstance::state_name() const {
    constexpr std::array names{"active", "leaving", "pending", "joining", "left"};
    return state < names.size() ? names.at(static_cast<std::size_t>(state)) : std::to_string(state);
}

std::string RingPartition::state_name() const {
    constexpr std::array names{"unknown", "pending", "active", "inactive"};
    return state < names.size() ? names.at(static_cast<std::size_t>(state)) : std::to_string(state);
}

std::string age_text(std::int64_t time, std::int64_t now) {
    constexpr std::array<std::pair<std::int64_t, char>, 3> units{{{86'400, 'd'}, {3'600, 'h'}, {60, 'm'}}};
    if (time <= 0) return "never";
    const std::int64_t age = now - time;
    if (age < 0) return std::to_string(-age) + "s ahead";
    for (const auto& [seconds, letter] : units) {
        if (age >= 2 * seconds) return std::to_string(age / seconds) + letter + " ago";
    }
    return std::to_string(age) + "s ago";
}

Result<Rings> read_rings(BytesView state, bool with_shares) {
    constexpr std::size_t prefix_bytes = 4;
    const Error malformed{Errc::malformed_message, "the application's state is not that of dskit"};
    RingReader reader(with_shares);
    while (!state.empty()) {
        if (state.size() < prefix_bytes) return malformed;
        std::size_t length = 0;
        for (const std::uint8_t byte : state.first(prefix_bytes)) length = length << 8 | byte;
        state = state.subspan(prefix_bytes);
        if (length > state.size()) return malformed;
        try {
            if (auto read = reader.read_pair({as_text(state).data(), length}); !read) return read.error();
        } catch (const protozero::exception&) {
            return malformed;
        }
        state = state.subspan(length);
    }
    return reader.take();
}

}  // namespace memberlist::transports
