// Keys that change while the node runs: SIGHUP rereads the file, so that a script can rotate the
// keys of a cluster. Programs that use the library call Keyring themselves.
#pragma once

#include <string>
#include <vector>

#include "agent/system/wiped.hpp"
#include "memberlist/keyring.hpp"

namespace memberlist::agent {

using Keys = Wiped<std::vector<Bytes>>;

// Reads one key per line; see tools::read_key_lines().
Result<Keys> read_keys_file(const std::string& path);

// Makes `ring` hold exactly the keys of the file: adds new keys, makes the first key primary and
// removes the others. Returns the number of keys. After an error the ring is unchanged.
Result<std::size_t> reread_keys_file(const std::string& path, Keyring& ring);

// Whether every user of this host may read or change the file.
bool is_open_to_everyone(const std::string& path);

}  // namespace memberlist::agent
