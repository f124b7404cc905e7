// Reads and writes the file Config::keyring_file, which holds the encryption keys that a node
// starts with.
#pragma once

#include <string>
#include <vector>

#include "serf/config.hpp"

namespace memberlist::serf {

// Puts the file's keys into `config.node.keyring`, or starts a missing file with the given keys.
// Afterwards, the path is absolute. Go: Consul's agent/keyring.go initKeyring and loadKeyringFile.
// Error: `invalid_argument`.
Result<void> open_keyring_file(Config& config);

// Writes `keys` to the keyring file at `path`, which loses the rights of other users. Errors:
// those of write_back().
Result<void> write_keyring_file(const std::string& path, const std::vector<Bytes>& keys);

}  // namespace memberlist::serf
