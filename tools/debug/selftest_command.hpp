// memberlist-debug-codec selftest: wraps and unwraps every kind of message in every way.
#pragma once

#include <functional>

#include "cli/command_line.hpp"
#include "debug/envelope.hpp"

namespace memberlist::tools {

using Enclose = std::function<Result<Bytes>(BytesView message, const Envelope& envelope)>;

// Wraps each kind of message in each way with `enclosing`, decodes it again, and prints a table of
// the results. Fails if a message does not come back unchanged.
ExitCode selftest(const Enclose& enclosing);

// Adds the subcommand. It runs during parsing and sets `exit_code`, which must outlive `app`.
void add_selftest_command(CLI::App& app, ExitCode& exit_code);

}  // namespace memberlist::tools
