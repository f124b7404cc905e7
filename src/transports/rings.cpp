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

constexpr std::uint32_t text_field(std::uint32_t number) {
    return protozero::tag_and_type(number, protozero::pbf_wire_type::length_delimited);
}
constexpr std::uint32_t number_field(std::uint32_t number) {
    return protozero::tag_and_type(number, protozero::pbf_wire_type::varint);
}

struct OwnedToken {
    std::uint32_t value = 0;
    RingInstance* owner = nullptr;
};

// A token owns the keys from the previous one up to itself. Go: ring/ring.go CountTokens.
void add_shares(std::vector<OwnedToken>& tokens) {
    constexpr double keys = 4'294'967'296.0;
    std::ranges::stable_sort(tokens, {}, &OwnedToken::value);
    double previous = tokens.back().value - keys;
    for (const OwnedToken& token : tokens) {
        token.owner->share += (token.value - previous) / keys;
        previous = token.value;
    }
}

// Its functions throw protozero::exception.
class RingReader {
public:
    Result<void> read_pair(protozero::pbf_reader pair);
    Rings take() { return std::move(found_); }

private:
    Result<void> read_ring(protozero::pbf_reader ring, Instances& instances);
    void read_instance(protozero::pbf_reader fields, RingInstance& instance);
    void add_token(std::uint32_t value, RingInstance& owner);

    Rings found_;
    std::vector<OwnedToken> tokens_;  // of the current instance
    std::size_t bytes_left_ = std::size_t{64} << 20;
    std::int64_t entries_left_ = 100'000;
    std::int64_t tokens_left_ = 0;
};

Error too_many_entries() { return {Errc::limit_exceeded, "too many keys, instances or tokens in the rings"}; }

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
    if (codec != "ringDesc") {
        found_.other_keys[key] = codec;
        return {};
    }
    Bytes ring;
    auto expanded = expand_snappy(as_bytes(std::string_view(value.data(), value.size())), bytes_left_, ring);
    if (!expanded) return expanded;
    bytes_left_ -= ring.size();
    return read_ring({as_text(ring).data(), ring.size()}, found_.rings[key] = Instances());
}

Result<void> RingReader::read_ring(protozero::pbf_reader ring, Instances& instances) {
    constexpr auto text = protozero::pbf_wire_type::length_delimited;
    std::map<std::string, std::vector<OwnedToken>> zones;
    tokens_left_ = std::int64_t{1} << 22;
    while (ring.next(1, text)) {
        std::string id;
        protozero::pbf_reader fields;
        for (protozero::pbf_reader entry = ring.get_message(); entry.next();) {
            switch (entry.tag_and_type()) {
                case text_field(1): id = entry.get_string(); break;
                case text_field(2): fields = entry.get_message(); break;
                default: entry.skip();
            }
        }
        const auto [place, is_new] = instances.try_emplace(id);
        if (!is_new) return Error{Errc::malformed_message, "a ring lists an instance twice"};
        read_instance(fields, place->second);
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
            case number_field(6): add_token(fields.get_uint32(), instance); break;
            case text_field(6):
                for (const std::uint32_t token : fields.get_packed_uint32()) add_token(token, instance);
                break;
            case text_field(7): instance.zone = fields.get_string(); break;
            default: fields.skip();
        }
    }
    instance.tokens = tokens_.size();
}

void RingReader::add_token(std::uint32_t value, RingInstance& owner) {
    owner.token_sum += value;
    if (--tokens_left_ >= 0) tokens_.push_back({value, &owner});
}

}  // namespace

std::string RingInstance::state_name() const {
    constexpr std::array names{"active", "leaving", "pending", "joining", "left"};
    return state < names.size() ? names.at(static_cast<std::size_t>(state)) : std::to_string(state);
}

std::string RingInstance::heartbeat_age_text(std::int64_t now) const {
    constexpr std::array<std::pair<std::int64_t, char>, 3> units{{{86'400, 'd'}, {3'600, 'h'}, {60, 'm'}}};
    if (heartbeat <= 0) return "never";
    const std::int64_t age = heartbeat_age(now);
    if (age < 0) return std::to_string(-age) + "s ahead";
    for (const auto& [seconds, letter] : units) {
        if (age >= 2 * seconds) return std::to_string(age / seconds) + letter + " ago";
    }
    return std::to_string(age) + "s ago";
}

Result<Rings> read_rings(BytesView state) {
    constexpr std::size_t prefix_bytes = 4;
    const Error malformed{Errc::malformed_message, "the application's state is not that of dskit"};
    RingReader reader;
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
