// The commands that show a Serf node's coordinates and status.
#include "agent/commands/serf_commands.hpp"

#include <sys/utsname.h>

#include <cmath>
#include <fstream>
#include <limits>
#include <thread>
#include <utility>

#include "agent/events/exact_bytes.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/unix_flavors.hpp"
#include "memberlist/version.hpp"
#include "status/name_text.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

// --- coordinates ---------------------------------------------------------------------------------

Result<Json> estimate_of(const std::optional<Duration>& time) {
    if (!time) return Error{Errc::unknown_node, "one of the two has no coordinate yet, or is not a member"};
    return Json{{"milliseconds", std::chrono::duration<double, std::milli>(*time).count()}};
}

Result<Json> estimate_round_trip(CommandContext& node, const Json& arguments) {
    const std::string to = arguments.value("to", node.list.local_node().name);
    return estimate_of(serf_in(node).rtt(text_in(arguments, "from"), to));
}

Result<Json> ask_round_trip(serf::RpcClient& agent, const Json& arguments) {
    const auto from = agent.coordinate(text_in(arguments, "from"));
    const auto to = from ? agent.coordinate(text_in(arguments, "to")) : from;
    if (!to) return to.error();
    const std::optional<serf::Coordinate>& start = *from;
    const std::optional<serf::Coordinate>& end = *to;
    return estimate_of(start && end ? std::optional(start->distance_to(*end)) : std::nullopt);
}

Result<Json> show_coordinate(CommandContext& node, const Json& arguments) {
    const std::string name = arguments.value("name", node.list.local_node().name);
    const auto coordinate = serf_in(node).coordinate(name);
    if (!coordinate)
        return Error{Errc::unknown_node, "'" + name + "' has no coordinate yet, or is not a member"};
    return Json{{"position", coordinate->position},
                {"height", coordinate->height},
                {"adjustment", coordinate->adjustment},
                {"uncertainty", coordinate->error}};
}

RpcAnswer serve_coordinate(const RpcRequest& request) {
    return {{}, rpc::to_value(serf_in(request.node).coordinate(rpc::text_of(request.body, "Node")))};
}

// Rounds to microseconds. No coordinate is that exact, and the JSON gets shorter.
double rounded(double seconds) { return std::round(seconds * 1e6) / 1e6; }

Result<Json> list_coordinates(CommandContext& node, const Json&) {
    Json coordinates = Json::array();
    for (const Node& member : node.list.snapshot().copies()) {
        const auto coordinate = serf_in(node).coordinate(member.name);
        if (!coordinate) continue;
        Json position = Json::array();
        for (const double value : coordinate->position) position.push_back(rounded(value));
        coordinates.push_back({{"name", status::name_text(member.name)},
                               {"position", std::move(position)},
                               {"height", rounded(coordinate->height)},
                               {"adjustment", rounded(coordinate->adjustment)}});
    }
    return Json{{"coordinates", std::move(coordinates)}};
}

// --- the status, as `serf info` prints it --------------------------------------------------------

using Section = std::map<std::string, std::string>;

// Returns 0 without /proc.
unsigned thread_count() {
    std::ifstream status("/proc/self/status");
    unsigned count = 0;
    for (std::string name; status >> name; status.ignore(std::numeric_limits<std::streamsize>::max(), '\n')) {
        if (name == "Threads:") status >> count;
    }
    return count;
}

// Returns the section "runtime" (Go: util.go runtimeStats). Some clients need every field, so the
// number of threads is reported as "goroutines".
Section runtime() {
    utsname system{};
    ::uname(&system);
    const std::string processors = std::to_string(usable_processors());
    return {{"os", "linux"},
            {"arch", system.machine},
            {"version", "memberlist for C++ " MEMBERLIST_VERSION},
            {"max_procs", processors},
            {"goroutines", std::to_string(thread_count())},
            {"cpu_count", processors}};
}

Section counters(const serf::Serf& serf, bool is_encrypted) {
    const serf::Stats stats = serf.stats();
    return {{"members", std::to_string(stats.members)},
            {"failed", std::to_string(stats.failed)},
            {"left", std::to_string(stats.left)},
            {"health_score", std::to_string(serf.memberlist().stats().health_score)},
            {"member_time", std::to_string(stats.member_time)},
            {"event_time", std::to_string(stats.event_time)},
            {"query_time", std::to_string(stats.query_time)},
            {"intent_queue", std::to_string(stats.queued_intents)},
            {"event_queue", std::to_string(stats.queued_events)},
            {"query_queue", std::to_string(stats.queued_queries)},
            {"encrypted", is_encrypted ? "true" : "false"},
            {"coordinate_resets", std::to_string(stats.coordinate_resets)}};
}

// Returns the command for each event, under Go's keys: "user:deploy", "member-join:" or "*:".
Section handlers_of(const std::vector<EventHandler>& handlers) {
    Section all;
    for (const EventHandler& handler : handlers) {
        for (const std::string& event : handler.filter.events)
            all[event.find(':') == std::string::npos ? event + ':' : event] = handler.command;
        if (handler.filter.events.empty()) all["*:"] = handler.command;
    }
    return all;
}

