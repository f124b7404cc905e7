#include "agent/client/serf_client.hpp"

#include <re2/re2.h>

#include "agent/client/serf_client_commands.hpp"
#include "agent/commands/answer_text.hpp"
#include "agent/options/option_sources.hpp"
#include "agent/options/options.hpp"
#include "agent/options/serf_options.hpp"
#include "agent/system/error_output.hpp"
#include "common/arguments.hpp"
#include "common/saved_text.hpp"
#include "common/standard_streams.hpp"

namespace memberlist::agent {

namespace {

void add_all(SerfCommandLine& line) {
    line.app.require_subcommand(1);
    line.app.add_option("--rpc", line.address, "Address of the agent's RPC (default: 127.0.0.1:7373)")
        ->type_name("HOST:PORT")
        ->envname("SERF_RPC_ADDR");
    CLI::Option* const key = line.app.add_option("--rpc-auth", line.key, "Key for the agent's RPC")
                                 ->type_name("KEY")
                                 ->envname("SERF_RPC_AUTH");
    // A file of variables from Windows leaves a CR in each.
    key->transform([](const std::string& text) {
        const char* const variable = std::getenv("SERF_RPC_AUTH");
        return variable != nullptr && text == variable ? std::string(tools::trimmed(text)) : text;
    });
    line.app
        .add_option_function<std::string>(
            "--rpc-auth-file",
            [&line](const std::string& path) {
                auto read = read_rpc_key(path);
                if (!read) throw CLI::ValidationError("--rpc-auth-file", read.error().message());
                line.key = std::move(*read);
            },
            "Read the key for the RPC from this file")
        ->type_name("FILE")
        ->excludes(key);
    line.app.add_flag("--json", line.as_json, "Print the answer as JSON");
    add_member_commands(line);
    add_tag_commands(line);
    add_event_commands(line);
    add_query_commands(line);
    add_key_commands(line);
    add_other_commands(line);
}

// Go's agent writes several errors on lines of their own.
std::string on_one_line(std::string text) {
    re2::RE2::GlobalReplace(&text, "\\n+$", "");
    re2::RE2::GlobalReplace(&text, "occurred:\\n\\t\\* ", "occurred: ");
    re2::RE2::GlobalReplace(&text, "\\n\\t\\* ", "; ");
    return text;
}

ExitCode run_chosen(SerfCommandLine& line) {
    auto agent = serf::RpcClient::connect(line.address, line.key);
    const auto answer = agent ? line.run(*agent) : Result<Json>(agent.error());
    const bool is_closed = !answer && answer.error().code == Errc::stream_closed;
    if (answer) {
        print_answer(*answer, line.as_json);
    } else if (is_closed && line.is_stream) {
        complain("the agent has stopped");
    } else {
        // That is how Go's agent refuses arguments, for example a malformed expression.
        line.failure = is_closed ? "the agent closed the connection; it may not accept these arguments"
                                 : on_one_line(answer.error().message());
    }
    if (line.failure.empty()) return ExitCode::success;
    complain(line.failure);
    return ExitCode::failure;
}

}  // namespace

bool is_serf_command(int argc, const char* const* argv) {
    return argc > 1 && std::string_view(argv[1]) == "serf";
}

int run_serf_client(int argc, const char* const* argv) {
    SerfCommandLine line;
    add_all(line);
    ExitCode code = ExitCode::success;
    try {
        line.app.parse(tools::reversed_arguments(argc - 1, argv + 1));
        code = run_chosen(line);
    } catch (const CLI::Success& help) {
        std::ostringstream text;
        line.app.exit(help, text);
        tools::print_line(text.str().substr(0, text.str().size() - 1));
    } catch (const CLI::ExcludesError& error) {
        complain(explain_exclusion(line.app, error, argc, argv));
        code = ExitCode::bad_input;
    } catch (const CLI::ParseError& error) {
        const bool has_command = !line.app.get_subcommands().empty();
        complain((has_command ? tools::explain_parse_error(line.app, error, argc, argv)
                              : "unknown or missing command") +
                 std::string("; see memberlist-agent serf --help"));
        code = ExitCode::bad_input;
    } catch (const Json::exception&) {
        complain("the agent's answer has an unexpected form");
        code = ExitCode::failure;
    }
    if (const auto error = tools::output_error()) {
        complain("cannot write to standard output: " + error.message());
        code = ExitCode::failure;
    }
    finish_errors();
    return static_cast<int>(code);
}

}  // namespace memberlist::agent
