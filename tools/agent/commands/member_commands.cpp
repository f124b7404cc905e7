// The commands that list members.
#include <algorithm>

#include "agent/commands/exact_answer.hpp"
#include "agent/commands/member_selection.hpp"
#include "agent/commands/members_reply.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/events/exact_bytes.hpp"
#include "agent/node/member_filter.hpp"
#include "agent/node/peer_list.hpp"
#include "agent/node/peer_observations.hpp"
#include "memberlist/version.hpp"
#include "status/json.hpp"
#include "status/name_text.hpp"
#include "text/iso_time.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

namespace {

using std::chrono::system_clock;

std::string_view state_of(const Node& node) {
    if (node.state == NodeState::dead) return "failed";
    return node.is_unreachable && node.state != NodeState::left ? "unreachable" : node_state_name(node.state);
}

// The members that failed or left lately, by name.
using Departures = std::map<std::string, PeerObservations::Departure>;

Departures departures_of(const CommandContext& node) {
    Departures departures;
    if (node.peers == nullptr) return departures;
    for (const auto& departure : node.peers->departures()) departures.emplace(departure.node.name, departure);
    return departures;
}

// --- members -------------------------------------------------------------------------------------

using FindMembers = std::function<Result<std::vector<serf::Member>>(const serf::MemberExpressions&)>;

// Lists the members of a Serf node, which is either this agent's or one that is asked over the RPC.
// `name` is a regular expression that the members' names must match.
Result<Json> serf_entries(const FindMembers& find, const std::string& name, const Json& arguments,
                          const Departures& gone = {}) {
    const auto tags = parse_pairs(texts_in(arguments, "tag"), "NAME=EXPRESSION");
    if (!tags) return tags.error();
    const auto members = find({.name = name, .status = text_in(arguments, "status"), .tags = *tags});
    if (!members) return members.error();
    Json list = Json::array();
    for (const serf::Member& member : *members) {
        Json& fields = list.emplace_back();
        tools::add_name("name", member.name, TextForm::utf8, fields);
        fields["address"] = member.address.to_string();
        fields["status"] = member_status_name(member.status);
        fields["tags"] = member.tags;
        add_tags_hex_if_binary(member.tags, fields);
        if (gone.contains(member.name)) fields["changed"] = tools::iso_time(gone.at(member.name).time);
    }
    return Json{{"members", std::move(list)}};
}

Result<std::vector<serf::Member>> select_members(const serf::Serf& serf,
                                                 const serf::MemberExpressions& expressions,
                                                 const MemberSelection& selection) {
    std::vector<serf::Member> members;
    const auto visited = visit_matching_members(serf, expressions, [&](const serf::KnownMember& member) {
        if (selection.wants(member.name, member_status_name(member.status)))
            members.push_back(member.with_tags());
    });
    if (!visited) return visited.error();
    return members;
}

Json plain_entries(const CommandContext& node, const MemberSelection& selection, const Departures& gone) {
    Json list = Json::array();
    for (const Node& member : node.list.snapshot().copies()) {
        if (selection.wants(member.name, state_of(member))) list.push_back(status::to_json(member));
    }
    for (const auto& [name, departure] : gone) {
        if (!selection.wants(name, state_of(departure.node))) continue;
        Json& fields = list.emplace_back(status::to_json(departure.node));
        fields["state"] = state_of(departure.node);
        fields["changed"] = tools::iso_time(departure.time);
    }
    return {{"members", std::move(list)}};
}

Result<Json> list_members(CommandContext& node, const Json& arguments) {
    const auto selection =
        node.serf ? MemberSelection::parse(arguments, {"alive", "leaving", "left", "failed"})
                  : MemberSelection::parse(arguments, {"alive", "suspect", "unreachable", "left", "failed"});
    if (!selection) return selection.error();
    const std::string state = text_in(arguments, "state");
    const Departures gone = state == "failed" || state == "left" ? departures_of(node) : Departures();
    const auto find = [&](const auto& expressions) {
        return select_members(serf_in(node), expressions, *selection);
    };
    auto answer = node.serf ? serf_entries(find, text_in(arguments, "matching"), arguments, gone)
                            : plain_entries(node, *selection, gone);
    if (!answer || !answer->at("members").empty() || selection->name().empty()) return answer;
    const std::string none = arguments.size() > 1 ? "no member that matches" : "no member";
    return explain_absence(node, selection->name(),
                           {Errc::unknown_node, none + " is called '" + selection->name() + "'"});
}

std::vector<std::string> notes_on_members(const Json& answer) {
    if (answer.at("members").empty()) return {"no member matches"};
    return {};
}

// Returns a note about the failed members that match the filters in `arguments`. Returns an empty
// text if there are none, or if the user has asked for a state.
std::string tell_of_failed(const CallAgent& call, const Json& arguments) {
    if (arguments.contains("state")) return {};
    Json filters = arguments;
    filters["state"] = "failed";
    const auto answer = call("members", filters);
    if (!answer || answer->at("members").empty()) return {};
    const Json& failed = answer->at("members");
    if (failed.size() > 1)
        return std::to_string(failed.size()) + " members have failed; 'members --state failed' lists them";
    const std::string time = failed.front().value("changed", "");
    return "1 member has failed: " +
           render_text(with_exact_bytes(failed.front()).value("name", ""), name_bytes_shown,
                       TextForm::field) +
           (time.empty() ? "" : ", at " + render_text(time, name_bytes_shown, TextForm::field));
}

Result<Json> ask_members(serf::RpcClient& agent, const Json& arguments) {
    const auto find = [&](const auto& expressions) { return agent.members(expressions); };
    return serf_entries(find, text_in(arguments, "name"), arguments);
}

RpcAnswer serve_members(const RpcRequest& request) {
    const serf::MemberExpressions expressions{.name = rpc::text_of(request.body, "Name"),
                                              .status = rpc::text_of(request.body, "Status"),
                                              .tags = rpc::map_of(request.body, "Tags")};
    MembersReply reply(request.addresses);
    const auto visited = visit_matching_members(serf_in(request.node), expressions,
                                                [&](const serf::KnownMember& member) { reply.add(member); });
    if (!visited) return {error_of(visited), {{"Members", rpc::Value::array()}}};
    // RpcSession sends a binary value unchanged, as msgpack that is already encoded.
    return {{}, rpc::Value::binary(reply.finish())};
}

// --- details: more about the members, for the status page and for diagnosis ----------------------

Json as_milliseconds(const std::optional<Duration>& time) {
    if (!time) return nullptr;
    const auto microseconds = std::chrono::duration_cast<std::chrono::microseconds>(*time);
    return static_cast<double>(microseconds.count()) / 1000;
}

// The wall-clock time of a point on the node's clock.
Json wall_time(const Memberlist& list, TimePoint time) {
    const auto age = std::chrono::duration_cast<system_clock::duration>(list.now() - time);
    return tools::iso_time(system_clock::now() - age);
}

Json fields_of(const Node& node, const std::optional<Duration>& round_trip, Json changed) {
    return {{"name", status::name_text(node.name)},
            {"address", node.address.to_string()},
            {"state", state_of(node)},
            {"incarnation", node.incarnation},
            {"round_trip_ms", as_milliseconds(round_trip)},
            {"changed", std::move(changed)}};
}

Json plain_details(const CommandContext& node) {
    Json members = Json::array();
    const auto add = [&](const Node& member, const std::optional<Duration>& round_trip, Json changed) {
        Json fields = fields_of(member, round_trip, std::move(changed));
        fields["meta"] = render_text(as_text(member.meta), member.meta.size(), TextForm::utf8);
        add_hex_if_binary("meta", as_text(member.meta), fields);
        members.push_back(std::move(fields));
    };
    const Members listed = node.list.snapshot();
    for (const Node& member : listed.copies())
        add(member, node.peers->round_trip(member.name), wall_time(node.list, member.state_changed));
    for (const auto& [member, time] : node.peers->departures()) {
        // A member that returns is in the list before its event ends the departure.
        if (!listed.find(member.name)) add(member, {}, tools::iso_time(time));
    }
    return members;
}

// Combines Serf's list, which says who is a member, with memberlist's, which says who is suspected.
Json serf_details(const CommandContext& node) {
    const Departures departures = departures_of(node);
    const Members listed = node.list.snapshot();
    const std::string own_name = node.list.local_node().name;
    Json members = Json::array();
    serf::visit_known_members(serf_in(node), [&](const serf::KnownMember& known) {
        const serf::Member member = known.with_tags();
        Json fields;
        if (const auto found = listed.find(member.name)) {
            const auto round_trip =
                member.name == own_name ? std::nullopt : serf_in(node).rtt(own_name, member.name);
            fields = fields_of(*found, round_trip, wall_time(node.list, found->state_changed));
        } else {
            const auto departure = departures.find(member.name);
            const bool is_known = departure != departures.end();
            fields = {{"name", status::name_text(member.name)},
                      {"address", member.address.to_string()},
                      {"state", member_status_name(member.status)},
                      {"incarnation", nullptr},
                      {"round_trip_ms", nullptr},
                      {"changed", is_known ? Json(tools::iso_time(departure->second.time)) : Json()}};
        }
        if (member.status != serf::MemberStatus::alive) fields["state"] = member_status_name(member.status);
        fields["tags"] = member.tags;
        add_tags_hex_if_binary(member.tags, fields);
        members.push_back(std::move(fields));
        return true;
    });
    return members;
}

Result<Json> show_details(CommandContext& node, const Json&) {
    const auto frame = node.peer_list != nullptr ? node.peer_list->frame() : frame::FrameConfig();
    const bool has_key = frame.keyring && !frame.keyring->empty();
    const bool is_enforced = frame.verify_incoming && frame.verify_outgoing;
    return Json{{"node", status::name_text(node.list.local_node().name)},
                {"label", status::name_text(frame.label)},
                {"encryption", has_key ? (is_enforced ? "on" : "partial") : "off"},
                {"version", MEMBERLIST_VERSION},
                {"time", tools::iso_time(system_clock::now())},
                {"members", node.serf ? serf_details(node) : plain_details(node)}};
}

constexpr std::string_view by_name = "Only members whose name matches this regular expression";
constexpr Argument by_status{
    "status", Arg::option, "Only members whose status matches: alive, leaving, left or failed", Needs::serf};
constexpr Argument by_tag{"tag", Arg::options, "Only members whose tag matches: NAME=EXPRESSION",
                          Needs::serf};

}  // namespace

