// Clients of a Consul datacenter: their settings, and the events of `consul event`.
//
//   auto config = memberlist::serf::consul_config({.node_id = uuid, .build = "1.20.1"});
//   config->node.name = "cpp-1";
//   auto serf = memberlist::serf::Serf::create(*config);
//
// docs/consul.md says what such a node can do.
#pragma once

#include <optional>
#include <string>

#include "memberlist/result.hpp"
#include "serf/config.hpp"
#include "serf/event.hpp"

namespace memberlist::serf {

// What a client says about itself.
struct ConsulClient {
    /// The datacenter's name. It is changed to lower case, as Consul does.
    std::string datacenter = "dc1";
    /// A UUID that no other member has. Keep it across restarts.
    std::string node_id{};
    /// The servers' version, as "1.20.1" or "v1.20.1".
    std::string build{};
};

// Returns Config::lan() with Consul's LAN port, protocol and tags, and Config::is_consul_client.
// As in Consul, seeds are tried only until one is reached. You may add tags of your own.
// Set `node.name` to a name other than the host's, which Config::production() would fill in: a
// Consul agent on this host has that name, too, and can lose it to this node. Errors:
// - `invalid_argument`: the detail names the field and says what is allowed.
MEMBERLIST_API Result<Config> consul_config(const ConsulClient& client);

// An event that was sent with `consul event`. Go: agent.UserEvent.
struct ConsulEvent {
    std::string id{};              ///< The UUID that the command printed.
    std::string name{};            ///< The command's option -name.
    Bytes payload{};               ///< The command's payload argument.
    std::string node_filter{};     ///< The command's -node, a regular expression; may be empty.
    std::string service_filter{};  ///< The command's -service, a regular expression; may be empty.
    std::string tag_filter{};      ///< The command's -tag, a regular expression; may be empty.
};

// Opens the envelope in which Consul sends an event. Returns nullopt for any other user event, and
// for a malformed one.
MEMBERLIST_API std::optional<ConsulEvent> decode_consul_event(const UserEvent& event);

}  // namespace memberlist::serf