std::map<std::string, Section> agent_info(const CommandContext& node) {
    const serf::Tags tags = serf_in(node).tags();
    Section agent{{"name", node.list.local_node().name}};
    if (node.is_in_consul) agent["consul"] = "true";
    return {{"agent", agent},
            {"runtime", runtime()},
            {"serf", counters(serf_in(node), node.keyring != nullptr)},
            {"tags", Section(tags.begin(), tags.end())},
            {"event_handlers", handlers_of(node.handlers())}};
}

Json info_json(const std::map<std::string, Section>& sections) {
    Json info(sections);
    if (const auto tags = sections.find("tags"); tags != sections.end())
        add_tags_hex_if_binary({tags->second.begin(), tags->second.end()}, info);
    return info;
}

// `saves_keys` is for `keys rotate`. The RPC leaves it out, because `serf info` prints every field.
Result<Json> show_info(CommandContext& node, const Json&) {
    Json info = info_json(agent_info(node));
    if (node.keyring != nullptr) info["agent"]["saves_keys"] = node.saves_keys() ? "true" : "false";
    return info;
}

Result<Json> ask_info(serf::RpcClient& agent, const Json&) { return agent.info().transform(info_json); }

RpcAnswer serve_info(const RpcRequest& request) { return {{}, agent_info(request.node)}; }

// Runs a command of our table for an RPC client. This request is our extension of Serf's RPC; its
// arguments and its answer are JSON.
RpcAnswer serve_own_command(const RpcRequest& request) {
    const std::string name = rpc::text_of(request.body, "Name");
    const Command* const command = find_command(name);
    if (command == nullptr || (command->run == nullptr && command->write == nullptr))
        return {"there is no command '" + name + "'", {{"Answer", ""}}};
    const auto answer =
        run(*command, request.node, Json::parse(rpc::text_of(request.body, "Arguments"), nullptr, false));
    return {error_of(answer), {{"Answer", answer.value_or("")}}};
}

}  // namespace

Result<serf::Serf*> serf_of(CommandContext& node) {
    if (node.serf) return &*node.serf;
    return Error{Errc::invalid_argument, "only an agent that runs with --serf has this command"};
}

Result<std::map<std::string, std::string>> parse_pairs(const std::vector<std::string>& texts,
                                                       const std::string& form) {
    std::map<std::string, std::string> pairs;
    for (const std::string& text : texts) {
        const std::size_t equals = text.find('=');
        if (equals == 0 || equals == std::string::npos)
            return Error{Errc::invalid_argument, "'" + text + "' must be " + form};
        pairs.insert_or_assign(text.substr(0, equals), text.substr(equals + 1));
    }
    return pairs;
}

Result<void> leave_cluster(serf::Serf& node) {
    Result<void> left = node.leave();
    const bool has_left = node.local_member().status == serf::MemberStatus::left;
    if (!left && left.error().code == Errc::timed_out && has_left)
        complain(std::exchange(left, {}).error().message());
    return left;
}

Error naming_option(Error error, const char* option) {
    if (error.code == Errc::message_too_large) error.detail += std::string("; raise it with ") + option;
    return error;
}

std::vector<Command> serf_commands() {
    const Argument from{"from", Arg::required, "Name of a member"};
    return {
        {.name = "rtt",
         .help = "Estimate the round-trip time between two members",
         .arguments = {from, {"to", Arg::optional, "Name of the other member (default: this node)"}},
         .needs = Needs::serf,
         .open_to = Readers::this_host,
         .run = estimate_round_trip,
         .serf_client = {ask_round_trip, {{from, {"to", Arg::required, "Name of the other member"}}}}},
        {.name = "coordinate",
         .help = "Print a member's network coordinate, in seconds",
         .arguments = {{"name", Arg::optional, "Name of the member (default: this node)"}},
         .needs = Needs::serf,
         .open_to = Readers::this_host,
         .run = show_coordinate,
         .rpc = {{"get-coordinate", "Node", serve_coordinate}}},
        {.name = "coordinates",
         .help = "List the network coordinates of all members, in seconds",
         .needs = Needs::serf,
         .open_to = Readers::this_host,
         .cost = Command::Cost::per_member,
         .run = list_coordinates},
        {.name = "info",
         .help = "Print the agent's status, as 'serf info' does",
         .needs = Needs::serf,
         .run = show_info,
         .rpc = {{"stats", "", serve_info}},
         .serf_client = {ask_info}},
        {.name = "serf",
         .help = "Control any Serf agent, even Go's, over its RPC",
         .needs = Needs::nothing,
         .rpc = {{"memberlist-agent", "Name Arguments", serve_own_command}},
         .parser = Command::Parser::serf_client},
    };
}

}  // namespace memberlist::agent
