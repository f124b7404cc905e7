// The commands that a running agent understands, in one table. The control socket serves it, and
// the agent's own command line is made from it, so a new command is one entry here.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "agent/events/event_filter.hpp"
#include "memberlist/event.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/status.hpp"
#include "serf/serf.hpp"

namespace memberlist::agent {

class EventFeed;
class LogHistory;
class PeerList;
class PeerObservations;

using Json = nlohmann::ordered_json;

// The node that the commands control, and what belongs to it.
struct Controlled {
    Memberlist list;
    std::shared_ptr<Keyring> keyring;         ///< Null without encryption.
    std::optional<serf::Serf> serf = {};      ///< With --serf.
    std::string tags_file = {};               ///< With --tags-file.
    bool is_in_consul = false;                ///< With --consul.
    std::vector<EventHandler> handlers = {};  ///< With --event-handler.
    LogHistory* log = nullptr;                ///< With --serf.
    EventFeed* events = nullptr;              ///< For clients that follow events.
    PeerObservations* peers = nullptr;        ///< For the command `details`.
    PeerList* peer_list = nullptr;            ///< For the command `compare`.
    CollectedMetrics* metrics = nullptr;      ///< For GET /metrics, besides those of `list`.
    std::string metrics_prefix = {};          ///< With --metrics-prefix.
    /// Returns why the node does not take part in its cluster, or an empty text. Null: it does.
    std::function<std::string()> why_not_ready = {};
    /// Returns why the node sends nothing on topics, or an empty text. Null: it may send.
    std::function<std::string()> why_no_topics = {};
    /// Answers `doctor`, see cluster_access.hpp. Null except on the control socket.
    std::function<Result<Json>()> cluster_access = {};
};

// Joins the cluster of these nodes, given as for --join. `with_replay`: see serf::Serf::join(). The
// error is `join_failed` without a detail, because the summary has the reasons, or:
// - `invalid_argument`: a seed has Consul's WAN port. Nothing was joined.
// - Any other error of a join.
SeedsTried join_seeds(Controlled& node, const std::vector<std::string>& seeds, bool with_replay = false);

struct Argument {
    enum class Kind {
        text,
        texts,  ///< One or more.
        key,    ///< A secret: the command line reads it from standard input if it is "-".
        flag,   ///< True or false; on the command line, --NAME or --NAME=false.
    };
    std::string_view name;
    Kind kind = Kind::text;
    bool is_required = true;
    std::string_view help;
    bool is_option = false;  ///< On the command line, written as --NAME VALUE.
};

struct Command {
    std::string_view name;  ///< As typed: "keys use".
    bool changes = false;   ///< Whether it changes anything: POST instead of GET.
    std::string_view help;
    std::vector<Argument> arguments;
    /// Runs on any thread and may block. Receives the arguments by name; they have been checked.
    Result<Json> (*run)(Controlled& node, const Json& arguments) = nullptr;

    // "/v1/keys/use"
    std::string path() const;
};

const std::vector<Command>& commands();
// Null if there is none of that name.
const Command* find_command(std::string_view name);

// Checks `arguments`, a JSON object, and runs the command.
// Errors:
// - `invalid_argument`: the detail names the argument and says what is allowed.
// - Any error of the command.
Result<Json> run(const Command& command, Controlled& node, const Json& arguments);

}  // namespace memberlist::agent
