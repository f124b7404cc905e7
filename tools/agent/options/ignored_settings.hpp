// Warnings about what the user has set to no effect.
#pragma once

#include "agent/options/options.hpp"

namespace memberlist::agent {

// Adds the warnings to `options`, which are complete otherwise. `unsupported` are the
// entries of `unsupported_option`. Error: `invalid_argument` if the agent cannot do without one.
Result<void> note_ignored_settings(const ConfigEntries& unsupported, Options& options);

}  // namespace memberlist::agent
