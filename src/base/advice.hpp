// Advice on common user mistakes, and the checks that recognize those mistakes. Shared by the
// library and the command-line tools.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "memberlist/error.hpp"
#include "memberlist/node.hpp"

namespace memberlist {

// Go programs often write their key as []byte("text"), whereas we read keys in base64.
inline constexpr const char* key_text_advice = "encode that text first: printf %s TEXT | base64";

// Whether we have no application protocol while the peer announces Serf's, which Consul uses, too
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
    constexpr std::string_view key = "provider=";
    constexpr std::string_view separators = " \t\r\n,\"'";
    for (std::size_t at = seed.find(key); at != seed.npos; at = seed.find(key, at + 1)) {
        const bool begins_word = at == 0 || separators.find(seed[at - 1]) != seed.npos;
        const bool is_node_name = seed.find('/', at) < seed.find_first_of(separators, at);
        if (begins_word && !is_node_name) return true;
    }
    return false;
}
inline constexpr const char* cloud_query_advice =
    "a DNS name of the servers, or their addresses, which `consul members` lists; Consul's cloud auto-join "
    "is not supported, but docs/consul.md#cloud-seeds has a recipe";

// The placeholder that hides a cloud query or a part of one. The placeholder is a valid cloud query
// itself, so it is refused as a seed like the original.
inline constexpr const char* hidden_cloud_query = "provider=...";

// Replaces each cloud query, and the parts into which a shell or a program may have split it.
inline std::vector<std::string> hide_cloud_queries(std::vector<std::string> seeds) {
    if (std::ranges::none_of(seeds, is_cloud_query)) return seeds;
    for (std::string& seed : seeds) {
        if (seed.find_first_of("=\"'") != seed.npos) seed = hidden_cloud_query;
    }
    return seeds;
}

// Advice for a seed that could not be joined: says what its port is usually for, if users often
// mistake that port for the gossip port. Returns an empty text for other ports.
inline std::string port_advice(std::uint16_t port) {
    switch (port) {
        case 7373: return "port 7373 is usually Serf's RPC port, and Serf gossips on 7946";
        case 8300: return "port 8300 is usually the RPC port of Consul's servers, and clients join 8301";
        case 8302: return "port 8302 is usually the WAN port of Consul's servers, and clients join 8301";
        default: return {};
    }
}

// --- parts of our own error texts ----------------------------------------------------------------
// An Error has only a code and a text. Where advice depends on more than the code, the function
// that makes the error and the function that gives the advice share one of these names.

// Ends a `bind_failed` if the host has no private address. The agent appends its option.
inline constexpr const char* advertise_advice = "set the address to advertise";

// Ends the `resolve_failed` of a seed. The diagnostic tools cut this question off.
inline constexpr const char* resolve_advice = "; is the name right, and can this host resolve it?";

// An error text about one field of a struct. The agent replaces the field's name with an option.
inline std::string about_field(std::string_view field, std::string_view complaint) {
    return std::string(field).append(" ").append(complaint);
}
// The field of a text from about_field(), without an index such as "[2]".
inline std::string field_in(const std::string& text) { return text.substr(0, text.find_first_of(" [")); }
// The complaint of a text from about_field().
inline std::string complaint_in(const std::string& text) { return text.substr(text.find(' ') + 1); }

// Precedes a text from about_field() if the field belongs to a node's configuration.
inline constexpr std::string_view config_error_prefix = "config: ";
inline Error config_error(std::string_view field, std::string_view complaint) {
    return {Errc::invalid_argument, std::string(config_error_prefix) + about_field(field, complaint)};
}

}  // namespace memberlist
