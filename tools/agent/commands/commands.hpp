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
    std::shared_ptr<Keyring> keyring;             ///< Null without encryption.
    std::optional<serf::Serf> serf = {};          ///< With --serf.
    std::string tags_file = {};                   ///< With --tags-file.
    bool is_in_consul = false;                    ///< With --consul.
    std::optional<std::uint16_t> seed_port = {};  ///< The default of its transport.
    /// Returns the handlers of --event-handler, which SIGHUP may change.
    std::function<std::vector<EventHandler>()> handlers = [] { return std::vector<EventHandler>(); };
    LogHistory* log = nullptr;            ///< With --serf.
    EventFeed* events = nullptr;          ///< For clients that follow events.
    PeerObservations* peers = nullptr;    ///< For the command `details`.
    PeerList* peer_list = nullptr;        ///< For the command `compare`.
    CollectedMetrics* metrics = nullptr;  ///< For GET /metrics, besides those of `list`.
    std::string metrics_prefix = {};      ///< With --metrics-prefix.
    /// Returns why the node does not take part in its cluster, or an empty text. Null: it does.
    std::function<std::string()> why_not_ready = {};
    /// Returns why the node sends nothing on topics, or an empty text. Null: it may send.
    std::function<std::string()> why_no_topics = {};
    /// Answers `doctor`, see cluster_access.hpp. Null except on the control socket.
    std::function<Result<Json>()> cluster_access = {};
    AgentTables* tables = nullptr;      ///< Null with --serf.
    AgentServices* services = nullptr;  ///< With --service.
};

}  // namespace memberlist::agent
