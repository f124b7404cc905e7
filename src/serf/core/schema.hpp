// The fields of Serf's messages; see msgpack/struct_codec.hpp. Go: messages.go, keymanager.go,
// serf.go.
#pragma once

#include "msgpack/struct_codec.hpp"
#include "serf/core/messages.hpp"

namespace memberlist::msgpack {

template <>
struct Schema<serf::JoinIntent> {
    static constexpr std::tuple fields{
        Field{"LTime", 0, &serf::JoinIntent::time},
        Field{"Node", 1, &serf::JoinIntent::node},
    };
};

template <>
struct Schema<serf::LeaveIntent> {
    static constexpr std::tuple fields{
        Field{"LTime", 0, &serf::LeaveIntent::time},
        Field{"Node", 1, &serf::LeaveIntent::node},
        Field{"Prune", 2, &serf::LeaveIntent::prune},
    };
};

template <>
struct Schema<serf::UserEventMessage> {
    static constexpr std::tuple fields{
        Field{"CC", 3, &serf::UserEventMessage::coalesce},
        Field{"LTime", 0, &serf::UserEventMessage::time},
        Field{"Name", 1, &serf::UserEventMessage::name},
        Field{"Payload", 2, &serf::UserEventMessage::payload},
    };
};

template <>
struct Schema<serf::ConsulEnvelope> {
    static constexpr std::tuple fields{
        Field{"ID", 0, &serf::ConsulEnvelope::id},
        Field{"n", 1, &serf::ConsulEnvelope::name},
        Field{"nf", 3, &serf::ConsulEnvelope::node_filter},
        Field{"p", 2, &serf::ConsulEnvelope::payload},
        Field{"sf", 4, &serf::ConsulEnvelope::service_filter},
        Field{"tf", 5, &serf::ConsulEnvelope::tag_filter},
    };
};

template <>
struct Schema<serf::QueryMessage> {
    static constexpr std::tuple fields{
        Field{"Addr", 2, &serf::QueryMessage::address},
        Field{"Filters", 5, &serf::QueryMessage::filters},
        Field{"Flags", 6, &serf::QueryMessage::flags},
        Field{"ID", 1, &serf::QueryMessage::id},
        Field{"LTime", 0, &serf::QueryMessage::time},
        Field{"Name", 9, &serf::QueryMessage::name},
        Field{"Payload", 10, &serf::QueryMessage::payload},
        Field{"Port", 3, &serf::QueryMessage::port},
        Field{"RelayFactor", 7, &serf::QueryMessage::relay_factor},
        Field{"SourceNode", 4, &serf::QueryMessage::source},
        Field{"Timeout", 8, &serf::QueryMessage::timeout},
    };
};

template <>
struct Schema<serf::QueryResponse> {
    static constexpr std::tuple fields{
        Field{"Flags", 3, &serf::QueryResponse::flags},     Field{"From", 2, &serf::QueryResponse::from},
        Field{"ID", 1, &serf::QueryResponse::id},           Field{"LTime", 0, &serf::QueryResponse::time},
        Field{"Payload", 4, &serf::QueryResponse::payload},
    };
};

template <>
struct Schema<serf::RelayHeader::Address> {
    static constexpr std::tuple fields{
        Field{"IP", 0, &serf::RelayHeader::Address::ip},
        Field{"Port", 1, &serf::RelayHeader::Address::port},
        Field{"Zone", 2, &serf::RelayHeader::Address::zone},
    };
};

template <>
struct Schema<serf::RelayHeader> {
    static constexpr std::tuple fields{
        Field{"DestAddr", 0, &serf::RelayHeader::to},
        Field{"DestName", 1, &serf::RelayHeader::node},
    };
};

template <>
struct Schema<serf::ConflictResponse> {
    static constexpr std::tuple fields{
        Field{"Addr", 1, &serf::ConflictResponse::address},
        Field{"DelegateCur", 10, &serf::ConflictResponse::delegate},
        Field{"DelegateMax", 9, &serf::ConflictResponse::delegate_max},
        Field{"DelegateMin", 8, &serf::ConflictResponse::delegate_min},
        Field{"Name", 0, &serf::ConflictResponse::name},
        Field{"Port", 2, &serf::ConflictResponse::port},
        Field{"ProtocolCur", 7, &serf::ConflictResponse::protocol},
        Field{"ProtocolMax", 6, &serf::ConflictResponse::protocol_max},
        Field{"ProtocolMin", 5, &serf::ConflictResponse::protocol_min},
        Field{"Status", 4, &serf::ConflictResponse::status},
        Field{"Tags", 3, &serf::ConflictResponse::tags},
    };
};

template <>
struct Schema<serf::KeyRequest> {
    static constexpr std::tuple fields{
        Field{"Key", 0, &serf::KeyRequest::key},
    };
};

template <>
struct Schema<serf::KeyResponse> {
    static constexpr std::tuple fields{
        Field{"Keys", 2, &serf::KeyResponse::keys},
        Field{"Message", 1, &serf::KeyResponse::message},
        Field{"PrimaryKey", 3, &serf::KeyResponse::primary_key},
        Field{"Result", 0, &serf::KeyResponse::is_ok},
        Field{"Unsaved", 4, &serf::KeyResponse::is_unsaved, Presence::unless_empty},
    };
};

template <>
struct Schema<serf::TagFilter> {
    static constexpr std::tuple fields{
        Field{"Expr", 1, &serf::TagFilter::expression},
        Field{"Tag", 0, &serf::TagFilter::tag},
    };
};

template <>
struct Schema<serf::PastEvent> {
    static constexpr std::tuple fields{
        Field{"Name", 0, &serf::PastEvent::name},
        Field{"Payload", 1, &serf::PastEvent::payload},
    };
};

template <>
struct Schema<serf::WireCoordinate> {
    static constexpr std::tuple fields{
        Field{"Adjustment", 2, &serf::WireCoordinate::adjustment},
        Field{"Error", 1, &serf::WireCoordinate::error},
        Field{"Height", 3, &serf::WireCoordinate::height},
        Field{"Vec", 0, &serf::WireCoordinate::position},
    };
};

}  // namespace memberlist::msgpack
