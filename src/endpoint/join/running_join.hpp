// RunningJoin: one join with a list of seeds. It turns the seeds into addresses, gives each address
// an AddressJoin, lets a limited number of them run at a time, and sums up their results. It knows
// neither why it was started nor any earlier join.
//
// An address is queued as soon as it is known: an IP literal at once, and the addresses of a host
// name once they have been looked up. The join is complete when every seed is resolved or has
// failed, and no address is queued or running. It has succeeded if is_success() holds for one
// address.
//
// Go: memberlist.go Join, which resolves and tries one seed after the other, without a limit on
// time. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/strong_id.hpp"
#include "core/state/member_table.hpp"
#include "endpoint/join/address_join.hpp"
#include "endpoint/join/ready_rule.hpp"

namespace memberlist::endpoint {

struct JoinOptions {
    std::size_t parallel_max = 1;        ///< How many addresses may be running at a time.
    std::size_t seed_addresses_max = 1;  ///< A seed's further addresses are reported as a failure.
    /// The next address is taken from this place in the queue, modulo its length. A random value
    /// makes repeated joins that try only one address reach all addresses in the end.
    std::uint64_t turn = 0;
    /// Once an address is joined, the queued ones are dropped.
    bool stops_at_success = false;
    /// The join looks for a node that does not list us yet. It waits until all seeds are resolved,
    /// leaves out the addresses of members, and drops the other addresses once it has found one.
    bool seeks_stranger = false;
};

class RunningJoin {
public:
    struct SeedState {
        std::string text;
        std::vector<SocketAddress> addresses{};
        std::optional<Error> error{};  ///< Concerns the seed as a whole, not one of its addresses.
        bool is_settled = false;       ///< The seed is resolved, or has failed.
    };
    // Addresses of a lower rank are dialed first.
    using Rank = std::function<JoinId(const SocketAddress&)>;

    RunningJoin(const JoinOptions& options, const std::vector<std::string>& seeds);

    // These two settle the seed with that index, and ignore a seed that is already settled. In that
    // case, on_unresolved() returns false.
    void on_resolved(std::size_t seed, const std::string& name, const std::vector<SocketAddress>& addresses,
                     const Rank& rank);
    bool on_unresolved(std::size_t seed, const Error& error);
    // With `seeks_stranger`, drops the addresses of reachable members as soon as all seeds are
    // settled. Returns one of the dropped addresses that belongs to another member than `self`.
    std::optional<SocketAddress> skip_members(const core::MemberTable& members, core::MemberId self);

    // The queued address whose turn it is, if the limit on parallel attempts allows another one.
    std::optional<SocketAddress> next_address() const;
    // Calls `input` with the AddressJoin of `address`, and then acts on its new state.
    // `may_redial`: whether the address is tried again if the input shows that it leads back to us.
    void update(const SocketAddress& address, const AddressJoin::Input& input, bool may_redial);
    // Completes the join. Each lookup and each open address fails with `timed_out`, except for an
    // address that then counts as joined (AddressJoin::Evidence::deadline).
    void on_deadline();
    // Completes the join. Each lookup and each open address fails with `error`.
    void cancel(const Error& error);

    const std::vector<SeedState>& seeds() const { return seeds_; }
    const std::map<SocketAddress, AddressJoin>& addresses() const { return addresses_; }
    bool is_complete() const { return unsettled_ == 0 && queue_.empty() && running_ == 0; }
    // Whether the join was ended while host names were still being looked up.
    bool has_abandoned_lookups() const { return has_abandoned_lookups_; }
    // Whether `address` is a success of this join. With `seeks_stranger`, a node that already
    // listed us is none: the address may belong to a load balancer in front of our own cluster.
    bool is_success(const AddressJoin& address) const;
    SeedRejections rejections() const;
    // Lists every seed, in the order given.
    JoinSummary summary() const;

private:
    void drop_queued();

    JoinOptions options_;
    std::vector<SeedState> seeds_;
    std::map<SocketAddress, AddressJoin> addresses_;
    // The addresses in the state `queued`. There is room for all, so that queueing one cannot fail.
    std::vector<SocketAddress> queue_;
    std::size_t unsettled_;    // how many seeds are not settled
    std::size_t running_ = 0;  // for how many addresses AddressJoin::is_running() holds
    bool has_skipped_members_ = false;
    bool has_passed_look_ = false;
    bool has_abandoned_lookups_ = false;
};

}  // namespace memberlist::endpoint
