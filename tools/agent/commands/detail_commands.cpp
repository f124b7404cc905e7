#include "agent/commands/detail_commands.hpp"

#include <algorithm>
#include <cmath>

#include "agent/commands/member_selection.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/node/member_filter.hpp"
#include "agent/node/peer_list.hpp"
#include "agent/node/peer_observations.hpp"
#include "common/iso_time.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/version.hpp"
#include "status/name_text.hpp"

namespace memberlist::agent {

namespace {

using std::chrono::system_clock;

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

std::string_view state_of(const Node& node) {
    if (node.state == NodeState::dead) return "failed";
    return node.is_unreachable ? "unreachable" : node_state_name(node.state);
}

Json fields_of(const Node& node, const std::optional<Duration>& round_trip, Json changed) {
    return {{"name", status::name_text(node.name)},
            {"address", node.address.to_string()},
            {"state", state_of(node)},
            {"incarnation", node.incarnation},
            {"round_trip_ms", as_milliseconds(round_trip)},
            {"changed", std::move(changed)}};
}

Json plain_details(const Controlled& node) {
    Json members = Json::array();
    const auto add = [&](const Node& member, const std::optional<Duration>& round_trip, Json changed) {
        Json fields = fields_of(member, round_trip, std::move(changed));
        fields["meta"] = render_text(as_text(member.meta), member.meta.size(), TextForm::utf8);
        members.push_back(std::move(fields));
    };
    for (const Node& member : node.list.snapshot().copies())
        add(member, node.peers->round_trip(member.name), wall_time(node.list, member.state_changed));
    for (const auto& [member, time] : node.peers->departures()) add(member, {}, tools::iso_time(time));
    return members;
}

// Serf knows who is a member, memberlist knows whom it suspects.
Json serf_details(const Controlled& node) {
    std::map<std::string, system_clock::time_point> departures;
    for (const auto& [member, time] : node.peers->departures()) departures.emplace(member.name, time);
    const Members listed = node.list.snapshot();
    const std::string own_name = node.list.local_node().name;
    Json members = Json::array();
    visit_members(*node.serf, [&](const serf::Member& member) {
        Json fields;
        if (const auto found = listed.find(member.name)) {
            const auto round_trip =
                member.name == own_name ? std::nullopt : node.serf->rtt(own_name, member.name);
            fields = fields_of(*found, round_trip, wall_time(node.list, found->state_changed));
        } else {
            const auto departure = departures.find(member.name);
            const bool is_known = departure != departures.end();
            fields = {{"name", status::name_text(member.name)},
                      {"address", member.address.to_string()},
                      {"state", ""},
                      {"incarnation", nullptr},
                      {"round_trip_ms", nullptr},
                      {"changed", is_known ? Json(tools::iso_time(departure->second)) : Json()}};
        }
        if (member.status != serf::MemberStatus::alive) fields["state"] = member_status_name(member.status);
        fields["tags"] = member.tags;
        members.push_back(std::move(fields));
        return true;
    });
    return members;
}

Result<Json> show_details(Controlled& node, const Json&) {
    const auto frame = node.peer_list != nullptr ? node.peer_list->frame() : frame::FrameConfig();
    const bool has_key = frame.keyring && !frame.keyring->empty();
    const bool is_enforced = frame.verify_incoming && frame.verify_outgoing;
    return Json{{"node", status::name_text(node.list.local_node().name)},
                {"label", status::name_text(frame.label)},
                {"encryption", has_key ? (is_enforced ? "on" : "partial") : "off"},
                {"version", MEMBERLIST_VERSION},
                {"members", node.serf ? serf_details(node) : plain_details(node)}};
}

// A microsecond is more exact than any coordinate, and takes less room than all digits.
double rounded(double seconds) { return std::round(seconds * 1e6) / 1e6; }

Result<Json> list_coordinates(Controlled& node, const Json&) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    Json coordinates = Json::array();
    for (const Node& member : node.list.snapshot().copies()) {
        const auto coordinate = (*serf)->coordinate(member.name);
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

Json names_without(const std::set<std::string>& names, const std::set<std::string>& others) {
    Json without = Json::array();
    for (const std::string& name : names) {
        if (!others.contains(name)) without.push_back(status::name_text(name));
    }
    return without;
}

Result<Json> compare_lists(Controlled& node, const Json& arguments) {
    const std::string name = member_name(arguments, "name");
    const auto member = node.list.find_node(name);
    if (!member) return Error{Errc::unknown_node, "no member is called '" + name + "'"};
    const auto theirs = node.peer_list->ask(member->address);
    if (!theirs) return theirs.error();
    std::set<std::string> ours;
    for (const Node& listed : node.list.snapshot().copies()) ours.insert(listed.name);
    return Json{{"members", theirs->size()},
                {"missing", names_without(ours, *theirs)},
                {"unknown_here", names_without(*theirs, ours)}};
}

using Kind = Argument::Kind;

}  // namespace

std::vector<Command> detail_commands() {
    return {
        {"details",
         false,
         "List the members with their round-trip times and last changes, and the nodes that failed or left "
         "within the last hour",
         {},
         show_details},
        {"coordinates",
         false,
         "With --serf: list the network coordinates of all members, in seconds",
         {},
         list_coordinates},
        {"compare",
         false,
         "Ask a member for its list of members, and show how it differs from this agent's",
         {{"name", Kind::text, true, "Name of the member, Go or C++"}},
         compare_lists},
    };
}

}  // namespace memberlist::agent
