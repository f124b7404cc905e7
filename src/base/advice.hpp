// Advice on ordinary mistakes that both a node and the tools give, and how they recognize them.
#pragma once

#include <string_view>

#include "memberlist/node.hpp"

namespace memberlist {

// Go programs often write their key as []byte("text"), whereas we read keys in base64.
inline constexpr const char* key_text_advice = "encode that text first: printf %s TEXT | base64";

// Whether a node without an application protocol has met one with Serf's, which Consul uses, too
// (Go: serf.go ProtocolVersionMin and ProtocolVersionMax).
inline bool needs_serf(const ProtocolVersions& ours, const ProtocolVersions& theirs) {
    const bool is_serf = theirs.delegate_min == 2 && (theirs.delegate_max == 4 || theirs.delegate_max == 5);
    return is_serf && ours.delegate_max == 0;
}
inline constexpr const char* serf_advice =
    "join with --serf or --consul, or in a program with serf::Serf instead of Memberlist";

// Whether a seed is in the syntax of Consul's cloud auto-join, such as "provider=aws tag_key=role".
// Such a seed may contain credentials, so an error should not repeat it.
inline bool is_cloud_query(std::string_view seed) {
    constexpr auto absent = std::string_view::npos;
    const bool may_be_node_name = seed.find('/') != absent && seed.find(' ') == absent;
    return !may_be_node_name && (seed.starts_with("provider=") || seed.find(" provider=") != absent);
}
inline constexpr const char* cloud_query_advice =
    "a DNS name of the servers, or their addresses, which `consul members` lists; Consul's cloud auto-join "
    "is not supported";

}  // namespace memberlist
