// What a running agent tells `doctor`, so that it can talk to the cluster as the agent does.
//
// This is the only answer that contains keys. It is not in the command table: only the control
// socket serves its path, and gives out keys only while the socket is closed to all but root and
// the agent's user.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>

#include "cli/route_options.hpp"
#include "frame/frame_config.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist::agent {

// Requests to this path must use POST.
inline constexpr const char* cluster_access_path = "/v1/cluster-access";

struct ClusterAccess {
    std::string address;       ///< Where the agent gossips.
    frame::FrameConfig frame;  ///< The agent's label, keys and packet size.
    tools::RouteOptions route = {};
    /// The agent's seeds, if it lists no other member; otherwise empty.
    std::vector<std::string> unjoined_seeds = {};
};

// Returns the function that answers on the control socket at `socket`. Its error is
// `invalid_argument`, if there are keys and the socket's mode lets other users in.
std::function<Result<nlohmann::ordered_json>()> offer_cluster_access(const Memberlist& list,
                                                                     const Config& config,
                                                                     const tools::RouteOptions& route,
                                                                     const std::string& socket);

// Parses the agent's answer to a request for `cluster_access_path`. Error: `remote_error`, if the
// answer has another form.
Result<ClusterAccess> parse_cluster_access(const std::string& answer);

}  // namespace memberlist::agent
