// Merges the sources of the options. The command line ranks highest, then come the files from the
// last to the first, the environment, and Serf's defaults.
#pragma once

#include "agent/options/option_table.hpp"

namespace memberlist::agent {

// Builds the Options from all sources. `typed` has the entries of the command line, in their order.
// Error: `invalid_argument`.
Result<Options> read_options(const OptionTable& table, const ConfigEntries& typed);

// Reads the files again. Of the result, only the tags, the handlers and the log level are set.
// Error: `invalid_argument`.
Result<Options> reread_config(const ConfigSources& sources);

}  // namespace memberlist::agent
