// The commands that send Serf's queries, and answer them.
#include "agent/commands/serf_commands.hpp"
#include "agent/events/event_fields.hpp"
#include "agent/events/exact_bytes.hpp"
#include "agent/options/flag_values.hpp"
#include "base/plain_text.hpp"
#include "status/name_text.hpp"
#include "text/text_codec.hpp"
#include "text/text_fields.hpp"

namespace memberlist::agent {

namespace {

// Limits a query's timeout, because the command `query` holds a thread until the timeout, even if
// the client has gone. The limit is also shorter than the time that our command-line client waits
// for an answer.
constexpr std::chrono::seconds query_timeout_max{50};

Result<serf::QueryOptions> query_options_in(const Json& arguments, std::uint8_t relays_max) {
    const auto tags = parse_pairs(texts_in(arguments, "tag"), "NAME=EXPRESSION");
    if (!tags) return tags.error();
    serf::QueryOptions options{
        .nodes = texts_in(arguments, "node"), .tags = *tags, .wants_acks = arguments.value("acks", true)};
    if (const std::string text = text_in(arguments, "relays"); !text.empty()) {
        const auto relays = parse_number<std::uint64_t>(text);
        if (!relays || *relays > relays_max)
            return Error{Errc::invalid_argument, "'" + text + "' must be 0 to " + std::to_string(relays_max)};
        options.relay_factor = static_cast<std::uint8_t>(*relays);
    }
    if (const std::string text = text_in(arguments, "timeout"); !text.empty()) {
        const auto timeout = parse_duration_or_zero(text);
        if (!timeout)
            return Error{Errc::invalid_argument, "argument 'timeout': " + timeout.error().message()};
        options.timeout = *timeout;
    }
    return options;
}

void add_answer(BytesView answer, Json& fields) {
    fields["answer"] = render_text(as_text(answer), answer.size(), TextForm::utf8);
    add_base64_if_binary("answer", as_text(answer), fields);
}

Json listed_replies(const serf::QueryReplies& replies) {
    Json acks = Json::array();
    for (const std::string& from : replies.acks) acks.push_back(status::name_text(from));
    Json answers = Json::array();
    for (const auto& [from, answer] : replies.answers) {
        Json fields;
        tools::add_name("from", from, TextForm::utf8, fields);
        add_answer(answer, fields);
        answers.push_back(std::move(fields));
    }
    return {{"acks", std::move(acks)}, {"answers", std::move(answers)}};
}

Result<Json> send_query(CommandContext& node, const Json& arguments) {
    const auto options = query_options_in(arguments, 9);
    if (!options) return options.error();
    if (options->timeout > query_timeout_max)
        return Error{Errc::invalid_argument,
                     "argument 'timeout': '" + text_in(arguments, "timeout") +
                         "' must be at most 50s; 'memberlist-agent serf query' can wait longer"};
    const std::string payload = text_in(arguments, "payload");
    const auto replies = serf_in(node).query(text_in(arguments, "name"), as_bytes(payload), *options);
    if (replies) return listed_replies(*replies);
    // A query that is too large only for a packet gets Serf's own advice.
    const bool may_be_above_option =
        text_in(arguments, "name").size() + payload.size() >= node.query_bytes_beyond_packet;
    return may_be_above_option ? naming_option(replies.error(), "--query-size") : replies.error();
}

Result<Json> ask_query(serf::RpcClient& agent, const Json& arguments) {
    const auto options = query_options_in(arguments, 255);
    if (!options) return options.error();
    Json replies = listed_replies({});
    const auto note = [&](const serf::QueryReply& reply) {
        const std::string from = status::name_text(reply.from);
        if (reply.kind == serf::QueryReply::Kind::ack) replies["acks"].push_back(from);
        if (reply.kind == serf::QueryReply::Kind::answer)
            add_answer(reply.payload, replies["answers"].emplace_back(Json{{"from", from}}));
    };
    const std::string payload = text_in(arguments, "payload");
    const auto asked = agent.query(text_in(arguments, "name"), as_bytes(payload), *options, note);
    if (!asked) return asked.error();
    return replies;
}

std::vector<std::string> notes_on_replies(const Json& answer) {
    if (answer.at("answers").empty()) return {"no member has answered"};
    return {};
}

Result<Json> answer_query(CommandContext& node, const Json& arguments) {
    const auto query = query_with_id(text_in(arguments, "id"));
    if (!query) return query.error();
    const std::string answer = text_in(arguments, "answer");
    return when_done(serf_in(node).respond(*query, as_bytes(answer)), "answered");
}

// Returns the arguments of `query`. The caller supplies `relays` and `timeout`, because our own
// command limits their values, and `serf query` does not.
std::vector<Argument> query_arguments(const Argument& relays, const Argument& timeout) {
    return {
        {"name", Arg::required, "Name of the query"},
        {"payload", Arg::optional, "Payload of the query"},
        {"node", Arg::options, "Ask only these members"},
        {"tag", Arg::options, "Ask only members whose tag matches: NAME=EXPRESSION"},
        relays,
        timeout,
        {"acks", Arg::flag, "Members confirm that they have received the query: true (default) or false"}};
}

constexpr Argument any_relays{"relays",
                              Arg::option,
                              "Number of other members that also relay each answer",
                              Needs::agent,
                              "NUMBER",
                              [](const std::string& text) {
                                  return error_of(query_options_in({{"relays", text}}, 255));
                              }};
constexpr Argument any_timeout{"timeout",
                               Arg::option,
                               "How long to wait for answers, such as 500ms (default: the agent decides)",
                               Needs::agent,
                               "DURATION",
                               [](const std::string& text) { return error_of(parse_duration_or_zero(text)); }};

}  // namespace

std::vector<Command> query_commands() {
    return {
        {.name = "query",
         .help = "Send a query and print the answers",
         .arguments = query_arguments(
             {"relays", Arg::option, "Number of other members that also relay each answer, 0 to 9"},
             {"timeout", Arg::option,
              "How long to wait for answers, such as 500ms, at most 50s (default: longer in larger "
              "clusters)"}),
         .needs = Needs::serf,
         .changes = true,
         .other_path = "/v1/queries",
         .run = send_query,
         .notes = notes_on_replies,
         .serf_client = {ask_query, query_arguments(any_relays, any_timeout)}},
        {.name = "respond",
         .help = "Answer a query",
         .arguments = {{"id", Arg::required, "Id of the query, as printed by the command events"},
                       {"answer", Arg::required, "The answer"}},
         .needs = Needs::serf,
         .changes = true,
         // respond() reports `timed_out` if no open query has this id.
         .not_found = Errc::timed_out,
         .run = answer_query},
    };
}

}  // namespace memberlist::agent
