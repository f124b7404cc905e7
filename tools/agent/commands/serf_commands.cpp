#include "agent/commands/serf_commands.hpp"

#include <algorithm>
#include <mutex>

#include "agent/commands/agent_info.hpp"
#include "agent/commands/member_selection.hpp"
#include "agent/commands/reachability.hpp"
#include "agent/events/event_fields.hpp"
#include "agent/node/member_filter.hpp"
#include "agent/options/consul_options.hpp"
#include "agent/options/flag_values.hpp"
#include "agent/options/json_files.hpp"
#include "common/text_fields.hpp"
#include "status/name_text.hpp"

namespace memberlist::agent {

namespace {

// The command `query` holds a thread until its time is over, even if the client has gone. The limit
// is also shorter than our client waits for an answer.
constexpr std::chrono::seconds query_timeout_max{50};

std::string text(const Json& arguments, const char* name) { return arguments.value(name, std::string()); }

std::vector<std::string> texts(const Json& arguments, const char* name) {
    return arguments.value(name, std::vector<std::string>());
}

// Serf's words for these errors, which its RPC has to keep, do not say how to raise the limit.
Error naming_option(Error error, const char* option) {
    if (error.code == Errc::message_too_large && error.detail.find("exceeds") != std::string::npos)
        error.detail += std::string("; raise it with ") + option;
    return error;
}

Result<Json> send_event(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    const std::string payload = text(arguments, "payload");
    const bool coalesce = arguments.value("coalesce", true);
    if (auto sent = (*serf)->user_event(text(arguments, "name"), as_bytes(payload), coalesce); !sent)
        return naming_option(sent.error(), "--user-event-size");
    return Json{{"sent", true}};
}

Json to_json(const serf::QueryReplies& replies) {
    Json acks = Json::array();
    for (const std::string& from : replies.acks) acks.push_back(status::name_text(from));
    Json answers = Json::array();
    for (const auto& [from, answer] : replies.answers) {
        Json fields;
        tools::add_name("from", from, TextForm::utf8, fields);
        fields["answer"] = render_text(as_text(answer), answer.size(), TextForm::utf8);
        answers.push_back(std::move(fields));
    }
    return {{"acks", std::move(acks)}, {"answers", std::move(answers)}};
}

Result<Duration> parse_query_timeout(const std::string& text) {
    auto timeout = parse_duration_or_zero(text);
    if (timeout && *timeout > query_timeout_max)
        return Error{Errc::invalid_argument,
                     "'" + text + "' must be at most 50s; 'memberlist-agent serf query' can wait longer"};
    return timeout;
}

Result<Json> ask_query(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    const std::string payload = text(arguments, "payload");
    serf::QueryOptions options;
    options.wants_acks = arguments.value("acks", true);
    options.nodes = texts(arguments, "node");
    auto tags = parse_pairs(texts(arguments, "tag"), "NAME=EXPRESSION");
    if (!tags) return tags.error();
    options.tags = std::move(*tags);
    if (const std::string relays = text(arguments, "relays"); !relays.empty()) {
        const bool is_number = relays.size() == 1 && relays >= "0" && relays <= "9";
        if (!is_number) return Error{Errc::invalid_argument, "'" + relays + "' must be 0 to 9"};
        options.relay_factor = static_cast<std::uint8_t>(relays.front() - '0');
    }
    if (const std::string limit = text(arguments, "timeout"); !limit.empty()) {
        const auto timeout = parse_query_timeout(limit);
        if (!timeout)
            return Error{Errc::invalid_argument, "argument 'timeout': " + timeout.error().message()};
        options.timeout = *timeout;
    }
    const auto replies = (*serf)->query(text(arguments, "name"), as_bytes(payload), options);
    if (!replies) return naming_option(replies.error(), "--query-size");
    return to_json(*replies);
}

Result<Json> answer_query(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    const auto query = query_with_id(text(arguments, "id"));
    if (!query) return query.error();
    const std::string answer = text(arguments, "answer");
    if (auto answered = (*serf)->respond(*query, as_bytes(answer)); !answered) return answered.error();
    return Json{{"answered", true}};
}

Result<Json> list_tags(Controlled& node, const Json&) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    return Json{{"tags", (*serf)->tags()}};
}

Result<Json> set_tags(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    const auto changed = parse_pairs(texts(arguments, "tag"));
    if (!changed) return changed.error();
    return change_tags(node, {}, *changed);
}

Result<Json> delete_tags(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    return change_tags(node, texts(arguments, "name"), {});
}

Result<Json> estimate_round_trip(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    const std::string from = text(arguments, "from");
    const std::string to = arguments.value("to", (*serf)->memberlist().local_node().name);
    const auto time = (*serf)->rtt(from, to);
    if (!time) return Error{Errc::unknown_node, "one of the two has no coordinate yet, or is not a member"};
    return Json{{"milliseconds", std::chrono::duration<double, std::milli>(*time).count()}};
}

Result<Json> show_coordinate(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    const std::string name = arguments.value("name", (*serf)->memberlist().local_node().name);
    const auto coordinate = (*serf)->coordinate(name);
    if (!coordinate)
        return Error{Errc::unknown_node, "'" + name + "' has no coordinate yet, or is not a member"};
    return Json{{"position", coordinate->position},
                {"height", coordinate->height},
                {"adjustment", coordinate->adjustment},
                {"uncertainty", coordinate->error}};
}

Result<Json> show_info(Controlled& node, const Json&) {
    if (const auto serf = serf_of(node); !serf) return serf.error();
    return Json(agent_info(node));
}

Result<Json> ask_reachability(Controlled& node, const Json& arguments) {
    const auto serf = serf_of(node);
    if (!serf) return serf.error();
    return find_reachability(node, arguments);
}

using Kind = Argument::Kind;

}  // namespace

