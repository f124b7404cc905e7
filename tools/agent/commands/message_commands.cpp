// The commands that send messages and user events, and follow events.
#include "agent/commands/member_selection.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/events/event_fields.hpp"
#include "base/plain_text.hpp"
#include "io/standard_streams.hpp"
#include "text/json_output.hpp"
#include "text/text_codec.hpp"

namespace memberlist::agent {

namespace {

Result<Json> send_to_member(CommandContext& node, const Json& arguments) {
    if (auto may = check_topics(node); !may) return may.error();
    const std::string name = member_name(arguments, "node");
    constexpr std::chrono::seconds timeout{30};  // the command line waits twice as long for us
    const auto sent = node.list.send(name, text_in(arguments, "topic"), text_in(arguments, "text"),
                                     SendMode::automatic, timeout);
    if (!sent && sent.error().code == Errc::unknown_node) return explain_absence(node, name, sent.error());
    return when_done(sent, "sent");
}

Result<Json> send_to_all(CommandContext& node, const Json& arguments) {
    if (auto may = check_topics(node); !may) return may.error();
    const std::string key = text_in(arguments, "replaces");
    return when_done(node.list.broadcast(text_in(arguments, "topic"), text_in(arguments, "text"), key),
                     "queued");
}

// Sends a user event through `sender`, which is a Serf node or an RPC client.
template <class Sender>
Result<Json> send_event_with(Sender& sender, const Json& arguments) {
    const std::string payload = text_in(arguments, "payload");
    const bool coalesce = arguments.value("coalesce", true);
    return when_done(sender.user_event(text_in(arguments, "name"), as_bytes(payload), coalesce), "sent");
}

Result<Json> send_event(CommandContext& node, const Json& arguments) {
    auto sent = send_event_with(serf_in(node), arguments);
    if (!sent) return naming_option(sent.error(), "--user-event-size");
    return sent;
}

RpcAnswer serve_event(const RpcRequest& request) {
    const Json arguments{{"name", rpc::text_of(request.body, "Name")},
                         {"payload", rpc::text_of(request.body, "Payload")},
                         {"coalesce", rpc::flag_of(request.body, "Coalesce")}};
    return {error_of(send_event_with(serf_in(request.node), arguments)), nullptr};
}

// As follow_events(), with whole payloads.
Result<NextMessages> follow_whole_events(CommandContext& node, const std::string& kinds,
                                         std::optional<std::uint64_t> after) {
    if (kinds.empty()) return messages_for(node.events->follow(std::nullopt, after, Payloads::whole));
    if (const auto serf = serf_of(node); !serf) return serf.error();
    const auto filter = parse_event_filter(kinds);
    if (!filter) return filter.error();
    return messages_for(node.events->follow(*filter, after, Payloads::whole));
}

Result<NextMessages> stream_events(CommandContext& node, const Json& arguments) {
    const std::string id = text_in(arguments, "after");
    const auto after = parse_number<std::uint64_t>(id);
    if (!after && !id.empty())
        return Error{Errc::invalid_argument, "'" + id + "' is not the id of an event, which is a number"};
    const std::string kinds = text_in(arguments, "kinds");
    const std::string payloads = arguments.value("payloads", "cut");
    if (payloads != "whole" && payloads != "cut")
        return Error{Errc::invalid_argument, "argument 'payloads': '" + payloads + "' must be whole or cut"};
    if (node.shows_payloads)
        return (payloads == "whole" ? follow_whole_events : follow_events)(node, kinds, after);
    if (payloads == "whole")
        return Error{Errc::invalid_argument,
                     "payloads need the control socket, or an agent with --http-token-file"};
    return follow_events(node, kinds, after).transform(without_payloads);
}

bool print_serf_event(const serf::Event& event) {
    for (const auto& [name, fields] : serf_fields(event, 0, {.format = OutputFormat::json})) {
        Json record{{"event", name}};
        record.update(fields);
        record.erase("members");
        record.erase("id");  // A query's id is valid only on this RPC connection.
        // Serf's RPC does not say which node sent a query.
        if (std::holds_alternative<serf::Query>(event)) record.erase("node");
        tools::print_line(tools::json_text(record));
    }
    return !tools::output_error();
}

Result<Json> ask_events(serf::RpcClient& agent, const Json& arguments) {
    const auto followed = agent.follow_events(arguments.value("kinds", "*"), print_serf_event);
    return followed.transform([] { return Json::object(); });
}

constexpr Argument message_topic{"topic", Arg::required, "Topic, 1 to 255 bytes"};
constexpr Argument message_text{"text", Arg::required, "The message"};
constexpr Argument event_kinds{"kinds", Arg::optional,
                               "Which events, such as member-join,user:deploy,query (default: all)",
                               Needs::serf};

}  // namespace

std::vector<Command> message_commands() {
    return {
        {.name = "send",
         .help = "Send a message on a topic to one member",
         .arguments = {{"node", Arg::required, "Name of the member"}, message_topic, message_text},
         .changes = true,
         .run = send_to_member},
        {.name = "broadcast",
         .help = "Send a message on a topic to all members",
         .arguments = {message_topic,
                       message_text,
                       {"replaces", Arg::optional,
                        "Key: this message replaces the node's previous one with the same topic and key"}},
         .changes = true,
         .run = send_to_all},
        {.name = "events",
         .help = "Print new events as they happen, as JSON lines",
         .arguments = {event_kinds,
                       {"after", Arg::option,
                        "Begin after the event with this id; 0 begins with the oldest that the agent still "
                        "has (default: only new events)",
                        Needs::agent, "ID"},
                       {"payloads", Arg::option,
                        "whole: new events have their whole payload, and also payload_base64 if it is not "
                        "UTF-8. cut (default): as the agent's --payload-bytes says"}},
         .open_to = Readers::this_host,
         .follow = stream_events,
         .serf_client = {ask_events, std::vector{event_kinds}}},
        {.name = "event",
         .help = "Send a user event to all members",
         .arguments = {{"name", Arg::required, "Name of the event"},
                       {"payload", Arg::optional, "Payload of the event"},
                       {"coalesce", Arg::flag,
                        "Members may skip all but the latest event of this name: true (default) or false"}},
         .needs = Needs::serf,
         .changes = true,
         .other_path = "/v1/events",
         .run = send_event,
         .rpc = {{"event", "Name Payload Coalesce", serve_event}},
         .serf_client = {send_event_with<serf::RpcClient>}},
    };
}

}  // namespace memberlist::agent
