// Reads the hash rings in the state that a dskit node sends in a push/pull. Nothing here writes a
// ring.
//
// The state is a sequence of `length:u32be | KeyValuePair`. The value of a ring is a Snappy block
// that holds a `Desc` (dskit: kv/memberlist/kv.proto, ring/ring.proto).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::transports {

// Describes the age of `time` as "4s ago", "3m ago", "5h ago", "9d ago", "2s ahead" or "never".
// Both times are in Unix seconds.
std::string age_text(std::int64_t time, std::int64_t now);

// One instance of a hash ring. Its strings come from the network, so they may hold any bytes.
struct RingInstance {
    static constexpr std::uint64_t left = 4;

    std::string address;
    std::string zone;
    std::uint64_t state = 0;
    std::int64_t heartbeat = 0;  ///< In Unix seconds.
    std::size_t tokens = 0;
    /// The part of all keys that its tokens own among those of its zone, from 0 to 1.
    double share = 0;
    /// The sum of the tokens, with which two records of an instance are compared.
    std::uint64_t token_sum = 0;
    std::int64_t registered = 0;  ///< In Unix seconds; 0 if unknown.
    bool is_read_only = false;
    std::int64_t read_only_updated = 0;  ///< In Unix seconds; 0 if never.
    /// The instance's version of each component, by the component's number.
    std::map<std::uint64_t, std::uint64_t> versions = {};

    // Returns the name of `state`, such as "active", or its number if the state is unknown.
    std::string state_name() const;
    // The age of the last heartbeat in seconds; `now` is in Unix seconds. Negative if the
    // instance's clock is ahead.
    std::int64_t heartbeat_age(std::int64_t now) const { return now - std::max<std::int64_t>(heartbeat, 0); }
    std::string heartbeat_age_text(std::int64_t now) const { return age_text(heartbeat, now); }
};

// dskit: ring/partition_ring_desc.proto.
struct RingPartition {
    static constexpr std::uint64_t active = 2;

    std::uint64_t state = 0;
    std::int64_t state_since = 0;  ///< In Unix seconds.
    bool is_locked = false;        ///< Its state cannot change.
    std::vector<std::string> owners = {};
    std::size_t tokens = 0;
    double share = 0;  ///< The part of all keys that this partition owns, from 0 to 1.

    std::string state_name() const;
};

struct Rings {
    /// Maps each ring's key to its instances, by their id. Deleted rings are left out.
    std::map<std::string, std::map<std::string, RingInstance>> rings;
    /// Maps each partition ring's key to its partitions, by their id. Deleted partitions and owners
    /// are left out.
    std::map<std::string, std::map<std::int32_t, RingPartition>> partitions;
    /// Maps each key that holds something other than a ring to the name of its codec.
    std::map<std::string, std::string> other_keys;
};

// Errors: `malformed_message`, `malformed_compression`, and `limit_exceeded` above 64 MiB of rings,
// 4,194,304 tokens in one, or 100,000 keys and instances. Computing the shares takes most of the
// time; `with_shares` can turn that off.
Result<Rings> read_rings(BytesView state, bool with_shares = true);

}  // namespace memberlist::transports
