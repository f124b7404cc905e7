// RunningTable: runs a tables::Replicator on a node's engine. OpenTables: all of them, by topic.
//
// The application's threads write and read under a mutex. The engine's thread sends, and calls the
// application, in turns and without that mutex.
#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include "api/table_watcher.hpp"
#include "memberlist/config.hpp"
#include "tables/replicator.hpp"

namespace memberlist::api {

class RunningNode;

class RunningTable {
public:
    // `node` outlives this object. With an error as `status`, the table never starts.
    RunningTable(RunningNode& node, std::string_view name, tables::Context context, Result<void> status);

    // --- for any thread; see Table ---
    RunningNode& node() const { return node_; }
    Result<void> status() const;
    Result<void> write(std::string_view key, std::optional<std::string_view> value);
    std::shared_ptr<const tables::View> view();
    void add_watcher(std::shared_ptr<TableWatcher> watcher);
    OpId start_sync(Duration timeout, Completion<> done, OpId id);
    // Has a turn taken soon.
    void wake();

    // --- for the engine's thread ---
    void on_event(const Event& event);
    void on_message(const TopicMessage& message);
    void on_request(const TopicRequest& request);
    void stop();

private:
    void apply(FunctionRef<void(TimePoint now)> input);
    void take_turn();
    void send(const tables::Outputs::Send& message);
    void report(const tables::Outputs& outputs);
    void call_watchers();
    void wake_at(TimePoint due);

    RunningNode& node_;
    const std::string name_;
    const std::string topic_;
    const std::size_t packet_bytes_;
    const Result<void> status_;
    std::atomic<bool> has_turn_{false};
    // Of a turn that has run out of memory. The core awaits a result for each request in them.
    std::optional<tables::Outputs> unsent_;
    std::size_t sent_ = 0;
    std::mutex mutex_;  // guards `core_`
    tables::Replicator core_;
    // --- the engine's thread only ---
    bool knows_members_ = false;
    std::vector<std::shared_ptr<TableWatcher>> watchers_;
    std::map<OpId, Errc> sync_results_;  // until their timers have been canceled
    std::set<TimePoint> timers_;
};

class OpenTables {
public:
    // `node` owns this object.
    OpenTables(RunningNode& node, const Config& config);

    // See Memberlist::table(). The result keeps the RunningNode in memory. For any thread.
    std::shared_ptr<RunningTable> open(std::string_view name, const TableLimits& limits);
    void on_event(const Event& event);
    void stop();

private:
    tables::Context context_for(std::string_view topic, const TableLimits& limits) const;
    std::vector<RunningTable*> all();

    RunningNode& node_;
    const tables::Timing timing_;
    std::mutex mutex_;  // guards the map, from which nothing is removed
    std::map<std::string, RunningTable, std::less<>> tables_;
};

}  // namespace memberlist::api
