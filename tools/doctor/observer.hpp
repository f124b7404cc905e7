// observe() looks at a running cluster from outside, without joining or changing it.
//
// It fetches the member lists of the targets, which are the addresses that the user has given. Then
// it questions all listed members, or a sample of them. If the member lists or the application's
// state are large, only some members are asked for their own list.
//
// While it tests packet sizes and the paths between members, it keeps sending plain pings, and
// retries connections that timed out. So the diagnosis can tell a slow member, lost packets and a
// firewall apart. It also measures the stalls of its own process, which look like slow members.
//
// If the cluster's transport has no UDP, it asks only over TCP streams, so it tests no paths
// between members and hears no gossip. node_client/packet_socket.hpp says what a packet would cost
// the members.
#pragma once

#include "doctor/observations.hpp"
#include "frame/frame_config.hpp"
#include "memberlist/time.hpp"
#include "transports/route.hpp"

namespace memberlist::tools {

struct ObserveOptions {
    std::vector<std::string> targets;  ///< HOST[:PORT]
    frame::FrameConfig frame;
    transports::Route route;
    /// How many members to ask; a larger cluster is sampled. At most 400, because each member takes
    /// two of the 1024 descriptors that most systems allow.
    std::size_t members_max = 50;
    Duration timeout = std::chrono::seconds(2);  ///< How long to wait for each answer.
    /// The minimum time between fetching the members' lists at the beginning and at the end.
    Duration watch = std::chrono::seconds(3);
    std::size_t packet_bytes = 1400;  ///< The cluster's packet size, at least 512.
    /// For transports without UDP: whether to send one member a packet, to test whether it can dial
    /// us.
    bool tests_way_back = false;
};

Observations observe(const ObserveOptions& options);

// Chooses up to `most` of the members: first those that are suspected or dead, up to half of the
// sample, then others at random.
std::vector<ObservedMember> choose_sample(std::vector<ObservedMember> members, std::size_t most);

}  // namespace memberlist::tools
