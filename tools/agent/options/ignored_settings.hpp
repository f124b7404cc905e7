// Settings that the user has given, but that have no effect, because we lack them or they are
// empty.
#pragma once

#include "agent/options/options.hpp"

namespace memberlist::agent {

// Adds the warnings to `options`, which must be complete otherwise. `unsupported` are the entries
// of `unsupported_option`. Error: `invalid_argument`, if the agent would run alone, or with
// an open RPC, without such a setting.
Result<void> note_ignored_settings(const ConfigEntries& unsupported, Options& options);

}  // namespace memberlist::agent
