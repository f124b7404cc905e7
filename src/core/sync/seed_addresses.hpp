// SeedAddresses: tracks which of the seeds' IP addresses may have passed to another cluster. Part
// of the Reconnector. A host name has no History, because we trust the operator to keep it pointing
// at our cluster.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/state/attempt.hpp"
#include "memberlist/address.hpp"

namespace memberlist::core {

class SeedAddresses {
public:
    enum class History : std::uint8_t {
        never_reached,  ///< We have never reached the seed, so we trust the operator's choice.
        reached,        ///< We have reached the seed, and no member has gone since.
        may_be_reused,  ///< We check the member list at the address before we join.
    };
    struct Seed {
        History history = History::never_reached;
        Attempt attempt;
        bool has_warning = false;  ///< We have already warned that we do not join this seed.
    };

    void add(const SocketAddress& address) { seeds_.try_emplace(address); }
    void on_reached(const SocketAddress& address) {
        History& history = seeds_[address].history;
        if (history == History::never_reached) history = History::reached;
    }
    // A member has failed or left. Marks every seed that we have reached as possibly reused: a seed
    // may advertise another address than the one that we dial, so any member may have been that
    // seed.
    void on_member_gone(const SocketAddress& gone) {
        for (auto& [address, seed] : seeds_) {
            if (address == gone) seed = {};
            if (address == gone || seed.history == History::reached) seed.history = History::may_be_reused;
        }
    }

    // Sets the addresses of the seeds that get no regular checks (Config::seed_rejoin_interval),
    // including the addresses of host names.
    void set_unchecked(std::set<SocketAddress> addresses) { unchecked_ = std::move(addresses); }
    bool is_unchecked(const SocketAddress& address) const { return unchecked_.contains(address); }

    Seed& at(const SocketAddress& address) { return seeds_.at(address); }
    bool may_be_reused(const SocketAddress& address) const {
        const auto found = seeds_.find(address);
        return found != seeds_.end() && found->second.history == History::may_be_reused;
    }
    bool has_reached_any() const {
        return std::ranges::any_of(
            seeds_, [](const auto& any) { return any.second.history != History::never_reached; });
    }

private:
    std::map<SocketAddress, Seed> seeds_;
    std::set<SocketAddress> unchecked_;
};

}  // namespace memberlist::core
