// Serf's messages as values. Text and bytes are views: into the message when decoded, into the
// sender's data when encoding. schema.hpp has the fields. Go: messages.go.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "msgpack/nilable_bytes.hpp"
#include "serf/member.hpp"

namespace memberlist::msgpack {
class Reader;
class Writer;
}  // namespace memberlist::msgpack

namespace memberlist::serf {

using msgpack::NilableBytes;

// The first byte of every message.
enum class MessageType : std::uint8_t {
    leave_intent = 0,
    join_intent = 1,
    push_pull = 2,
    user_event = 3,
    query = 4,
    query_response = 5,
    conflict_response = 6,
    key_request = 7,
    key_response = 8,
    relay = 9,
};

// Announces that a member has joined or is back. Overrides the member's earlier leave intents.
struct JoinIntent {
    LamportTime time = 0;
    std::string_view node;
};

// The member leaves, or is declared to have left.
struct LeaveIntent {
    LamportTime time = 0;
    std::string_view node;
    bool prune = false;  ///< Whether to forget the member as soon as it is gone.
};

struct UserEventMessage {
    LamportTime time = 0;
    std::string_view name;
    NilableBytes payload;
    bool coalesce = false;
};

// A list of byte strings. Nil if it is empty, as Go writes an absent list.
struct ByteStrings {
    std::vector<NilableBytes> items;

    void read_from(msgpack::Reader& reader);
    void write_to(msgpack::Writer& writer) const;
};

// The payload of a user event that `consul event` has sent (Consul: user_event.go UserEvent).
struct ConsulEnvelope {
    std::string_view id;
    std::string_view name;
    NilableBytes payload;
    std::string_view node_filter;
    std::string_view service_filter;
    std::string_view tag_filter;
};

struct QueryMessage {
    static constexpr std::uint32_t wants_ack = 1;
    static constexpr std::uint32_t is_not_gossiped = 2;

    LamportTime time = 0;
    std::uint32_t id = 0;
    NilableBytes address;  ///< Where the answers go, in 4 or 16 bytes.
    std::uint16_t port = 0;
    std::string_view source;
    ByteStrings filters;
    std::uint32_t flags = 0;
    std::uint8_t relay_factor = 0;
    std::int64_t timeout = 0;  ///< In nanoseconds.
    std::string_view name;
    NilableBytes payload;
};

struct QueryResponse {
    static constexpr std::uint32_t is_ack = 1;

    LamportTime time = 0;
    std::uint32_t id = 0;
    std::string_view from;
    std::uint32_t flags = 0;
    NilableBytes payload;
};

// Precedes a response that another member is to pass on.
struct RelayHeader {
    struct Address {
        NilableBytes ip;
        std::int64_t port = 0;
        std::string_view zone;

        void read_from(msgpack::Reader& reader);
        void write_to(msgpack::Writer& writer) const;
    };
    Address to;
    std::string_view node;
};

// Tags on the wire, in no particular order.
struct TagMap {
    Tags tags;

    void read_from(msgpack::Reader& reader);
    void write_to(msgpack::Writer& writer) const;
};

// A node's record of the member whose name is disputed.
struct ConflictResponse {
    std::string_view name;
    NilableBytes address;
    std::uint16_t port = 0;
    TagMap tags;
    std::int64_t status = 0;
    std::uint8_t protocol_min = 0;
    std::uint8_t protocol_max = 0;
    std::uint8_t protocol = 0;
    std::uint8_t delegate_min = 0;
    std::uint8_t delegate_max = 0;
    std::uint8_t delegate = 0;
};

struct KeyRequest {
    NilableBytes key;
};

struct KeyResponse {
    bool is_ok = false;
    std::string_view message;
    ByteStrings keys;  ///< The member's keys, in base64.
    std::string_view primary_key;
    /// Our extension, which Go skips: the member has installed the key, but loses it at a restart.
    bool is_unsaved = false;
};

// The first byte of a query's filter.
enum class FilterType : std::uint8_t { node = 0, tag = 1 };

// A filter of a query: the member's tag must match the expression.
struct TagFilter {
    std::string_view tag;
    std::string_view expression;
};

// Serf's part of a push/pull. Its lists stay encoded, because they may be large.
struct PushPullState {
    LamportTime time = 0;
    BytesView status_times;  ///< A map from members to the times of their last intents.
    BytesView left_members;  ///< A list of names.
    LamportTime event_time = 0;
    BytesView events;  ///< A list of EventSlots, some of them nil.
    LamportTime query_time = 0;
};

// The user events that have the same Lamport time.
struct EventSlot {
    LamportTime time = 0;
    BytesView events;  ///< A list of PastEvents.
};

struct PastEvent {
    std::string_view name;
    NilableBytes payload;
};

// A coordinate, as it travels in the acknowledgements of pings.
struct WireCoordinate {
    struct Position {
        std::array<double, 8> values{};
        /// A peer's coordinate may have another number of dimensions, and is then of no use to us.
        std::size_t dimensions = 8;

        void read_from(msgpack::Reader& reader);
        void write_to(msgpack::Writer& writer) const;
    };
    Position position;
    double error = 0;
    double adjustment = 0;
    double height = 0;
};

}  // namespace memberlist::serf
