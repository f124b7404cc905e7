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
#include "text/json_output.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

namespace {

using std::chrono::system_clock;
using tools::JsonWriter;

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

// Adds the field `tags`, and `tags_hex` if that is needed.
void write_tags(std::span<const serf::TagView> tags, JsonWriter& out) {
    bool is_plain = true;
    out.key("tags").open('{');
    for (const auto& [name, value] : tags) {
        out.key(name).text(value);
        is_plain = is_plain && tools::is_plain_text(name) && tools::is_plain_text(value);
    }
    out.close('}');
    if (is_plain) return;
    serf::Tags copies;
    for (const auto& [name, value] : tags) copies.emplace(name, value);
    Json exact;
    add_tags_hex_if_binary(copies, exact);
    out.fields(exact);
}

// --- members -------------------------------------------------------------------------------------

// The answer of `members`, for this agent's node or for one that is asked over the RPC.
class MemberList {
public:
    explicit MemberList(Departures gone = {}) : gone_(std::move(gone)) {
        out_.open('{').key("members").open('[');
    }

    void add(const Json& fields) {
        out_.value(fields);
        is_empty_ = false;
    }
    // `member` is a KnownMember or a Member of Serf.
    void add(const auto& member, std::span<const serf::TagView> tags) {
        out_.open('{');
        if (member.name.size() <= name_bytes_shown && tools::is_plain_text(member.name)) {
            out_.key("name").text(member.name);
        } else {
            Json fields;
            tools::add_name("name", member.name, TextForm::utf8, fields);
            out_.fields(fields);
        }
        out_.key("address")
            .text(member.address.to_string())
            .key("status")
            .text(member_status_name(member.status));
        write_tags(tags, out_);
        if (gone_.contains(member.name))
            out_.key("changed").text(tools::iso_time(gone_.at(member.name).time));
        out_.close('}');
        is_empty_ = false;
    }
    const Departures& gone() const { return gone_; }
    bool is_empty() const { return is_empty_; }
    std::string finish() { return out_.close(']').close('}').take(); }

private:
    Departures gone_;
    JsonWriter out_;
    bool is_empty_ = true;
};

// `name` is the argument with the regular expression that the members' names must match.
Result<serf::MemberExpressions> expressions_in(const Json& arguments, const char* name) {
    const auto tags = parse_pairs(texts_in(arguments, "tag"), "NAME=EXPRESSION");
    if (!tags) return tags.error();
    return serf::MemberExpressions{
        .name = text_in(arguments, name), .status = text_in(arguments, "status"), .tags = *tags};
}

Result<void> add_serf_members(const serf::Serf& serf, const MemberSelection& selection, const Json& arguments,
                              MemberList& list) {
    const auto expressions = expressions_in(arguments, "matching");
    if (!expressions) return expressions.error();
    std::vector<serf::TagView> tags;
    return visit_matching_members(serf, *expressions, [&](const serf::KnownMember& member) {
        if (!selection.wants(member.name, member_status_name(member.status))) return;
        serf::list_tags(member.metadata, tags);
        list.add(member, tags);
    });
}

void add_plain_members(const Memberlist& node, const MemberSelection& selection, MemberList& list) {
    for (const Node& member : node.snapshot().copies()) {
        if (selection.wants(member.name, state_of(member))) list.add(status::to_json(member));
    }
    for (const auto& [name, departure] : list.gone()) {
        if (!selection.wants(name, state_of(departure.node))) continue;
        Json fields = status::to_json(departure.node);
        fields["state"] = state_of(departure.node);
        fields["changed"] = tools::iso_time(departure.time);
        list.add(fields);
    }
}

Result<std::string> list_members(CommandContext& node, const Json& arguments) {
    const auto selection =
        node.serf ? MemberSelection::parse(arguments, {"alive", "leaving", "left", "failed"})
                  : MemberSelection::parse(arguments, {"alive", "suspect", "unreachable", "left", "failed"});
    if (!selection) return selection.error();
    const std::string state = text_in(arguments, "state");
    MemberList list(state == "failed" || state == "left" ? departures_of(node) : Departures());
    if (!node.serf) {
        add_plain_members(node.list, *selection, list);
    } else if (const auto added = add_serf_members(serf_in(node), *selection, arguments, list); !added) {
        return added.error();
    }
    if (!list.is_empty() || selection->name().empty()) return list.finish();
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
    const auto expressions = expressions_in(arguments, "name");
    const auto members = expressions ? agent.members(*expressions) : expressions.error();
    if (!members) return members.error();
    MemberList list;
    std::vector<serf::TagView> tags;
    for (const serf::Member& member : *members) {
        tags.clear();
        for (const auto& [name, value] : member.tags) tags.push_back({name, value});
        list.add(member, tags);
    }
    return parse_answer(list.finish());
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

// What `details` shows of each member. Absent values are null.
struct Details {
    std::string_view name;
    SocketAddress address;
    std::string_view state;
    std::optional<std::uint32_t> incarnation = {};
    std::optional<Duration> round_trip = {};
    std::optional<system_clock::time_point> changed = {};
};

// Leaves the member's object open.
void begin_details(const Details& member, JsonWriter& out) {
    const auto as_milliseconds = [](Duration time) {
        return static_cast<double>(time / std::chrono::microseconds(1)) / 1000;
    };
    out.open('{').key("name").text(status::name_text(member.name));
    out.key("address").text(member.address.to_string()).key("state").text(member.state);
    out.key("incarnation").value(member.incarnation ? Json(*member.incarnation) : Json());
    out.key("round_trip_ms").value(member.round_trip ? Json(as_milliseconds(*member.round_trip)) : Json());
    out.key("changed");
    member.changed ? out.text(tools::iso_time(*member.changed)) : out.value(nullptr);
}

// The wall-clock time of a point on the node's clock.
system_clock::time_point wall_time(const Memberlist& list, TimePoint time) {
    return system_clock::now() - std::chrono::duration_cast<system_clock::duration>(list.now() - time);
}

void write_plain_details(const CommandContext& node, JsonWriter& out) {
    const auto add = [&](const Node& member, std::optional<Duration> round_trip,
                         system_clock::time_point changed) {
        begin_details(
            {member.name, member.address, state_of(member), member.incarnation, round_trip, changed}, out);
        out.key("meta").text(render_text(as_text(member.meta), member.meta.size(), TextForm::utf8));
        Json exact;
        add_hex_if_binary("meta", as_text(member.meta), exact);
        out.fields(exact).close('}');
    };
    const Members listed = node.list.snapshot();
    for (const Node& member : listed.copies())
        add(member, node.peers->round_trip(member.name), wall_time(node.list, member.state_changed));
    for (const auto& [member, time] : node.peers->departures()) {
        // A member that returns is in the list before its event ends the departure.
        if (!listed.find(member.name)) add(member, {}, time);
    }
}

// Combines Serf's list, which says who is a member, with memberlist's, which says who is suspected.
void write_serf_details(const CommandContext& node, JsonWriter& out) {
    const Departures departures = departures_of(node);
    const Members listed = node.list.snapshot();
    const std::string own_name = node.list.local_node().name;
    std::vector<serf::TagView> tags;
    serf::visit_known_members(serf_in(node), [&](const serf::KnownMember& member) {
        Details details{member.name, member.address, member_status_name(member.status)};
        if (const auto found = listed.find(member.name)) {
            details.address = found->address;
            if (member.status == serf::MemberStatus::alive) details.state = state_of(*found);
            details.incarnation = found->incarnation;
            if (member.name != own_name) details.round_trip = serf_in(node).rtt(own_name, member.name);
            details.changed = wall_time(node.list, found->state_changed);
        } else if (const auto departure = departures.find(member.name); departure != departures.end()) {
            details.changed = departure->second.time;
        }
        begin_details(details, out);
        serf::list_tags(member.metadata, tags);
        write_tags(tags, out);
        out.close('}');
        return true;
    });
}

Result<std::string> show_details(CommandContext& node, const Json&) {
    const auto frame = node.peer_list != nullptr ? node.peer_list->frame() : frame::FrameConfig();
    const bool has_key = frame.keyring && !frame.keyring->empty();
    const bool is_enforced = frame.verify_incoming && frame.verify_outgoing;
    JsonWriter out;
    out.open('{').fields({{"node", status::name_text(node.list.local_node().name)},
                          {"label", status::name_text(frame.label)},
                          {"encryption", has_key ? (is_enforced ? "on" : "partial") : "off"},
                          {"version", MEMBERLIST_VERSION},
                          {"time", tools::iso_time(system_clock::now())}});
    out.key("members").open('[');
    node.serf ? write_serf_details(node, out) : write_plain_details(node, out);
    return out.close(']').close('}').take();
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
         .write = list_members,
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
         .write = show_details},
    };
}

}  // namespace memberlist::agent
