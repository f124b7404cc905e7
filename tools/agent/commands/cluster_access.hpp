// What a running agent tells `doctor`, so that it can talk to the cluster as the agent does.
//
// This is the only answer that contains keys. It is no command: only the control socket has its
// path, and only while the socket is closed to all but root and the agent's user.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>

#include "cli/route_options.hpp"
#include "frame/frame_config.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist::agent {

inline constexpr const char* cluster_access_path = "/v1/cluster-access";  // POST

struct ClusterAccess {
    std::string address;       ///< Where the agent gossips.
    frame::FrameConfig frame;  ///< Its label, keys and packet size.
    tools::RouteOptions route = {};
    std::vector<std::string> unjoined_seeds = {};  ///< Its seeds, if it lists no other member.
};

// Returns the function that answers on the control socket at `socket`. Its error is
// `invalid_argument`, if there are keys and the socket's mode lets other users in.
std::function<Result<nlohmann::ordered_json>()> offer_cluster_access(const Memberlist& list,
                                                                     const Config& config,
                                                                     const tools::RouteOptions& route,
                                                                     const std::string& socket);

// Reads that answer. Errors: `remote_error`, if it is something else.
Result<ClusterAccess> parse_cluster_access(const std::string& answer);

}  // namespace memberlist::agent
