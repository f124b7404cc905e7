// memberlist-agent: one cluster member as a program. Flags and exit codes are in options.cpp,
// events in event_printer.hpp.
#include "agent/client/control_client.hpp"
#include "agent/client/doctor_command.hpp"
#include "agent/client/manual.hpp"
#include "agent/client/serf_client.hpp"
#include "agent/options/options.hpp"
#include "agent/run/run.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/process_settings.hpp"
#include "agent/system/user_signals.hpp"
#include "common/standard_streams.hpp"

int main(int argc, char** argv) {
    using namespace memberlist::agent;
    memberlist::tools::open_missing_streams();
    if (is_doctor_command(argc, argv)) return run_doctor(argc, argv);
    if (is_serf_command(argc, argv)) return run_serf_client(argc, argv);
    if (is_client_command(argc, argv)) return run_client(argc, argv);
    apply_process_settings();
    block_user_signals();  // a SIGHUP may come while the files are read
    auto parsed = parse_command_line(argc, argv, agent_manual());
    const auto* refused = std::get_if<ExitCode>(&parsed);
    const ExitCode code = refused != nullptr ? *refused : run_agent(std::move(std::get<Options>(parsed)));
    finish_errors();
    return static_cast<int>(code);
}
