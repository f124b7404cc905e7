// memberlist-agent: one cluster member as a program, and the commands that control it.
#include <signal.h>

#include "agent/client/manual.hpp"
#include "agent/client/subcommands.hpp"
#include "agent/options/options.hpp"
#include "agent/options/serf_config.hpp"
#include "agent/run/run.hpp"
#include "agent/system/child_processes.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/process_settings.hpp"
#include "agent/system/user_signals.hpp"
#include "cli/parser.hpp"
#include "files/standard_streams.hpp"

namespace memberlist::agent {
namespace {

// Runs the command, if there is one. Otherwise returns the options for an agent, and frees the
// parser.
std::variant<Options, ExitCode> follow_command_line(const std::vector<std::string>& typed) {
    sigset_t usual_signals;
    ::pthread_sigmask(SIG_SETMASK, nullptr, &usual_signals);
    block_user_signals();  // a SIGHUP may come while the files are read
    tools::Parser app("", "memberlist-agent");
    const auto run_command = add_subcommands(app);
    tools::set_manual(app, agent_manual());
    const auto completed = add_agent_options(app);
    const std::vector<std::string> words = translate_serf_arguments(app, typed);
    std::vector<const char*> argv;
    argv.reserve(words.size());
    for (const std::string& word : words) argv.push_back(word.c_str());
    if (const auto code = parse_arguments(app, static_cast<int>(argv.size()), argv.data()))
        return *code == ExitCode::failure ? code_for_lost_output(app) : *code;
    if (!app.get_subcommands().empty()) {
        ::pthread_sigmask(SIG_SETMASK, &usual_signals, nullptr);
        return run_command();
    }
    auto options = completed();
    if (options) return std::move(*options);
    complain(options.error().message());
    return ExitCode::bad_input;
}

}  // namespace
}  // namespace memberlist::agent

int main(int argc, char** argv) {
    using namespace memberlist::agent;
    memberlist::tools::open_missing_streams();
    apply_process_settings();
    ExitCode code = ExitCode::failure;
    try {
        auto parsed = follow_command_line({argv, argv + argc});
        auto* const options = std::get_if<Options>(&parsed);
        code = options != nullptr ? run_agent(std::move(*options)) : std::get<ExitCode>(parsed);
    } catch (const std::bad_alloc&) {  // the node and the other threads survive this by themselves
        complain("out of memory");
    } catch (const std::exception& error) {
        complain(error.what());
    }
    finish_errors();
    await_other_processes();
    return static_cast<int>(code);
}
