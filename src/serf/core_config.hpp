// Derives the settings of Serf's core from the application's settings.
#pragma once

#include "base/rng.hpp"
#include "serf/config.hpp"
#include "serf/core/config.hpp"

namespace memberlist::serf {

// `config` must be valid. `secret` generates CoreConfig::hash_key.
CoreConfig core_config(const Config& config, Rng secret);

}  // namespace memberlist::serf
