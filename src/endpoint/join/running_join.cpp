#include "endpoint/join/running_join.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "base/assert.hpp"

namespace memberlist::endpoint {

RunningJoin::RunningJoin(const JoinOptions& options, const std::vector<std::string>& seeds)
    : options_(options), unsettled_(seeds.size()) {
    for (const std::string& text : seeds) seeds_.push_back({text});
}

// --- from seeds to addresses ---------------------------------------------------------------------

void RunningJoin::on_resolved(std::size_t seed, const std::string& name,
                              const std::vector<SocketAddress>& addresses, const Rank& rank) {
    // Settle the seed with a provisional error, which stays if memory runs out further down.
    if (!on_unresolved(seed, Errc::limit_exceeded)) return;
    SeedState& state = seeds_[seed];
    queue_.reserve(std::bit_ceil(addresses_.size() + addresses.size()));
    std::vector<SocketAddress> in_turn = addresses;
    std::ranges::stable_sort(in_turn, {}, rank);
    for (const SocketAddress& address : in_turn) {
        if (std::ranges::count(state.addresses, address) > 0) continue;
        if (state.addresses.size() == options_.seed_addresses_max) {
            state.error->detail = "only the first " + std::to_string(options_.seed_addresses_max) +
                                  " of its addresses are tried";
            return;
        }
        // Two seeds may lead to the same address, which is tried once.
        const bool is_new = addresses_.try_emplace(address, name, options_.seeks_stranger).second;
        state.addresses.push_back(address);
        const auto stays_ahead = [&](const SocketAddress& other) {
            return addresses_.at(other).next() != AddressJoin::State::pushing || rank(other) <= rank(address);
        };
        if (is_new) queue_.insert(std::find_if(queue_.rbegin(), queue_.rend(), stays_ahead).base(), address);
    }
    state.error.reset();
}

bool RunningJoin::on_unresolved(std::size_t seed, const Error& error) {
    if (seed >= seeds_.size() || seeds_[seed].is_settled) return false;
    MEMBERLIST_ASSERT(unsettled_ > 0);
    seeds_[seed].error = error;
    seeds_[seed].is_settled = true;
    --unsettled_;
    return true;
}

std::optional<SocketAddress> RunningJoin::skip_members(const core::MemberTable& members,
                                                       core::MemberId self) {
    std::optional<SocketAddress> peer;
    if (!options_.seeks_stranger || unsettled_ > 0 || std::exchange(has_skipped_members_, true)) return peer;
    for (const core::MemberId member : members.live()) {
        const auto found = addresses_.find(members[member].address());
        if (found == addresses_.end() || members[member].is_unreachable) continue;
        // The deadline may have come first.
        if (found->second.is_open()) found->second.on_dropped();
        if (member != self && !peer) peer = found->first;
    }
    std::erase_if(queue_, [&](const SocketAddress& address) {
        return addresses_.at(address).state() == AddressJoin::State::dropped;
    });
    return peer;
}

// --- whose turn it is ----------------------------------------------------------------------------

std::optional<SocketAddress> RunningJoin::next_address() const {
    const bool awaits_lookups = options_.seeks_stranger && unsettled_ > 0;
    if (queue_.empty() || awaits_lookups || running_ >= options_.parallel_max) return std::nullopt;
    return queue_[options_.turn % queue_.size()];
}

void RunningJoin::update(const SocketAddress& address, const AddressJoin::Input& input, bool may_redial) {
    using State = AddressJoin::State;
    AddressJoin& join = addresses_.at(address);
    const State before = join.state();
    const bool was_running = join.is_running();
    join.allow_redial(may_redial);
    input(join);
    if (join.state() == before) return;
    if (was_running != join.is_running()) was_running ? --running_ : ++running_;
    MEMBERLIST_ASSERT(running_ <= options_.parallel_max);
    if (before == State::queued) std::erase(queue_, address);
    if (join.state() == State::joined && options_.stops_at_success) drop_queued();
    if (join.state() != State::queued) return;
    // The addresses of two seeds may have passed to two different clusters, so we join only one.
    if (before == State::looking && std::exchange(has_passed_look_, true)) return join.on_dropped();
    const bool has_found_stranger = join.next() != State::asking_own_name;
    if (options_.seeks_stranger && has_found_stranger) drop_queued();
    // An address that has begun its exchanges returns to the front of the queue.
    queue_.insert(queue_.begin(), address);
}

void RunningJoin::drop_queued() {
    for (const SocketAddress& address : queue_) addresses_.at(address).on_dropped();
    queue_.clear();
}

// --- how the join ends ---------------------------------------------------------------------------

void RunningJoin::on_deadline() {
    for (auto& [address, join] : addresses_) join.on_deadline();
    const std::string advice = "can this host reach its name server?";
    cancel({Errc::timed_out, "name lookup failed: no answer before the join's deadline; " + advice});
}

void RunningJoin::cancel(const Error& error) {
    has_abandoned_lookups_ |= unsettled_ > 0;
    for (std::size_t seed = 0; seed < seeds_.size(); ++seed) on_unresolved(seed, error);
    for (auto& [address, join] : addresses_) join.on_canceled(error);
    queue_.clear();
    running_ = 0;
    MEMBERLIST_ASSERT(is_complete());
}

bool RunningJoin::is_success(const AddressJoin& address) const {
    const bool knew_us = address.evidence() == AddressJoin::Evidence::first_reply ||
                         address.evidence() == AddressJoin::Evidence::not_ourselves;
    return address.evidence() && !(options_.seeks_stranger && knew_us);
}

SeedRejections RunningJoin::rejections() const {
    SeedRejections rejections;
    for (const auto& [address, join] : addresses_) {
        if (!join.error()) continue;
        rejections.are_we_seed |= join.is_ours();
        if (is_refusal(*join.error())) ++rejections.refusals;
        rejections.has_hang_up |= join.progress() == JoinProgress::connected && is_hang_up(*join.error());
    }
    const std::vector<SocketAddress>& first = seeds_.front().addresses;
    const auto is_ours = [&](const SocketAddress& address) { return addresses_.at(address).is_ours(); };
    rejections.are_we_first_seed = !first.empty() && std::ranges::all_of(first, is_ours);
    return rejections;
}

JoinSummary RunningJoin::summary() const {
    JoinSummary summary;
    for (const SeedState& seed : seeds_) {
        SeedOutcome& outcome = summary.seeds.emplace_back();
        outcome.seed = seed.text;
        if (seed.error) outcome.failures.push_back({std::nullopt, *seed.error});
        for (const SocketAddress& address : seed.addresses) {
            const AddressJoin& join = addresses_.at(address);
            if (join.progress() != JoinProgress::waiting) outcome.tried.push_back(address);
            if (is_success(join)) outcome.joined.push_back(address);
            if (join.error())
                outcome.failures.push_back({address, with_port_advice(*join.error(), address.port)});
        }
        // Name servers rotate the addresses, but the same failures must give the same text.
        std::ranges::sort(outcome.failures, std::less(), &JoinFailure::address);
    }
    for (const auto& [address, join] : addresses_) summary.joined += is_success(join);
    return summary;
}

}  // namespace memberlist::endpoint