Result<serf::Serf*> serf_of(Controlled& node) {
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

Json to_json(const serf::Member& member) {
    Json fields;
    tools::add_name("name", member.name, TextForm::utf8, fields);
    fields["address"] = member.address.to_string();
    fields["status"] = member_status_name(member.status);
    fields["tags"] = member.tags;
    return fields;
}

// The new tags apply even if some members could not be told in time.
Result<Json> change_tags(Controlled& node, const std::vector<std::string>& removed,
                         const std::map<std::string, std::string>& set_tags) {
    static std::mutex one_at_a_time;
    const std::lock_guard lock(one_at_a_time);
    serf::Tags tags = node.serf->tags();
    for (const std::string& name : removed) tags.erase(name);
    for (const auto& [name, value] : set_tags) tags.insert_or_assign(name, value);
    if (node.is_in_consul) {
        if (auto allowed = check_consul_tags(node.serf->tags(), tags); !allowed) return allowed.error();
    }
    const auto set = node.serf->set_tags(tags);
    if (!set && set.error().code == Errc::message_too_large)
        return Error{Errc::message_too_large, "Encoded length of tags exceeds limit of 512 bytes"};
    if (!node.tags_file.empty()) {
        if (auto written = write_tags_file(node.tags_file, tags); !written) return written.error();
    }
    if (!set) return set.error();
    return Json{{"tags", tags}};
}

Result<Json> serf_members(const serf::Serf& serf, const Json& arguments) {
    const auto selection = MemberSelection::parse(arguments, {"alive", "leaving", "left", "failed"});
    if (!selection) return selection.error();
    auto tags = parse_pairs(texts(arguments, "tag"), "NAME=EXPRESSION");
    if (!tags) return tags.error();
    const auto members = find_members(
        serf,
        {.name = text(arguments, "matching"), .status = text(arguments, "status"), .tags = std::move(*tags)});
    if (!members) return members.error();
    Json list = Json::array();
    for (const serf::Member& member : *members) {
        if (selection->wants(member.name, member_status_name(member.status))) list.push_back(to_json(member));
    }
    return listed_members(*selection, arguments, std::move(list));
}

// Serf itself accepts any name.
Result<Json> serf_force_leave(serf::Serf& serf, const std::string& name, bool prune) {
    const std::vector<serf::Member> members = serf.members();
    if (std::none_of(members.begin(), members.end(),
                     [&](const serf::Member& member) { return member.name == name; }))
        return Error{Errc::unknown_node, "no member is called '" + name + "'"};
    if (auto left = serf.remove_failed_node(name, prune); !left) return left.error();
    return Json{{"declared_left", name}};
}

std::vector<Command> serf_commands() {
    return {
        {"event",
         true,
         "With --serf: send a user event to all members",
         {{"name", Kind::text, true, "Name of the event"},
          {"payload", Kind::text, false, "Payload of the event"},
          {"coalesce", Kind::flag, false,
           "Members may skip all but the latest event of this name (default), unless --coalesce=false"}},
         send_event},
        {"query",
         true,
         "With --serf: send a query and print the answers",
         {{"name", Kind::text, true, "Name of the query"},
          {"payload", Kind::text, false, "Payload of the query"},
          {"node", Kind::texts, false, "Ask only these members", true},
          {"tag", Kind::texts, false, "Ask only members whose tag matches: NAME=EXPRESSION", true},
          {"relays", Kind::text, false, "Number of other members that also relay each answer, 0 to 9", true},
          {"timeout", Kind::text, false,
           "How long to wait for answers, such as 500ms, at most 50s (default: longer in larger clusters)",
           true},
          {"acks", Kind::flag, false,
           "Members confirm that they have received the query (default), unless --acks=false"}},
         ask_query},
        {"respond",
         true,
         "With --serf: answer a query",
         {{"id", Kind::text, true, "Id of the query, as printed by the command events"},
          {"answer", Kind::text, true, "The answer"}},
         answer_query},
        {"tags", false, "With --serf: list the tags of this node", {}, list_tags},
        {"tags set",
         true,
         "With --serf: add tags to this node, or change them",
         {{"tag", Kind::texts, true, "NAME=VALUE"}},
         set_tags},
        {"tags delete",
         true,
         "With --serf: remove tags from this node",
         {{"name", Kind::texts, true, "Name of a tag"}},
         delete_tags},
        {"reachability",
         true,
         "With --serf: show which members can ping each other over UDP and TCP",
         {{"node", Kind::texts, false, "Check only these members", true}},
         ask_reachability},
        {"rtt",
         false,
         "With --serf: estimate the round-trip time between two members",
         {{"from", Kind::text, true, "Name of a member"},
          {"to", Kind::text, false, "Name of the other member (default: this node)"}},
         estimate_round_trip},
        {"coordinate",
         false,
         "With --serf: print a member's network coordinate, in seconds",
         {{"name", Kind::text, false, "Name of the member (default: this node)"}},
         show_coordinate},
        {"info", false, "With --serf: print the agent's status, as 'serf info' does", {}, show_info},
    };
}

}  // namespace memberlist::agent
