// PingNumbers: the sequence numbers of our pings. Go: Memberlist.nextSeqNo.
//
// An ack is accepted if it repeats the number of a ping, so only the receiver of the ping may be
// able to know that number. The numbers are a counter, encrypted by a Feistel network of four
// rounds (Luby and Rackoff, 1988) with SipHash, so none repeats within 2^32 pings. Go numbers its
// pings from 1, so anyone who receives one ping can forge the ack to the next.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/keyed_hash.hpp"

namespace memberlist::core {

class PingNumbers {
public:
    // Without a key, the numbers count from 1, so that tests can compare them with Go's.
    explicit PingNumbers(const std::optional<HashKey>& key) : key_(key) {}

    std::uint32_t next() {
        ++count_;
        if (!key_) return count_;
        std::uint32_t left = count_ >> 16;
        std::uint32_t right = count_ & 0xffff;
        for (char round = 0; round < 4; ++round) {
            const std::array block{round, static_cast<char>(right >> 8), static_cast<char>(right & 0xff)};
            const std::uint64_t mask = siphash::hash<1, 3>(*key_, {block.data(), block.size()});
            left = std::exchange(right, left ^ static_cast<std::uint32_t>(mask & 0xffff));
        }
        return left << 16 | right;
    }

private:
    std::optional<HashKey> key_;
    std::uint32_t count_ = 0;
};

}  // namespace memberlist::core
