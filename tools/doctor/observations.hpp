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
#include "probe/cause.hpp"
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

// Whether a member kept up with our questions.
enum class Pace : std::uint8_t {
    steady,  ///< It answered in time, or never.
    late,    ///< It answered after a timeout: that question, or the same one when we asked again.
    stopped  ///< It answered at first, but not the last plain ping.
};

// One of the addresses from the command line.
struct ObservedTarget {
    std::string text;
    StreamAnswer answer = StreamAnswer::none;
    std::string error = {};            ///< Why there was no proper answer.
    bool is_resolved = true;           ///< Its host has an address.
    bool lists_members = true;         ///< Its list has members that did not leave.
    std::string other_transport = {};  ///< What it speaks instead, and what to do.
    /// Where `answer` is from.
    std::optional<SocketAddress> address = {};
    /// Other addresses of its name that give no list and are not listed; see `error`.
    std::vector<std::string> failing_addresses = {};
    std::error_code failure = {};  ///< The code of `error`.
    Remedy remedy = Remedy::none;
};

// A name at an address, as the targets list it.
struct ObservedMember {
    std::string name;
    SocketAddress address = {};
    NodeState state = NodeState::alive;
    /// It answered a ping that carries its name. Without UDP, that ping goes over a stream.
    bool answers_packets = false;
    /// Without UDP: whether it dialed us to answer a packet. Absent if it was sent none.
    std::optional<bool> dials_back = {};
    /// A node at this address answered, but only to a ping without a name.
    bool is_other_node = false;
    StreamAnswer stream = StreamAnswer::none;
    std::string stream_error = {};  ///< Why there was no proper answer over TCP.
    /// Size of the largest ping that it answered; 0 if only the smallest get through.
    std::size_t packet_bytes = 0;
    /// Its own list of members, at the beginning and at the end.
    std::optional<View> first_view = {};
    std::optional<View> last_view = {};
    /// Packets that its system dropped because its socket's buffer was full; absent if its agent
    /// was not asked.
    std::optional<std::uint64_t> buffer_drops = {};
    bool is_alertmanager = false;  ///< Its application state is that of an Alertmanager.
    /// Its hash rings, at the beginning and at the end; empty unless it runs dskit.
    transports::Rings first_rings = {};
    transports::Rings last_rings = {};
    std::string rings_error = {};  ///< Why they cannot be read; only with dskit's transport.
    Pace pace = Pace::steady;
    Duration slowest_answer = {};         ///< To a packet, even if it came after the timeout.
    std::error_code stream_failure = {};  ///< The code of `stream_error`.
    /// The address from which this host sends packets to it. Absent without UDP or a route.
    std::optional<IpAddress> asked_from = {};

    bool is_on_this_host() const { return asked_from == address.ip; }
    bool is_on_other_host() const { return !is_on_this_host() && !address.ip.is_loopback(); }
};

// How packets pass between two members, given by their positions in Observations::members.
struct ObservedPath {
    std::size_t from = 0;
    std::size_t to = 0;
    bool is_answered = false;  ///< `from` pinged `to` for us and got an answer.
    /// If not: whether single packets pass in each direction. Absent if we cannot tell.
    std::optional<bool> passes_forward = {};
    std::optional<bool> passes_back = {};
};

// A suspicion that a member passed on while we looked.
struct Accusation {
    std::string from;
    std::string node;
    std::uint32_t incarnation = 0;

    friend auto operator<=>(const Accusation&, const Accusation&) = default;
};

struct Observations {
    std::vector<ObservedTarget> targets;
    std::size_t listed = 0;               ///< Members in the targets' lists that did not leave.
    std::vector<ObservedMember> members;  ///< All of them, or a sample.
    std::vector<ObservedPath> paths;
    std::set<Accusation> accusations;
    std::size_t packet_bytes = 0;  ///< Size of the largest packets that the cluster sends.
    bool uses_udp = true;          ///< Otherwise, packets travel over TCP.
    std::int64_t time = 0;         ///< When the members were first asked, in Unix seconds.
    /// In seconds. Rings do not tell theirs; this is that of Mimir's Helm chart.
    std::int64_t heartbeat_timeout = 600;
    Duration timeout = std::chrono::seconds(2);  ///< How long we waited for each answer.
};

}  // namespace memberlist::tools
