#include "agent/commands/commands.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>

#include "agent/commands/detail_commands.hpp"
#include "agent/commands/key_commands.hpp"
#include "agent/commands/member_selection.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/node/peer_observations.hpp"
#include "agent/options/consul_options.hpp"
#include "agent/options/flag_values.hpp"
#include "common/udp_drops.hpp"
#include "status/json.hpp"

namespace memberlist::agent {

namespace {

std::string text(const Json& arguments, std::string_view name) {
    return arguments.value(std::string(name), std::string());
}

Result<Json> members(Controlled& node, const Json& arguments) {
    if (node.serf) return serf_members(*node.serf, arguments);
    for (const char* const argument : {"matching", "status", "tag"}) {
        if (arguments.contains(argument))
            return Error{Errc::invalid_argument,
                         "only an agent that runs with --serf can filter by '" + std::string(argument) + "'"};
    }
    const auto selection = MemberSelection::parse(arguments, {"alive", "suspect", "unreachable"});
    if (!selection) return selection.error();
    Json list = Json::array();
    for (const Node& member : node.list.snapshot().copies()) {
        const std::string_view state = member.is_unreachable ? "unreachable" : node_state_name(member.state);
        if (selection->wants(member.name, state)) list.push_back(status::to_json(member));
    }
    return listed_members(*selection, arguments, std::move(list));
}

Result<Json> stats(Controlled& node, const Json&) {
    Json counters = status::to_json(node.list.stats());
    if (const auto drops = tools::udp_buffer_drops(node.list.bound_address()))
        counters["receive_buffer_drops"] = *drops;
    return counters;
}

Result<Json> join(Controlled& node, const Json& arguments) {
    const bool with_replay = arguments.value("replay", false);
    if (with_replay && !node.serf)
        return Error{Errc::invalid_argument, "only an agent that runs with --serf can replay events"};
    const SeedsTried tried =
        join_seeds(node, arguments.at("seed").get<std::vector<std::string>>(), with_replay);
    Json failures = Json::array();
    std::string reasons;
    for (const SeedFailure& failure : tried.summary.failures()) {
        failures.push_back(failure.message());
        reasons += (reasons.empty() ? "" : "; ") + failure.message();
    }
    if (tried.error.code == Errc::join_failed) return Error{Errc::join_failed, reasons};
    if (tried.error.code) return tried.error;
    return Json{{"joined", tried.summary.joined}, {"failures", std::move(failures)}};
}

Result<Json> leave(Controlled& node, const Json&) {
    ::kill(::getpid(), SIGTERM);  // which also starts the time limit for leaving
    return Json{{"leaving", node.list.local_node().name}};
}

Result<Json> force_leave(Controlled& node, const Json& arguments) {
    const std::string name = member_name(arguments, "name");
    if (node.serf) return serf_force_leave(*node.serf, name, arguments.value("prune", false));
    if (auto removed = node.list.remove_failed_node(name); !removed) return removed.error();
    if (node.peers != nullptr) node.peers->on_removed(name);
    return Json{{"declared_left", name}};
}

Result<void> check_topics(const Controlled& node) {
    std::string reason = node.why_no_topics ? node.why_no_topics() : std::string();
    if (reason.empty()) return {};
    return Error{Errc::invalid_argument, std::move(reason)};
}

Result<Json> send(Controlled& node, const Json& arguments) {
    if (auto may = check_topics(node); !may) return may.error();
    const auto sent =
        node.list.send(member_name(arguments, "node"), text(arguments, "topic"), text(arguments, "text"));
    if (!sent) return sent.error();
    return Json{{"sent", true}};
}

Result<Json> broadcast(Controlled& node, const Json& arguments) {
    if (auto may = check_topics(node); !may) return may.error();
    const auto queued =
        node.list.broadcast(text(arguments, "topic"), text(arguments, "text"), text(arguments, "replaces"));
    if (!queued) return queued.error();
    return Json{{"queued", true}};
}

using Kind = Argument::Kind;

constexpr std::string_view topic_help = "Topic, 1 to 255 bytes";

std::vector<Command> make_table() {
    return {
        {"members",
         false,
         "List the members, or one of them",
         {{"name", Kind::text, false,
           "Name of a member (default: all). Write a name that is not UTF-8 as hex:ff80"},
          {"state", Kind::text, false,
           "Only members in this state: alive, suspect or unreachable; with --serf: alive, leaving, left or "
           "failed",
           true},
          {"glob", Kind::text, false, "Only members whose name matches this pattern, such as web-*", true},
          {"matching", Kind::text, false,
           "With --serf: only members whose name matches this regular expression", true},
          {"status", Kind::text, false,
           "With --serf: only members whose status matches: alive, leaving, left or failed", true},
          {"tag", Kind::texts, false, "With --serf: only members whose tag matches: NAME=EXPRESSION", true}},
         members},
        {"stats", false, "Print the node's counters", {}, stats},
        {"join",
         true,
         "Join the cluster of these nodes",
         {{"seed", Kind::texts, true,
           "[NAME/]HOST[:PORT] of any member; the default port is 7946, or 8301 with --consul"},
          {"replay", Kind::flag, false,
           "With --serf: also report the user events that these nodes remember"}},
         join},
        {"leave", true, "Leave the cluster and stop the agent", {}, leave},
        {"force-leave",
         true,
         "Declare that a failed or unreachable member has left for good",
         {{"name", Kind::text, true, "Name of the member"},
          {"prune", Kind::flag, false, "With --serf: also remove the member from the list"}},
         force_leave},
        {"send",
         true,
         "Send a message on a topic to one member",
         {{"node", Kind::text, true, "Name of the member"},
          {"topic", Kind::text, true, topic_help},
          {"text", Kind::text, true, "The message"}},
         send},
        {"broadcast",
         true,
         "Send a message on a topic to all members",
         {{"topic", Kind::text, true, topic_help},
          {"text", Kind::text, true, "The message"},
          {"replaces", Kind::text, false,
           "Key: this message replaces the node's previous one with the same topic and key"}},
         broadcast},
    };
}

Error invalid(const Argument& argument, const std::string& what) {
    return Error{Errc::invalid_argument, "argument '" + std::string(argument.name) + "' " + what};
}

bool is_texts(const Json& value) {
    return value.is_array() && !value.empty() &&
           std::all_of(value.begin(), value.end(), [](const Json& entry) { return entry.is_string(); });
}

Result<void> check(const Argument& argument, const Json& arguments) {
    const auto given = arguments.find(argument.name);
    if (given == arguments.end()) {
        if (argument.is_required) return invalid(argument, "is missing");
        return {};
    }
    if (argument.kind == Kind::texts && !is_texts(*given))
        return invalid(argument, "must be a list of strings");
    if (argument.kind == Kind::flag && !given->is_boolean())
        return invalid(argument, "must be true or false");
    const bool is_text = argument.kind == Kind::text || argument.kind == Kind::key;
    if (is_text && !given->is_string()) return invalid(argument, "must be a string");
    return {};
}

}  // namespace

SeedsTried join_seeds(Controlled& node, const std::vector<std::string>& seeds, bool with_replay) {
    constexpr std::chrono::seconds timeout{30};
    const auto refused = [](Error error) { return SeedsTried{.summary = {}, .error = std::move(error)}; };
    std::vector<std::string> complete;
    for (const std::string& seed : seeds) {
        // A malformed one fails alone, as in Go.
        complete.push_back(parse_seed(seed, gossip_port(node.is_in_consul)).value_or(seed));
        if (node.is_in_consul && is_consul_wan_address(complete.back()))
            return refused(wan_port_refused("seed " + seed));
    }
    SeedsTried tried;
    const auto joined = node.list.block_on([&](Completion<> done) {
        auto note = [&tried, done = std::move(done)](std::error_code error, JoinSummary summary) mutable {
            tried.summary = std::move(summary);
            done(error);
        };
        if (node.serf) {
            node.serf->start_join(std::move(complete), timeout, std::move(note), with_replay);
        } else {
            node.list.start_join(std::move(complete), timeout, std::move(note));
        }
    });
    if (!joined) tried.error = joined.error();
    return tried;
}

std::string Command::path() const {
    std::string path = "/v1/" + std::string(name);
    std::replace(path.begin(), path.end(), ' ', '/');
    return path;
}

const std::vector<Command>& commands() {
    static const std::vector<Command> table = [] {
        std::vector<Command> all = make_table();
        for (Command& command : detail_commands()) all.push_back(std::move(command));
        for (Command& command : key_commands()) all.push_back(std::move(command));
        for (Command& command : serf_commands()) all.push_back(std::move(command));
        return all;
    }();
    return table;
}

const Command* find_command(std::string_view name) {
    const auto found = std::find_if(commands().begin(), commands().end(),
                                    [&](const Command& command) { return command.name == name; });
    return found == commands().end() ? nullptr : &*found;
}

Result<Json> run(const Command& command, Controlled& node, const Json& arguments) {
    if (!arguments.is_object()) return Error{Errc::invalid_argument, "the arguments must be a JSON object"};
    for (const Argument& argument : command.arguments) {
        if (auto checked = check(argument, arguments); !checked) return checked.error();
    }
    for (const auto& [name, value] : arguments.items()) {
        const auto is_known = [&name = name](const Argument& argument) { return argument.name == name; };
        if (std::none_of(command.arguments.begin(), command.arguments.end(), is_known))
            return Error{Errc::invalid_argument, "there is no argument '" + name + "'"};
    }
    return command.run(node, arguments);
}

}  // namespace memberlist::agent
