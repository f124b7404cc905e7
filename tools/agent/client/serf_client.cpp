#include "agent/client/serf_client.hpp"

#include <re2/re2.h>

#include "agent/options/serf_options.hpp"
#include "agent/system/error_output.hpp"
#include "base/plain_text.hpp"

namespace memberlist::agent {

namespace {

// Go's agent lists several errors on separate lines. Joins them into one line.
std::string on_one_line(std::string text) {
    re2::RE2::GlobalReplace(&text, "\\n+$", "");
    re2::RE2::GlobalReplace(&text, "occurred:\\n\\t\\* ", "occurred: ");
    re2::RE2::GlobalReplace(&text, "\\n\\t\\* ", "; ");
    return text;
}

}  // namespace

void add_rpc_address(CLI::App& app, RpcAddress& agent) {
    app.add_option("--rpc,--rpc-addr", agent.address, "Address of the agent's RPC (default: 127.0.0.1:7373)")
        ->type_name("HOST:PORT")
        ->envname("SERF_RPC_ADDR");
    CLI::Option* const key = app.add_option("--rpc-auth", agent.key, "Key for the agent's RPC")
                                 ->type_name("KEY")
                                 ->envname("SERF_RPC_AUTH");
    // Trim a key that comes from the environment: an environment file written on Windows leaves a
    // carriage return in each value.
    key->transform([](const std::string& text) {
        const char* const variable = std::getenv("SERF_RPC_AUTH");
        return variable != nullptr && text == variable ? std::string(trimmed(text)) : text;
    });
    const auto read = [&agent, key](const std::string& path) {
        if (key->count() > 0)
            throw CLI::ValidationError(
                "cannot be used together with --rpc-auth or the environment variable SERF_RPC_AUTH");
        auto text = read_rpc_key(path);
        if (!text) throw CLI::ValidationError(text.error().message());
        agent.key = std::move(*text);
    };
    app.add_option("--rpc-auth-file", "Read the key for the RPC from this file")
        ->type_name("FILE")
        ->each(read);
}

Result<void> run_over_rpc(const Command& command, const Json& arguments, const RpcAddress& agent,
                          bool as_json) {
    auto client = serf::RpcClient::connect(agent.address, agent.key);
    auto answer = client ? command.serf_client.ask(*client, arguments) : Result<Json>(client.error());
    if (answer) {
        const std::string failure = answer->value("error", "");
        answer->erase("error");
        print_answer(*answer, command.print, command.notes, as_json);
        return failure.empty() ? Result<void>() : Error{Errc::remote_error, failure};
    }
    if (answer.error().code != Errc::stream_closed)
        return Error{Errc::remote_error, on_one_line(answer.error().message())};
    // Go's agent refuses bad arguments, such as a malformed expression, by closing the connection.
    if (command.follow == nullptr || !client)
        return Error{Errc::stream_closed,
                     "the agent closed the connection; it may not accept these arguments"};
    complain("the agent has stopped");
    return {};
}

}  // namespace memberlist::agent
