#include "serf/member_sharing.hpp"

#include <mutex>
#include <utility>

namespace memberlist::serf {

std::shared_ptr<const MemberSharing::List> MemberSharing::list() {
    std::unique_lock lock(mutex_);
    const std::uint64_t changes = members_.changes();
    if (last_list_ != nullptr && changes_before_last_list_ == changes) return last_list_;
    const std::size_t size = members_.size();
    lock.unlock();
    auto list = std::make_shared<List>();
    list->reserve(size);
    for (bool has_more = true; has_more;) has_more = append_piece(*list);
    lock.lock();
    const auto outdated = std::exchange(last_list_, list);
    changes_before_last_list_ = changes;
    lock.unlock();  // before the outdated list is freed
    return list;
}

// Appends the members that follow the last one in `list`, and returns whether there are more. The
// node needs the lock to answer pings, so we take few members at a time, and decode them without
// the lock.
bool MemberSharing::append_piece(List& list) const {
    constexpr std::size_t at_a_time = 64;
    struct Undecoded {
        std::size_t position;  // in `list`
        const MemberRecord* record;
        KnownMember member;
    };
    std::vector<Undecoded> undecoded;
    std::unique_lock lock(mutex_);
    const MemberTable::Records& records = members_.records();
    auto next = list.empty() ? records.begin() : records.upper_bound(list.back()->name);
    for (std::size_t taken = 0; taken < at_a_time && next != records.end(); ++taken, ++next) {
        const MemberRecord& record = next->second;
        if (record.decoded == nullptr) undecoded.push_back({list.size(), &record, record.member});
        list.push_back(record.decoded);
    }
    const bool has_more = next != records.end();
    if (undecoded.empty()) return has_more;

    const std::uint64_t changes = members_.changes();
    lock.unlock();
    for (const Undecoded& each : undecoded)
        list[each.position] = std::make_shared<const Member>(each.member.with_tags());
    lock.lock();
    // After a change, a record may be newer than our copy, or gone. The next list decodes it again.
    if (members_.changes() != changes) return has_more;
    for (const Undecoded& each : undecoded) each.record->decoded = list[each.position];
    return has_more;
}

}  // namespace memberlist::serf
