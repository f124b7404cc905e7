#include "agent/client/serf_client_commands.hpp"

#include "agent/commands/answer_text.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/events/event_fields.hpp"
#include "common/standard_streams.hpp"

namespace memberlist::agent {

namespace {

using serf::RpcClient;

Result<Json> when_done(const Result<void>& result, const char* what) {
    if (!result) return result.error();
    return Json{{what, true}};
}

}  // namespace

void add_member_commands(SerfCommandLine& line) {
    struct Filter {
        serf::MemberExpressions expressions;
        std::vector<std::string> tags;
    };
    const auto filter = std::make_shared<Filter>();
    CLI::App& members = line.add("members", "List the members", [filter](RpcClient& agent) -> Result<Json> {
        auto tags = parse_pairs(filter->tags, "NAME=EXPRESSION");
        if (!tags) return tags.error();
        filter->expressions.tags = std::move(*tags);
        const auto found = agent.members(filter->expressions);
        if (!found) return found.error();
        Json list = Json::array();
        for (const serf::Member& member : *found) list.push_back(to_json(member));
        return Json{{"members", std::move(list)}};
    });
    members.add_option("--name", filter->expressions.name,
                       "Only members whose name matches this regular expression");
    members.add_option("--status", filter->expressions.status,
                       "Only members whose status matches: alive, leaving, left or failed");
    members.add_option("--tag", filter->tags, "Only members whose tag matches: NAME=EXPRESSION")
        ->allow_extra_args(false);

    struct Seeds {
        std::vector<std::string> addresses;
        bool replay = false;
    };
    const auto seeds = std::make_shared<Seeds>();
    CLI::App& join =
        line.add("join", "Make the agent join these nodes", [seeds](RpcClient& agent) -> Result<Json> {
            const auto joined = agent.join(seeds->addresses, seeds->replay);
            if (!joined) return joined.error();
            return Json{{"joined", *joined}};
        });
    join.add_option("seed", seeds->addresses, "HOST or HOST:PORT")->required();
    join.add_flag("--replay", seeds->replay, "Also report the user events that these nodes remember");

    struct Failed {
        std::string name;
        bool prune = false;
    };
    const auto failed = std::make_shared<Failed>();
    CLI::App& force = line.add("force-leave", "Mark a failed member as left", [failed](RpcClient& agent) {
        return when_done(agent.remove_failed_node(failed->name, failed->prune), "declared_left");
    });
    force.add_option("name", failed->name, "Name of the member")->required();
    force.add_flag("--prune", failed->prune, "Also remove the member from the list");

    line.add("leave", "Make the agent leave the cluster and exit",
             [](RpcClient& agent) { return when_done(agent.leave(), "left"); });
}

void add_tag_commands(SerfCommandLine& line) {
    struct Change {
        std::vector<std::string> set;
        std::vector<std::string> removed;
    };
    const auto change = std::make_shared<Change>();
    CLI::App& tags = line.add("tags", "Change the agent's tags", [change](RpcClient& agent) -> Result<Json> {
        const auto pairs = parse_pairs(change->set);
        if (!pairs) return pairs.error();
        return when_done(agent.change_tags({pairs->begin(), pairs->end()}, change->removed), "changed");
    });
    tags.add_option("--set", change->set, "Add or change a tag: NAME=VALUE")->allow_extra_args(false);
    tags.add_option("--delete", change->removed, "Remove the tag with this name")->allow_extra_args(false);
}

void add_event_commands(SerfCommandLine& line) {
    struct Sent {
        std::string name;
        std::string payload;
        bool coalesce = true;
    };
    const auto sent = std::make_shared<Sent>();
    CLI::App& send = line.add("event", "Send a user event to all members", [sent](RpcClient& agent) {
        return when_done(agent.user_event(sent->name, as_bytes(sent->payload), sent->coalesce), "sent");
    });
    send.add_option("name", sent->name, "Name of the event")->required();
    send.add_option("payload", sent->payload, "Payload of the event");
    send.add_flag(
        "--coalesce", sent->coalesce,
        "Members may skip all but the latest event of this name (default), unless --coalesce=false");

    const auto kinds = std::make_shared<std::string>("*");
    line.add("events", "Print events as JSON lines, until interrupted",
             [&line, kinds](RpcClient& agent) -> Result<Json> {
                 line.is_stream = true;
                 const EventStyle style{.format = OutputFormat::json};
                 const auto followed = agent.follow_events(*kinds, [&](const serf::Event& event) {
                     for (const auto& [name, fields] : serf_fields(event, 0, style)) {
                         Json record{{"event", name}};
                         record.update(fields);
                         record.erase("members");
                         record.erase("id");  // only this connection could use it
                         if (std::holds_alternative<serf::Query>(event))
                             record.erase("node");  // the RPC does not report it
                         tools::print_line(json_text(record));
                     }
                     return !tools::output_error();
                 });
                 if (!followed) return followed.error();
                 return Json::object();
             })
        .add_option("kinds", *kinds, "Events to print, such as member-join,user:deploy,query (default: all)");
}

void add_other_commands(SerfCommandLine& line) {
    line.add("info", "Print the agent's status", [](RpcClient& agent) -> Result<Json> {
        const auto info = agent.info();
        if (!info) return info.error();
        return Json(*info);
    });
    const auto pair = std::make_shared<std::vector<std::string>>();
    line.add("rtt", "Estimate the round-trip time between two members",
             [pair](RpcClient& agent) -> Result<Json> {
                 const auto from = agent.coordinate(pair->front());
                 const auto to = from ? agent.coordinate(pair->back()) : from;
                 if (!to) return to.error();
                 if (!*from || !*to)
                     return Error{Errc::unknown_node, "one of the two is unknown, or has no coordinate yet"};
                 const Duration time = (*from)->distance_to(**to);
                 return Json{{"milliseconds", std::chrono::duration<double, std::milli>(time).count()}};
             })
        .add_option("members", *pair, "Names of the two members")
        ->required()
        ->expected(2);
    line.add("monitor", "Print the agent's log, until interrupted",
             [&line](RpcClient& agent) -> Result<Json> {
                 line.is_stream = true;
                 const auto followed = agent.follow_log(LogLevel::debug, [](const std::string& text) {
                     tools::print_line(text);
                     return !tools::output_error();
                 });
                 if (!followed) return followed.error();
                 return Json::object();
             });
}

}  // namespace memberlist::agent
