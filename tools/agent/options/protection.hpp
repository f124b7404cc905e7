// Decides whether an agent may start, given who could join it. A deployment that has lost its
// secret looks like one that never had any, so an agent that is open to strangers must say so.
#pragma once

#include "agent/options/options.hpp"

namespace memberlist::agent {

// Refuses an agent that other hosts can reach, unless it has a key, TLS, --allow-source or
// --allow-plaintext. Error: `invalid_argument`.
Result<void> check_protection(const Options& options);

}  // namespace memberlist::agent
