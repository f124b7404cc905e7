// Commands that change the keys of this node. Answers and errors name a key by its fingerprint and
// never contain the key.
#pragma once

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

// The error for a change of keys on a node that has none.
Error not_encrypting();

// The first 16 hexadecimal digits of the key's SHA-256.
std::string fingerprint(BytesView key);
// Fails if OpenSSL cannot compute fingerprints. fingerprint() then returns "?" for every key, so it
// must not be used to select one.
Result<void> check_fingerprints();

}  // namespace memberlist::agent
