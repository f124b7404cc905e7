// The JSON files that we share with Serf's agents: the keyring file, a list of keys in base64, and
// the tags file, an object.
#pragma once

#include <string>
#include <vector>

#include "io/key_files.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"
#include "serf/member.hpp"

namespace memberlist::agent {

using tools::read_keyring_file;

// Returns no tags if the file is missing or contains `null`. Error: `invalid_argument`.
Result<serf::Tags> read_tags_file(const std::string& path);
Result<void> write_tags_file(const std::string& path, const serf::Tags& tags);

}  // namespace memberlist::agent
