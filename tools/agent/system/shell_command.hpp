// Runs a command with /bin/sh, with a time limit and a limit on its output.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::agent {

struct ShellCommand {
    std::string command;
    /// NAME=VALUE entries, added to the agent's own environment.
    std::vector<std::string> environment;
    std::string input;  ///< Written to the command's standard input.
    Duration timeout{};
    /// How much of the end of the output is kept. Go's agent keeps the same amount.
    std::size_t output_bytes_kept = 8'192;
    /// If set, the command is not killed at `timeout`. This function is called once instead.
    std::function<void()> on_overdue{};
};

// A command that prints more is taken for an endless loop.
inline constexpr std::size_t shell_output_mib_max = 64;

enum class ShellEnd : std::uint8_t {
    /// The shell ended by itself. In the other cases it was killed, with everything it had started.
    exited,
    timed_out,
    printed_too_much,
    stopped,
};

struct ShellResult {
    ShellEnd end = ShellEnd::exited;
    int exit_code = 0;   ///< If a signal ended the shell, 128 plus the signal's number.
    std::string output;  ///< The last bytes of standard output and standard error, combined.
};

// Runs the command and waits for the shell, but not for processes that it has started in the
// background. Those live on, and their later output is discarded. Fails with a system error if the
// shell cannot be started.
Result<ShellResult> run_shell(const ShellCommand& command, const std::stop_token& stop);

}  // namespace memberlist::agent
