// Keys that change while the node runs: SIGHUP rereads the file, so that a script can rotate the
// keys of a cluster. Programs that use the library call Keyring themselves.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "agent/system/wiped.hpp"
#include "memberlist/keyring.hpp"

namespace memberlist::agent {

using Keys = Wiped<std::vector<Bytes>>;

// Reads one key per line; see tools::read_key_lines().
Result<Keys> read_keys_file(const std::string& path);

// The file of --keys-file in a running agent. Not thread-safe.
class KeysFile {
public:
    // `ring` has the keys that were read from `path`, and nothing has changed it since.
    KeysFile(std::string path, std::shared_ptr<Keyring> ring)
        : path_(std::move(path)), ring_(std::move(ring)), last_read_(ring_->keys()) {}

    // If the file's keys have changed since they were last read, makes the ring hold exactly these.
    // Otherwise, the ring keeps what commands or the cluster have made of it, so that a reload for
    // another reason undoes no rotation. After an error, the ring is unchanged.
    Result<void> reread();
    // Whether a restart would give the node the keys that it has, if the file stays as it was read.
    bool has_keys_of_ring() const;
    std::size_t keys_in_ring() const { return Keys(ring_->keys())->size(); }

private:
    const std::string path_;
    const std::shared_ptr<Keyring> ring_;
    Keys last_read_;
};

// Whether every user of this host may read or change the file.
bool is_open_to_everyone(const std::string& path);

}  // namespace memberlist::agent