std::vector<Command> member_commands() {
    return {
        {.name = "members",
         .help = "List the members, or one of them",
         .arguments = {{"name", Arg::optional,
                        "Name of a member (default: all). Write a name that is not UTF-8 as hex:ff80"},
                       {"state", Arg::option,
                        "Only members in this state: alive, suspect, unreachable, or, within the last hour, "
                        "left or failed; with --serf: alive, leaving, left or failed"},
                       {"glob", Arg::option, "Only members whose name matches this pattern, such as web-*"},
                       {"matching", Arg::option, by_name, Needs::serf},
                       by_status,
                       by_tag},
         .open_to = Readers::this_host,
         .cost = Command::Cost::per_member,
         .other_path = "/v1/members/{name}",
         .run = list_members,
         .rpc = {{"members", "", serve_members}, {"members-filtered", "Tags Status Name", serve_members}},
         .notes = notes_on_members,
         .postscript = tell_of_failed,
         .serf_client = {ask_members,
                         {{{"name", Arg::option, by_name}, by_status, by_tag}},
                         "List the members"}},
        {.name = "details",
         .help = "List the members with their round-trip times and last changes, and the nodes that failed "
                 "or left within the last hour",
         .open_to = Readers::this_host,
         .cost = Command::Cost::per_member,
         .run = show_details},
    };
}

}  // namespace memberlist::agent
