// Reads the files of --keys-file and --keyring-file. Both return at least one key, and the first
// key encrypts. Errors do not repeat a key.
#pragma once

#include <string>
#include <vector>

#include "files/small_file.hpp"
#include "memberlist/bytes.hpp"

namespace memberlist::tools {

// One base64 key per line. Ignores blank lines, white space around keys, and comments that begin
// with '#'.
Result<std::vector<Bytes>> read_key_lines(const std::string& path, Pipes pipes = Pipes::read);

// A JSON list of base64 keys, as Serf writes it.
Result<std::vector<Bytes>> read_keyring_file(const std::string& path);

}  // namespace memberlist::tools
