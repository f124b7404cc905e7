// UnsavedKeys: the serf::Config::save_keys of an agent that has no --keyring-file.
//
// It warns once of each key that the cluster installs, because the agent would restart without it.
// It reports success, or else the rotation would fail for the whole cluster. Not thread-safe.
#pragma once

#include <set>
#include <vector>

#include "base/logger.hpp"
#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::agent {

class UnsavedKeys {
public:
    // `configured` are the keys that the agent started with. `option` names their source, for the
    // warning.
    UnsavedKeys(const std::vector<Bytes>& configured, std::string option, Logger log);

    Result<void> operator()(const std::vector<Bytes>& keys);

private:
    // These sets hold hashes of the keys, so that no copy of a key outlives its removal.
    std::set<std::size_t> configured_;
    std::set<std::size_t> last_;
    std::string option_;
    Logger log_;
};

}  // namespace memberlist::agent
