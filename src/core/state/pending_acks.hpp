// PendingAcks: stores every ping of ours that awaits its ack, by sequence number (Go:
// Memberlist.ackHandlers).
//
// Whoever adds a ping removes it, and bounds how many it adds. A node that only probes does not
// allocate. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/deadline_index.hpp"
#include "core/state/member_table.hpp"
#include "memberlist/operation.hpp"

namespace memberlist::core {

enum class PingPurpose : std::uint8_t {
    probe,
    leave,        ///< The ping follows our leave, to confirm that the leave has arrived.
    relay,        ///< Another node has asked for the ping (an indirect ping).
    application,  ///< Memberlist::ping().
    seed,         ///< Its ack may prove that a node has accepted our join (JoinEcho).
    joiner,       ///< It verifies the address of a member, usually one that has joined us.
};

struct PendingAck {
    PingPurpose purpose{};
    TimePoint sent{};
    SocketAddress peer{};  ///< The address that we pinged; for a relay, the one that asked.
    MemberId joiner{};
    OpId operation{};  ///< Set for the purposes `leave` and `application`.
    // The next three fields are for the purpose `relay`.
    std::uint32_t requested_seq_no = 0;
    bool wants_nack = false;
    std::optional<SocketAddress> watched{};  ///< We tell `peer` if this address refuses a packet.
    bool lists_us = false;                   ///< A seed has gossiped our alive message to us.

    TimerId timeout{};
};

// A node that pings for another sends a nack with this sequence number to say that the target's
// host has refused the ping. `requested` is the number of the indirect ping request. Go ignores it,
// like every number that it does not await.
constexpr std::uint32_t refusal_seq_no(std::uint32_t requested) { return ~requested; }

class PendingAcks {
public:
    using Table = std::map<std::uint32_t, PendingAck>;

    void add(std::uint32_t seq_no, const PendingAck& ping) {
        remove(seq_no);
        if (spare_.empty()) {
            pings_.emplace(seq_no, ping);
        } else {
            spare_.key() = seq_no;
            spare_.mapped() = ping;
            pings_.insert(std::exchange(spare_, {}));
        }
        ++counts_[static_cast<std::size_t>(ping.purpose)];
    }
    // Ignores an unknown number.
    void remove(std::uint32_t seq_no) {
        const auto found = pings_.find(seq_no);
        if (found == pings_.end()) return;
        --counts_[static_cast<std::size_t>(found->second.purpose)];
        spare_ = pings_.extract(found);
    }

    PendingAck* find(std::uint32_t seq_no) {
        const auto found = pings_.find(seq_no);
        return found == pings_.end() ? nullptr : &found->second;
    }
    // Calls `visit` for each ping with this purpose. `visit` must not add or remove pings.
    template <class Visit>
    void for_each(PingPurpose purpose, Visit visit) {
        if (count(purpose) == 0) return;
        for (auto& [seq_no, ping] : pings_) {
            if (ping.purpose == purpose) visit(ping);
        }
    }
    const Table& all() const { return pings_; }
    std::size_t count(PingPurpose purpose) const { return counts_[static_cast<std::size_t>(purpose)]; }

private:
    Table pings_;
    Table::node_type spare_;
    std::array<std::size_t, static_cast<std::size_t>(PingPurpose::joiner) + 1> counts_{};
};

}  // namespace memberlist::core
