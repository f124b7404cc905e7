// Defines the formats of the agent's output lines, and the agent's exit codes.
#pragma once

namespace memberlist::agent {

enum class OutputFormat { text, json };

enum class ExitCode : int {
    success = 0,
    failure = 1,    ///< A second signal, a leave that timed out, or a failure while running.
    bad_input = 2,  ///< An error that the user can fix: flags, or an address that cannot be bound.
};

}  // namespace memberlist::agent
