// What the doctor has seen of a cluster. observer.hpp collects it, diagnosis.hpp interprets it.
//
// Names come from the network and may contain any bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "memberlist/node.hpp"
#include "memberlist/time.hpp"
#include "node_client/cause.hpp"
#include "transports/rings.hpp"

namespace memberlist::tools {

// What a node says about a member in a push/pull.
struct Listed {
    SocketAddress address;
    NodeState state = NodeState::alive;
    std::uint32_t incarnation = 0;
    ProtocolVersions versions = {};

    bool is_live() const { return state == NodeState::alive || state == NodeState::suspect; }
};

// The members that one node lists, by name.
using View = std::map<std::string, Listed, std::less<>>;

// Whether a member answered the doctor's pings and requests in time.
enum class Pace : std::uint8_t {
    steady,  ///< The member answered in time, or never answered.
    /// The member answered after a timeout: either the original question, or its repetition.
    late,
    stopped  ///< The member answered at first, but not the last plain ping.
};

// The pings to a member whose fate is known; see PingLog::count().
struct PingCount {
    std::size_t sent = 0;
    std::size_t answered = 0;
    std::size_t gaps = 0;  ///< In how many separate runs the pings were lost.

    std::size_t lost() const { return sent - answered; }
};

// One of the addresses from the command line.
struct ObservedTarget {
    std::string text;
    StreamAnswer answer = StreamAnswer::none;
    std::string error = {};     ///< Why there was no proper answer.
    bool is_resolved = true;    ///< Whether the target's host name could be resolved.
    bool lists_members = true;  ///< Whether the target lists any member that has not left.
    /// If the target uses another transport: which one, and what the user should do.
    std::string other_transport = {};
    /// The address from which `answer` came.
    std::optional<SocketAddress> address = {};
    /// Other addresses of the target's name that gave no list and belong to no listed member.
    /// `error` has the reason.
    std::vector<std::string> failing_addresses = {};
    std::error_code failure = {};  ///< The code of `error`.
    Remedy remedy = Remedy::none;
    /// Whether the target has answered a ping over TCP, or over UDP, although it gave no list.
    bool answers_stream_ping = false;
    bool answers_packets = false;
};

// A member as the targets list it, by name and address, and what the doctor found out about it.
struct ObservedMember {
    std::string name;
    SocketAddress address = {};
    NodeState state = NodeState::alive;
    /// Whether the member answered a ping for its name. Without UDP, that ping goes over a stream.
    bool answers_packets = false;
    /// For transports without UDP: whether the member dialed us to answer a packet. Absent if we
    /// sent it none.
    std::optional<bool> dials_back = {};
    /// A node at this address answered, but only to a ping without a name.
    bool is_other_node = false;
    StreamAnswer stream = StreamAnswer::none;
    std::string stream_error = {};  ///< Why there was no proper answer over TCP.
    /// The size of the largest padded ping that the member answered; 0 if only plain pings get
    /// through.
    std::size_t packet_bytes = 0;
    /// The member's own member list, at the beginning and at the end of the check.
    std::optional<View> first_view = {};
    std::optional<View> last_view = {};
    /// How many packets the member's host has dropped because the socket's buffer was full; absent
    /// if its agent was not asked.
    std::optional<std::uint64_t> buffer_drops = {};
    /// Whether the member's application state is that of an Alertmanager.
    bool is_alertmanager = false;
    /// The member's hash rings, at the beginning and at the end of the check; empty unless the
    /// member is built on Grafana's dskit.
    transports::Rings first_rings = {};
    transports::Rings last_rings = {};
    /// Why the member's rings cannot be read. Set only with dskit's transport.
    std::string rings_error = {};
    Pace pace = Pace::steady;
    /// The longest time that the member took to answer a packet, including answers after the
    /// timeout.
    Duration slowest_answer = {};
    std::error_code stream_failure = {};  ///< The code of `stream_error`.
    /// The address from which this host sends packets to the member. Absent without UDP or a route.
    std::optional<IpAddress> asked_from = {};
    PingCount pings = {};

    bool is_on_this_host() const { return asked_from == address.ip; }
    bool is_on_other_host() const { return !is_on_this_host() && !address.ip.is_loopback(); }
};

// How packets pass between two members, given by their positions in Observations::members.
struct ObservedPath {
    std::size_t from = 0;
    std::size_t to = 0;
    bool is_answered = false;  ///< `from` pinged `to` for us and got an answer.
    /// If `is_answered` is false: whether single packets pass in each direction. Absent if we
    /// cannot tell.
    std::optional<bool> passes_forward = {};
    std::optional<bool> passes_back = {};
};

// A suspicion or a report of death that the doctor heard in gossip: `from` accuses `node`.
struct Accusation {
    std::string from;
    std::string node;
    std::uint32_t incarnation = 0;

    friend auto operator<=>(const Accusation&, const Accusation&) = default;
};

struct Observations {
    std::vector<ObservedTarget> targets;
    std::size_t listed = 0;               ///< Members in the targets' lists that did not leave.
    std::vector<ObservedMember> members;  ///< All listed members, or a sample of them.
    std::vector<ObservedPath> paths;
    std::set<Accusation> accusations;
    std::size_t packet_bytes = 0;  ///< Size of the largest packets that the cluster sends.
    bool uses_udp = true;          ///< If false, the cluster's packets travel over TCP.
    std::int64_t time = 0;         ///< When the members were first asked, in Unix seconds.
    /// The age in seconds at which a heartbeat in a ring is stale. Rings do not carry their own
    /// timeout, so the default is that of Mimir's Helm chart.
    std::int64_t heartbeat_timeout = 600;
    Duration timeout = std::chrono::seconds(2);  ///< How long we waited for each answer.
    /// The most time that stalls of the doctor's own process can have taken from one question.
    Duration own_stall = {};
};

}  // namespace memberlist::tools
