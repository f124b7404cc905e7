// MemberSharing: makes the lists of Serf::shared_members() (Go: serf.go Members). A member is
// decoded when a list first needs it, and later lists share it until it changes. All of that work
// is done by the calling thread. Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/fork.hpp"
#include "serf/core/member_table.hpp"

namespace memberlist::serf {

class MemberSharing {
public:
    using List = std::vector<std::shared_ptr<const Member>>;

    // `mutex` guards `members`. Both outlive this object.
    MemberSharing(Mutex& mutex, const MemberTable& members) : mutex_(mutex), members_(members) {}

    // Call it without the lock.
    std::shared_ptr<const List> list();

private:
    bool append_piece(List& list) const;

    Mutex& mutex_;  // also guards the members below
    const MemberTable& members_;
    std::shared_ptr<const List> last_list_;
    std::uint64_t changes_before_last_list_ = 0;  // MemberTable::changes() when that list was begun
};

}  // namespace memberlist::serf
