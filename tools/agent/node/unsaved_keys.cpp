#include "agent/node/unsaved_keys.hpp"

#include <algorithm>

namespace memberlist::agent {

namespace {

std::set<std::size_t> hashes_of_keys(const std::vector<Bytes>& keys) {
    std::set<std::size_t> hashes;
    for (const Bytes& key : keys) hashes.insert(std::hash<std::string_view>()(as_text(key)));
    return hashes;
}

}  // namespace

UnsavedKeys::UnsavedKeys(const std::vector<Bytes>& configured, std::string option, Logger log)
    : configured_(hashes_of_keys(configured)), option_(std::move(option)), log_(std::move(log)) {}

Result<void> UnsavedKeys::operator()(const std::vector<Bytes>& keys) {
    std::set<std::size_t> hashes = hashes_of_keys(keys);
    const auto is_new = [this](std::size_t hash) {
        return !configured_.contains(hash) && !last_.contains(hash);
    };
    if (std::ranges::any_of(hashes, is_new))
        log_.warn(
            "the cluster's new key is not saved, and is lost when this agent restarts; update {option} "
            "before "
            "then, or use --keyring-file, which keeps new keys",
            {{"option", option_}});
    last_ = std::move(hashes);
    return {};
}

}  // namespace memberlist::agent
