#include "core/state/send_order.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/reserve_room.hpp"

namespace memberlist::core {

namespace {

auto offset(std::size_t index) { return static_cast<std::ptrdiff_t>(index); }

// The first entry of `list` that is sent before `place`. The list is reversed, so the entries in
// front of the result are `place` itself and those sent after it.
template <class List>
auto behind(List& list, const Place& place) {
    if (list.empty() || !list.back().is_before(place)) return list.end();  // the usual case
    return std::partition_point(list.begin(), list.end(),
                                [&](const Place& other) { return !other.is_before(place); });
}

}  // namespace

// The list that `place` is in or belongs to.
std::size_t SendOrder::list_for(const Place& place) const {
    if (!lists_.back().empty() && !lists_.back().front().is_before(place)) return lists_.size() - 1;
    const auto next = std::partition_point(lists_.begin() + 1, lists_.end(),
                                           [&](const List& list) { return !list.front().is_before(place); });
    return static_cast<std::size_t>(next - lists_.begin()) - 1;
}

SendOrder::Position SendOrder::seek(const Place& wanted) const {
    if (size_ == 0) return {};
    const std::size_t list = list_for(wanted);
    return {list, static_cast<std::size_t>(behind(lists_[list], wanted) - lists_[list].begin())};
}

std::size_t SendOrder::insert(std::span<const Place> places) {
    if (lists_.empty()) lists_.emplace_back();
    const Place& first = places.front();
    std::size_t number = list_for(first);
    if (lists_[number].size() == places_per_list) number = make_room(number, first);
    List& list = lists_[number];
    const auto index = behind(list, first) - list.begin();

    // The place that follows `first` in the order.
    const Place* next = nullptr;
    if (index > 0) {
        next = &list[static_cast<std::size_t>(index) - 1];
    } else if (number > 0) {
        next = &lists_[number - 1].back();
    }
    const std::size_t most = std::min(places.size(), places_per_list - list.size());
    std::size_t count = 1;
    while (count < most && places[count - 1].is_before(places[count]) &&
           (next == nullptr || places[count].is_before(*next)))
        ++count;
    reserve_room(list, count);
    const auto inserted = places.first(count);
    list.insert(list.begin() + index, inserted.rbegin(), inserted.rend());
    size_ += count;
    return count;
}

// Makes room for `place`, and returns the list that it now belongs to.
std::size_t SendOrder::make_room(std::size_t full, const Place& place) {
    const std::size_t next = full + 1;
    const auto gap = behind(lists_[full], place);
    const bool is_at_end = gap == lists_[full].end();
    if (is_at_end && next < lists_.size() && lists_[next].size() < places_per_list) return next;

    // If `place` goes at either end, the list is not split. Lists that are filled in order thus
    // stay full.
    std::size_t kept = places_per_list / 2;
    if (is_at_end) kept = places_per_list;
    if (gap == lists_[full].begin()) kept = 0;
    List rest;
    rest.reserve(places_per_list);
    reserve_room(lists_);
    rest.assign(lists_[full].begin() + offset(kept), lists_[full].end());
    lists_[full].erase(lists_[full].begin() + offset(kept), lists_[full].end());
    lists_.insert(lists_.begin() + offset(next), std::move(rest));
    return is_at_end || !lists_[next].front().is_before(place) ? next : full;
}

void SendOrder::erase(const Place& place) noexcept {
    Position position = seek(place);
    MEMBERLIST_ASSERT(at(position) != nullptr && at(position)->id == place.id);
    erase(position);
}

void SendOrder::erase(Position& position) noexcept {
    MEMBERLIST_ASSERT(position.list < lists_.size() && position.end > 0);
    const std::size_t number = position.list;
    List& list = lists_[number];
    list.erase(list.begin() + offset(--position.end));
    --size_;
    // Look for lists to merge only now and then, because that takes longer than the erasure itself.
    if (list.size() > places_per_list / 2 || list.size() % 8 != 0) return;
    if (remove_if_empty(number) || merge_with_next(number) || (number > 0 && merge_with_next(number - 1)))
        position = {};
}

bool SendOrder::remove_if_empty(std::size_t list) noexcept {
    if (!lists_[list].empty() || lists_.size() == 1) return false;
    lists_.erase(lists_.begin() + offset(list));
    return true;
}

bool SendOrder::merge_with_next(std::size_t list) noexcept {
    if (list + 1 == lists_.size()) return false;
    List& first = lists_[list];
    const List& next = lists_[list + 1];
    const std::size_t together = first.size() + next.size();
    if (together > places_per_list / 2 || together > first.capacity()) return false;
    first.insert(first.end(), next.begin(), next.end());
    lists_.erase(lists_.begin() + offset(list) + 1);
    return true;
}

}  // namespace memberlist::core
