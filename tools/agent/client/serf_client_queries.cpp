// Commands that ask members: queries, reachability, and the cluster's keys.
#include <algorithm>
#include <iostream>

#include "agent/client/serf_client_commands.hpp"
#include "agent/commands/answer_text.hpp"
#include "agent/commands/key_commands.hpp"
#include "agent/commands/serf_commands.hpp"
#include "agent/options/flag_values.hpp"
#include "memberlist/keyring.hpp"
#include "memberlist/text.hpp"
#include "status/name_text.hpp"

namespace memberlist::agent {

namespace {

using serf::QueryReply;
using serf::RpcClient;

Result<Json> send_query(RpcClient& agent, const std::string& name, const std::string& payload,
                        const serf::QueryOptions& options) {
    Json acks = Json::array();
    Json answers = Json::array();
    const auto asked = agent.query(name, as_bytes(payload), options, [&](const QueryReply& reply) {
        const std::string from = status::name_text(reply.from);
        const std::string_view answer = as_text(reply.payload);
        if (reply.kind == QueryReply::Kind::ack) acks.push_back(from);
        if (reply.kind == QueryReply::Kind::answer)
            answers.push_back(
                {{"from", from}, {"answer", render_text(answer, answer.size(), TextForm::utf8)}});
    });
    if (!asked) return asked.error();
    return Json{{"acks", std::move(acks)}, {"answers", std::move(answers)}};
}

// `nodes`: the members to ping; empty: all live ones.
Result<Json> ping_members(SerfCommandLine& line, RpcClient& agent, const std::vector<std::string>& nodes) {
    std::vector<std::string> silent = nodes;
    if (nodes.empty()) {
        const auto live = agent.members({.name = {}, .status = "alive", .tags = {}});
        if (!live) return live.error();
        for (const serf::Member& member : *live) silent.push_back(member.name);
    }
    Json acks = Json::array();
    const serf::QueryOptions options{.nodes = nodes, .tags = {}, .wants_acks = true};
    const auto asked = agent.query("_serf_ping", {}, options, [&](const QueryReply& reply) {
        if (reply.kind == QueryReply::Kind::ack) acks.push_back(status::name_text(reply.from));
        std::erase(silent, reply.from);
    });
    if (!asked) return asked.error();
    Json missing = Json::array();
    for (const std::string& name : silent) missing.push_back(status::name_text(name));
    if (!silent.empty()) line.failure = "not all members have answered";
    return Json{{"acks", std::move(acks)}, {"missing", std::move(missing)}};
}

// Any program may be listening there. Deeply nested values, which could exhaust the stack when they
// are printed, are left out.
Result<Json> parse_matrix(const std::string& text) {
    const auto is_shallow = [](int depth, Json::parse_event_t, const Json&) { return depth <= 4; };
    Json matrix = Json::parse(text, is_shallow, false);
    if (matrix.is_object()) return matrix;
    return Error{Errc::malformed_message, "the agent's answer has an unexpected form"};
}

Result<Json> find_matrix(RpcClient& agent, const std::vector<std::string>& nodes) {
    const Json arguments = nodes.empty() ? Json::object() : Json{{"node", nodes}};
    const auto answer = agent.run("reachability", json_text(arguments));
    if (answer) return parse_matrix(*answer);
    if (answer.error().code != Errc::remote_error) return answer.error();
    return Error{Errc::remote_error, answer.error().message() + "; only memberlist-agent supports --matrix"};
}

// --- keys ----------------------------------------------------------------------------------------

// Finds a key by its text in base64, or by the fingerprint of a key that members have installed.
Result<Bytes> find_cluster_key(RpcClient& agent, std::string text) {
    if (text == "-") std::getline(std::cin, text);
    if (auto key = parse_key(text)) return key;
    if (const auto checked = check_fingerprints(); !checked) return checked.error();
    const auto report = agent.list_keys();
    if (!report) return report.error();
    for (const auto& [encoded, members] : report->keys) {
        auto key = parse_key(encoded);
        if (key && fingerprint(*key) == text) return key;
    }
    return Error{
        Errc::unknown_key,
        "this is neither a key of 16, 24 or 32 bytes in base64, nor the fingerprint of an installed one"};
}

Result<Json> show_report(SerfCommandLine& line, const Result<serf::KeyReport>& report) {
    if (!report) return report.error();
    Json answer = key_list(*report);
    if (report->failures != 0) answer["failures"] = report->failures;
    for (const auto& [member, message] : report->messages)
        answer["messages"][status::name_text(member)] = message;
    if (!report->is_complete())
        line.failure = std::to_string(report->answers - report->failures) + " of " +
                       std::to_string(report->members) + " members reported success";
    return answer;
}

}  // namespace

void add_query_commands(SerfCommandLine& line) {
    struct Query {
        std::string name;
        std::string payload;
        std::vector<std::string> tags;
        serf::QueryOptions options{.nodes = {}, .tags = {}, .wants_acks = true};
    };
    const auto query = std::make_shared<Query>();
    CLI::App& send =
        line.add("query", "Send a query and print the answers", [query](RpcClient& agent) -> Result<Json> {
            auto tags = parse_pairs(query->tags, "NAME=EXPRESSION");
            if (!tags) return tags.error();
            query->options.tags = std::move(*tags);
            return send_query(agent, query->name, query->payload, query->options);
        });
    send.add_option("name", query->name, "Name of the query")->required();
    send.add_option("payload", query->payload, "Payload of the query");
    send.add_option("--node", query->options.nodes, "Ask only these members")->allow_extra_args(false);
    send.add_option("--tag", query->tags, "Ask only members whose tag matches: NAME=EXPRESSION")
        ->allow_extra_args(false);
    send.add_option("--relays", query->options.relay_factor,
                    "Number of other members that also relay each answer");
    send.add_flag("--acks", query->options.wants_acks,
                  "Members confirm that they have received the query (default), unless --acks=false");
    send.add_option_function<std::string>(
            "--timeout",
            [query](const std::string& text) {
                const auto timeout = parse_duration_or_zero(text);
                if (!timeout) throw CLI::ValidationError("--timeout", timeout.error().message());
                query->options.timeout = *timeout;
            },
            "How long to wait for answers, such as 500ms (default: the agent decides)")
        ->type_name("DURATION");

    struct Pings {
        bool as_matrix = false;
        std::vector<std::string> nodes;
    };
    const auto pings = std::make_shared<Pings>();
    CLI::App& reachability =
        line.add("reachability", "Check which members can be reached", [&line, pings](RpcClient& agent) {
            return pings->as_matrix ? find_matrix(agent, pings->nodes)
                                    : ping_members(line, agent, pings->nodes);
        });
    reachability.add_flag("--matrix", pings->as_matrix,
                          "Ask each member which others it can ping over UDP and TCP");
    reachability.add_option("--node", pings->nodes, "Check only these members")->allow_extra_args(false);
}

void add_key_commands(SerfCommandLine& line) {
    CLI::App& keys = line.add("keys", "List the fingerprints of the cluster's keys",
                              [&line](RpcClient& agent) { return show_report(line, agent.list_keys()); });
    const auto add = [&](const char* name, const char* help, auto change) {
        const auto text = std::make_shared<std::string>();
        const auto run = [&line, text, change](RpcClient& agent) -> Result<Json> {
            const auto key = find_cluster_key(agent, *text);
            if (!key) return key.error();
            return show_report(line, (agent.*change)(*key));
        };
        line.add_to(keys, name, help, run)
            .add_option("key", *text, "The key in base64, or its fingerprint; - reads it from standard input")
            ->required();
    };
    add("install", "Add a key to all members, which then also decrypt with it", &RpcClient::install_key);
    add("use", "Make all members encrypt with this key from now on", &RpcClient::use_key);
    add("remove", "Remove a key from all members", &RpcClient::remove_key);
}

}  // namespace memberlist::agent
