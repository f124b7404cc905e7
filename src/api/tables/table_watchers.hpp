// TableWatchers: tells the watchers of a table what changes. Each step() calls at most one watcher.
//
// The work proceeds in rounds. A round takes the table's latest view, and walks once through its
// difference to the previous round's view, for all watchers together. Then the round tells each new
// watcher the entries of that view. What changes meanwhile is left to the next round. So each round
// ends, and however slow a handler is, only two views are held. Go has no counterpart. Not
// thread-safe.
#pragma once

#include <list>
#include <map>
#include <set>

#include "api/tables/table_watcher.hpp"
#include "tables/writer_map.hpp"

namespace memberlist::api {

class TableWatchers {
public:
    using SharedView = std::shared_ptr<const tables::View>;
    using SharedWatcher = std::shared_ptr<TableWatcher>;
    using Round = std::uint64_t;

    void add(SharedWatcher watcher) { waiting_.push_back(std::move(watcher)); }
    bool is_empty() const { return !walk_ && waiting_.empty() && by_key_.empty(); }
    // Ends all watches.
    void release_all() const;

    // Does a little work. Returns false if there is no work, because all watchers have seen
    // `latest`. After std::bad_alloc, the next step tries the same work again.
    bool step(const SharedView& latest);
    // Returns the number of the round (one pass over the table's changes) after which the present
    // watchers have seen `latest`, or a later view.
    Round round_for(const SharedView& latest) const { return round_ + (needs_round(latest) ? 1 : 0); }
    bool has_finished(Round round) const { return round < round_ || (round == round_ && !walk_); }

private:
    // A walk through the difference between `before` and `view_`, by writer and then by key.
    struct Walk {
        SharedView before;
        // A new watcher, which is the only one that this walk tells. If null, the walk tells the
        // watchers in `by_key_`.
        SharedWatcher newcomer;
        // The members whose written entries are still to be compared between the two views. The
        // member being compared now is the last in the list.
        std::vector<std::string_view> writers{};
        std::string_view next_key{};
    };
    // One pending call of a watcher. The strings point into the two table views that `walk_`
    // compares.
    struct Call {
        TableWatcher* watcher = nullptr;
        std::string_view writer;
        std::string_view key;
        std::optional<std::string_view> value;
    };

    static Walk walk_between(SharedView before, const tables::View& after, SharedWatcher newcomer);
    bool needs_round(const SharedView& latest) const;
    void begin_round(const SharedView& latest);
    void find_calls(Walk& walk);
    void add_calls(Call call, std::vector<Call>& calls) const;
    void end_walk();
    void forget_ended();

    // New watchers, which wait until the next pass over the table's changes begins.
    std::list<SharedWatcher> waiting_;
    // New watchers that are still to be told all existing entries of `view_`.
    std::list<SharedWatcher> newcomers_;
    std::multimap<std::string_view, SharedWatcher> by_key_;
    // The lengths of all prefixes in `by_key_`, and perhaps of prefixes that are no longer watched.
    std::set<std::size_t> prefix_lengths_;
    std::size_t size_after_sweep_ = 0;  // the size of `by_key_` after forget_ended() last swept it
    Round round_ = 0;
    // The state of the table that round number `round_` reports. Null if nobody watches.
    SharedView view_;
    // The comparison of two views that is in progress, if any.
    std::optional<Walk> walk_;
    std::vector<Call> calls_;  // the pending calls, made from last to first
};

}  // namespace memberlist::api
