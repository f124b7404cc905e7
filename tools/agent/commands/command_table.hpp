// The table of all commands. The command line, the manual, the routes of HTTP, Serf's RPC and
// docs/openapi.json are made from it, so a new command is one row in the file of its subject.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/commands/answer_text.hpp"
#include "agent/commands/commands.hpp"
#include "agent/commands/streams.hpp"
#include "serf/rpc/records.hpp"
#include "serf/rpc_client.hpp"

namespace memberlist::agent {

namespace rpc = serf::rpc;

enum class Needs { nothing, agent, serf };

// Who may read a path of --http without giving a token.
enum class Readers {
    nobody,
    this_host,  ///< What the status page shows: clients on this host, if the agent has no token.
    everybody,  ///< Probes and counters, which have nothing of the cluster's contents.
};

// How an argument is written on the command line.
enum class Arg {
    required,
    optional,
    several,  ///< One or more; a list in JSON.
    key,      ///< A required secret, which is read from standard input if it is "-".
    option,   ///< --NAME VALUE
    options,  ///< --NAME VALUE, which may be repeated; a list in JSON.
    flag,     ///< --NAME or --NAME=false
};

struct Argument {
    std::string_view name;
    Arg form;
    std::string_view help;
    Needs needs = Needs::agent;
    std::string_view value = "VALUE";  ///< The placeholder for an option's value in the help.
    /// Validates, on the command line, an argument that no agent will check. Returns what is wrong
    /// with `text`, or an empty string.
    std::string (*check)(const std::string& text) = nullptr;

    bool is_required() const { return form == Arg::required || form == Arg::several || form == Arg::key; }
    bool is_list() const { return form == Arg::several || form == Arg::options; }
};

// Runs a command of the agent.
using CallAgent = std::function<Result<Json>(const std::string& command, const Json& arguments)>;

// `memberlist-agent serf COMMAND`: the command for any Serf agent, over its RPC.
struct SerfClientCommand {
    /// Runs the command over the RPC. If the answer has the field `error`, the other fields are
    /// printed, and then the command fails.
    Result<Json> (*ask)(serf::RpcClient& agent, const Json& arguments) = nullptr;
    std::optional<std::vector<Argument>> arguments = {};  ///< Replaces Command::arguments, if set.
    std::string_view help = {};                           ///< Replaces Command::help, unless empty.
};

struct RpcRequest {
    CommandContext& node;  ///< Its field `serf` is always set.
    const rpc::Value& body;
    rpc::AddressForm addresses;
};

struct RpcAnswer {
    std::string error;  ///< Empty on success.
    rpc::Value body;    ///< Null if the command's reply has no body.
};

// A request of Serf's clients, which expect Serf's names, fields and error texts (Go:
// cmd/serf/command/agent/ipc.go). Requests that need the connection's state are handled by
// RpcSession instead.
struct RpcCommand {
    std::string_view name;
    /// The fields of the request's body, in Go's order. Empty: no body follows the header.
    std::string_view fields;
    RpcAnswer (*serve)(const RpcRequest& request);  ///< Runs on any thread, and may block.
};

struct Command {
    enum class Cost { constant, per_member };
    enum class Parser { arguments, doctor, serf_client };

    /// The name as typed, such as "keys use". The row of its parent, "keys", must come first.
    std::string_view name;
    /// The heading under which the help lists the command, such as "Members". Set by commands().
    std::string_view topic = {};
    std::string_view help;
    std::vector<Argument> arguments = {};
    Needs needs = Needs::agent;

    // --- in the agent ---
    /// Whether the command changes something. It then uses POST instead of GET, and needs the
    /// token over TCP.
    bool changes = false;
    Readers open_to = Readers::nobody;  ///< Only for a command that changes nothing.
    /// `per_member`: the answer has an entry for each member, and waits for no other node.
    Cost cost = Cost::constant;
    /// A second HTTP path, besides path(). It may end with an argument, such as "{name}".
    std::string_view other_path = {};
    /// A further error code that this command reports with the HTTP status 404.
    Errc not_found = Errc::ok;
    /// Runs on any thread and may block. Receives the arguments by name; they have been checked.
    Result<Json> (*run)(CommandContext& node, const Json& arguments) = nullptr;
    /// Set instead of `run` if the answer can be long. Returns it as text, from a JsonWriter.
    Result<std::string> (*write)(CommandContext& node, const Json& arguments) = nullptr;
    /// Set instead of `run` if the answer is a stream. The arguments have not been checked, so
    /// there may be unknown ones.
    Result<NextMessages> (*follow)(CommandContext& node, const Json& arguments) = nullptr;
    std::vector<RpcCommand> rpc = {};

    // --- on the command line ---
    /// How the command line is parsed. With Parser::arguments, the options come from `arguments`;
    /// the other parsers define their own options and subcommands.
    Parser parser = Parser::arguments;
    /// Set instead of `run` if the command runs in the client instead of the agent. Prints its own
    /// lines.
    Result<void> (*run_in_client)(const CallAgent& call, const Json& arguments) = nullptr;
    PrintAnswer print = answer_lines;
    PrintAnswer notes = nullptr;  ///< Remarks about the answer, for standard error.
    /// Returns a closing note that needs another request to the agent, or an empty string. Not
    /// called with --json.
    std::string (*postscript)(const CallAgent& call, const Json& arguments) = nullptr;
    bool ends_agent = false;  ///< The client waits until the agent has stopped.
    SerfClientCommand serf_client = {};

    // Returns the command's HTTP path, such as "/v1/keys/use".
    std::string path() const;
    // Returns path() and `other_path`, or an empty list if the agent does not serve the command.
    std::vector<std::string> paths() const;
};

const std::vector<Command>& commands();
// Null if there is none of that name.
const Command* find_command(std::string_view name);

// The help of a command or an argument, beginning with "With --serf: " if it needs an agent that
// runs with --serf.
std::string help_with(Needs needs, std::string_view help);

// Checks `arguments`, a JSON object, and calls `command.run` or `command.write`. Returns the answer
// as JSON on one line.
// Errors:
// - `invalid_argument`: the message names the argument and says what is allowed, or names --serf.
// - Any error of the command.
Result<std::string> run(const Command& command, CommandContext& node, const Json& arguments);

// --- for the files that define commands, one file per subject ------------------------------------

std::vector<Command> member_commands();
std::vector<Command> joining_commands();
std::vector<Command> message_commands();
std::vector<Command> query_commands();
std::vector<Command> table_commands();
std::vector<Command> key_commands();
std::vector<Command> tag_commands();
std::vector<Command> serf_commands();
std::vector<Command> service_commands();
std::vector<Command> diagnosis_commands();

// The value of an argument; empty if it is absent.
std::string text_in(const Json& arguments, const char* name);
std::vector<std::string> texts_in(const Json& arguments, const char* name);

// Fails with `invalid_argument` if the node may not send on topics. The message comes from
// CommandContext::why_no_topics.
Result<void> check_topics(const CommandContext& node);

// Returns the answer {`what`: true}, or the error.
Result<Json> when_done(const Result<void>& result, const char* what);

}  // namespace memberlist::agent
