#include "agent/run/command_line.hpp"
#include <signal.h>
#include <algorithm>
#include "agent/client/manual.hpp"
#include "agent/client/subcommands.hpp"
#include "agent/commands/command_table.hpp"
#include "agent/options/option_parser.hpp"
#include "agent/options/serf_config.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/user_signals.hpp"
#include "cli/parser.hpp"

namespace memberlist::agent {

std::variant<Options, ExitCode> follow_command_line(const std::vector<std::string>& typed) {
    sigset_t usual_signals;
    ::pthread_sigmask(SIG_SETMASK, nullptr, &usual_signals);
    // A SIGHUP while the configuration is being read must not end the process.
    block_user_signals();
    tools::Parser app("", "memberlist-agent");
    const auto run_command = add_subcommands(app);
    tools::set_manual(app, agent_manual());
    // Adding the agent's options would take a fifth of a command's time. They can only stand before
    // a command, or after "--".
    const bool is_only_command =
        typed.size() > 1 && find_command(typed[1]) != nullptr && std::ranges::count(typed, "--") == 0;
    const OptionsReader read = is_only_command ? OptionsReader() : add_agent_options(app);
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
    auto options = read(static_cast<int>(argv.size()), argv.data());
    if (options) return std::move(*options);
    complain(options.error().message());
    return ExitCode::bad_input;
}

}  // namespace memberlist::agent
