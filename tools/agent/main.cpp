// memberlist-agent: one cluster member as a program. Flags and exit codes are in options.cpp,
// events in event_printer.hpp.
#include <algorithm>

#include "agent/client/control_client.hpp"
#include "agent/client/doctor_command.hpp"
#include "agent/client/manual.hpp"
#include "agent/client/serf_client.hpp"
#include "agent/options/options.hpp"
#include "agent/options/serf_config.hpp"
#include "agent/run/run.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/process_settings.hpp"
#include "agent/system/user_signals.hpp"
#include "common/standard_streams.hpp"

int main(int typed_count, char** typed) {
    using namespace memberlist::agent;
    memberlist::tools::open_missing_streams();
    apply_process_settings();
    const std::vector<std::string> translated = translate_serf_arguments({typed, typed + typed_count});
    std::vector<const char*> arguments(translated.size());
    std::transform(translated.begin(), translated.end(), arguments.begin(),
                   [](const std::string& text) { return text.c_str(); });
    const int argc = static_cast<int>(arguments.size());
    const char* const* const argv = arguments.data();
    if (is_doctor_command(argc, argv)) return run_doctor(argc, argv);
    if (is_serf_command(argc, argv)) return run_serf_client(argc, argv);
    if (is_client_command(argc, argv)) return run_client(argc, argv);
    block_user_signals();  // a SIGHUP may come while the files are read
    auto parsed = parse_command_line(argc, argv, agent_manual());
    const auto* refused = std::get_if<ExitCode>(&parsed);
    const ExitCode code = refused != nullptr ? *refused : run_agent(std::move(std::get<Options>(parsed)));
    finish_errors();
    return static_cast<int>(code);
}
