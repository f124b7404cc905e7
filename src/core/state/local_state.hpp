// LocalState: our full state as a PUSH_PULL message while it is being encoded, a slice at a time
// (PushPull::encode).
#pragma once

#include <optional>
#include <vector>

#include "core/state/member_table.hpp"
#include "memberlist/bytes.hpp"

namespace memberlist::core {

struct LocalState {
    explicit LocalState(bool join_) : join(join_) {}

    bool join;
    /// The message so far; complete once PushPull::encode() has returned true.
    Bytes message;

    // Progress. Members that are removed meanwhile are left out; new ones are not added.
    bool has_begun = false;
    std::vector<MemberId> members;  // at the beginning
    std::size_t next = 0;           // in `members`
    std::size_t encoded = 0;
    std::size_t header_bytes = 0;
    Bytes user_state;
};

}  // namespace memberlist::core
