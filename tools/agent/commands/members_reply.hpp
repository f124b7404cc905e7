// MembersReply: the body of the answer to `members` in Serf's RPC, written member by member.
//
// The bytes are those of {"Members": rpc::to_value(members)}. A tree of values takes several times
// as long to build, with about 60 allocations for a member of ten tags.
#pragma once

#include <vector>

#include "serf/core/undecoded_members.hpp"
#include "serf/rpc/records.hpp"

namespace memberlist::agent {

class MembersReply {
public:
    explicit MembersReply(serf::rpc::AddressForm addresses) : addresses_(addresses) {}

    void add(const serf::KnownMember& member);
    // Returns the msgpack. Nothing may be added afterwards.
    Bytes finish();

private:
    serf::rpc::AddressForm addresses_;
    // The encoded members. finish() adds the array header, whose size depends on `count_`.
    Bytes members_;
    std::size_t count_ = 0;
    // Scratch space for add(), kept here so that its memory is reused.
    std::vector<serf::TagView> tags_;
};

}  // namespace memberlist::agent
