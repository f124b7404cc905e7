// memberlist-agent: one cluster member as a program, and the commands that control it.

#include "agent/run/command_line.hpp"
#include "agent/run/run.hpp"
#include "agent/system/child_processes.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/process_settings.hpp"
#include "cli/taken_arguments.hpp"
#include "io/standard_streams.hpp"

int main(int argc, char** argv) {
    using namespace memberlist::agent;
    memberlist::tools::open_missing_streams();
    apply_process_settings();
    ExitCode code = ExitCode::failure;
    try {
        auto parsed = follow_command_line(memberlist::tools::TakenArguments(argc, argv).words());
        auto* const options = std::get_if<Options>(&parsed);
        code = options != nullptr ? run_agent(std::move(*options)) : std::get<ExitCode>(parsed);
    } catch (const std::bad_alloc&) {
        // Only the main thread gets here; the node and the other threads survive a failed
        // allocation.
        complain("out of memory");
    } catch (const std::exception& error) {
        complain(error.what());
    }
    finish_errors();
    await_other_processes();
    return static_cast<int>(code);
}
