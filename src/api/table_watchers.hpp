// TableWatchers: tells the watchers of a table what changes, in steps of at most one call.
//
// It works in rounds. A round takes the table's latest view, and walks once through its difference
// to the view of the round before, for all watchers together. Then it tells each new watcher the
// entries of that view. What changes meanwhile is left to the next round. So each round ends, and
// however slow a handler is, only two views are held. Go has no counterpart. Not thread-safe.
#pragma once

#include <list>
#include <map>
#include <set>

#include "api/table_watcher.hpp"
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

    // Does a little work. Returns false if there is none, because all watchers have seen `latest`.
    // After std::bad_alloc, the next step tries the same again.
    bool step(const SharedView& latest);
    // The round after which the present watchers have seen `latest`, or a later view.
    Round round_for(const SharedView& latest) const { return round_ + (needs_round(latest) ? 1 : 0); }
    bool has_finished(Round round) const { return round < round_ || (round == round_ && !walk_); }

private:
    // A walk through the difference between `before` and `view_`, by writer and then by key.
    struct Walk {
        SharedView before;
        // The only one to be told; null: those in `by_key_`.
        SharedWatcher newcomer;
        std::vector<std::string_view> writers{};  // that are left; the current one is the last
        std::string_view next_key{};
    };
    // Points into the views of the walk.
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

    std::list<SharedWatcher> waiting_;    // for their first round
    std::list<SharedWatcher> newcomers_;  // for their walk in this round
    std::multimap<std::string_view, SharedWatcher> by_key_;
    std::set<std::size_t> prefix_lengths_;  // includes those of all prefixes in `by_key_`
    std::size_t size_after_sweep_ = 0;      // of `by_key_`
    Round round_ = 0;
    SharedView view_;           // of that round; null if nobody watches
    std::optional<Walk> walk_;  // empty between rounds
    std::vector<Call> calls_;   // the next one is the last
};

}  // namespace memberlist::api
