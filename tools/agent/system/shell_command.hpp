// Runs a command with /bin/sh, with a time limit and a limit on its output.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <vector>

#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::agent {

struct ShellCommand {
    std::string command;
    std::vector<std::string> environment;  ///< NAME=VALUE, besides our own.
    std::string input;                     ///< For its standard input.
    Duration timeout{};
    std::size_t output_bytes_kept = 8'192;  ///< As in Go.
};

// A command that prints more is taken for an endless loop.
inline constexpr std::size_t shell_output_mib_max = 64;

enum class ShellEnd : std::uint8_t {
    exited,  ///< By itself. In the other cases it was killed, with everything it had started.
    timed_out,
    printed_too_much,
    stopped,
};

struct ShellResult {
    ShellEnd end = ShellEnd::exited;
    int exit_code = 0;   ///< 128 and the number of the signal that ended it.
    std::string output;  ///< The end of standard output and standard error.
};

// Waits for the shell, but not for what it has started in the background. That lives on, and what
// it prints later is discarded. Error: one of the system, if the shell could not be started.
Result<ShellResult> run_shell(const ShellCommand& command, const std::stop_token& stop);

}  // namespace memberlist::agent
