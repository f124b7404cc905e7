// CommandContext: what the commands of command_table.hpp work on.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "agent/events/event_filter.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/status.hpp"
#include "serf/serf.hpp"

namespace memberlist::agent {

class AgentServices;
class AgentTables;
class EventFeed;
class LogHistory;
class PeerList;
class PeerObservations;

using Json = nlohmann::ordered_json;

// The node that the commands control, and what belongs to it.
struct CommandContext {
    Memberlist list;
    std::shared_ptr<Keyring> keyring;     ///< Null without encryption.
    std::optional<serf::Serf> serf = {};  ///< Set only with --serf.
    /// The value of --query-size if a gossip packet is smaller, and otherwise 0.
    std::size_t query_bytes_beyond_packet = 0;
    /// The path from --tags-file; empty without that option.
    std::string tags_file = {};
    /// Returns whether the agent has a --keyring-file that it may write.
    std::function<bool()> saves_keys = [] { return false; };
    bool is_in_consul = false;  ///< Whether the agent runs with --consul.
    /// The port for seeds that name none, if the node's transport has its own default.
    std::optional<std::uint16_t> seed_port = {};
    /// Returns the handlers of --event-handler, which SIGHUP may change.
    std::function<std::vector<EventHandler>()> handlers = [] { return std::vector<EventHandler>(); };
    LogHistory* log = nullptr;          ///< The latest log lines. Set only with --serf.
    EventFeed* events = nullptr;        ///< For clients that follow events.
    PeerObservations* peers = nullptr;  ///< For the command `details`.
    PeerList* peer_list = nullptr;      ///< For the command `compare`.
    /// Metrics that GET /metrics reports besides those of `list`.
    CollectedMetrics* metrics = nullptr;
    std::string metrics_prefix = {};  ///< The value of --metrics-prefix.
    /// Returns why the node is not ready to take part in its cluster, or an empty text if it is
    /// ready. If the function is null, the node is always ready.
    std::function<std::string()> why_not_ready = {};
    /// Returns why the node must not send on topics, or an empty text if it may. If the function is
    /// null, the node may always send.
    std::function<std::string()> why_no_topics = {};
    /// False on --http without a token, where every user of this host can follow the events.
    bool shows_payloads = true;
    /// Answers `doctor`, see cluster_access.hpp. Null except on the control socket.
    std::function<Result<Json>()> cluster_access = {};
    AgentTables* tables = nullptr;      ///< Null with --serf.
    AgentServices* services = nullptr;  ///< Set only with --service.
};

}  // namespace memberlist::agent
