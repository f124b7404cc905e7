// RunningTable: runs a tables::Replicator on a node's engine.
//
// The application's threads write and read under a mutex. The engine's thread takes turns, in which
// it sends messages and calls the application without holding that mutex. A turn calls watchers for
// about a millisecond.
#pragma once

#include <atomic>

#include "api/tables/table_watchers.hpp"
#include "api/turn_scheduler.hpp"
#include "base/fork.hpp"
#include "endpoint/actions.hpp"
#include "memberlist/config.hpp"
#include "memberlist/stats.hpp"
#include "tables/replicator.hpp"

namespace memberlist::api {

class RunningNode;

// The topic on which the table of this name is replicated.
std::string topic_of_table(std::string_view name);

class RunningTable : public std::enable_shared_from_this<RunningTable> {
public:
    // `node` must outlive every call of this object. If `status` is an error, the table never
    // starts. `label` is the table's name in Stats::tables.
    RunningTable(RunningNode& node, std::string_view name, std::string_view label, tables::Context context,
                 Result<void> status);
    // Call it once, as soon as a shared_ptr owns the table.
    void schedule_turns();

    // --- for any thread; see Table ---
    RunningNode& node() const { return node_; }
    const std::string& name() const { return name_; }
    const std::string& label() const { return label_; }
    Result<void> status() const;
    Result<void> write(std::string_view key, std::optional<std::string_view> value,
                       std::optional<Duration> ttl = {});
    std::shared_ptr<const tables::View> view();
    static const tables::View& view_of(const TableSnapshot& snapshot) { return snapshot.view(); }
    void add_watcher(std::shared_ptr<TableWatcher> watcher);
    OpId start_sync(Duration timeout, Completion<endpoint::Finish> done, OpId id);
    bool is_caught_up();
    void add_to(TableStats& stats);
    // Called by OpenTables, after it has stopped passing events and messages to this table.
    void close();
    // Makes the engine's thread do this table's pending work as soon as possible.
    void wake() { turns_->wake(); }

    // --- for the engine's thread ---
    void on_event(const Event& event);
    void on_message(const TopicMessage& message);
    void on_request(const TopicRequest& request);
    // Whether this table is testing if `member` ignores all requests (tables/inquiries.hpp). Other
    // tables call this while they work. It takes no lock, because only the engine's thread touches
    // the state of those tests.
    bool is_inquiring(const std::string& member) const { return core_.is_inquiring(member); }
    // Cancels a call of Table::sync(), whose operation the caller must then complete. Returns false
    // if `id` is not such a call on this table.
    bool cancel_sync(OpId id);
    void stop();

private:
    // A call of Table::sync() that has fetched the other members' entries. The call ends when the
    // table's watchers have seen those entries.
    struct Fetched {
        Error result;
        TableWatchers::Round round = 0;
    };
    struct Sync {
        std::optional<TimePoint> deadline;
        // Empty while the Replicator is still fetching entries for this call of Table::sync().
        std::optional<Fetched> fetched{};
    };

    void apply(FunctionRef<void(TimePoint now)> input);
    TimePoint take_turn();
    void send(const tables::Outputs::Send& message);
    void ping(const std::string& member, tables::LogicalTime id);
    // Returns a completion that applies `input` to the result, unless the table has stopped.
    template <class Input>
    Completion<endpoint::Finish> when_over(Input input);
    void report(const tables::Outputs& outputs);
    void call_watchers();
    void on_sync_over(OpId id, const Error& result);
    void end_fetched_syncs();
    void end_sync(OpId id, Error result);

    RunningNode& node_;
    const std::string name_;
    const std::string label_;
    const std::string topic_;
    const Result<void> status_;
    std::atomic<bool> is_closed_{false};
    // Whether the table has ever had a watcher. Only a watcher needs a turn for each write.
    std::atomic<bool> was_watched_{false};
    std::shared_ptr<TurnScheduler> turns_;
    std::atomic<std::uint64_t> failed_pulls_{0};
    // The Replicator's outputs, if memory ran out before all of them were sent. They are kept,
    // because the Replicator awaits a result for each request in them.
    std::optional<tables::Outputs> unsent_;
    std::size_t sent_ = 0;
    Mutex mutex_;  // guards `core_`
    tables::Replicator core_;
    // --- the engine's thread only ---
    bool knows_members_ = false;
    TableWatchers watchers_;
    std::map<OpId, Sync> syncs_;
};

}  // namespace memberlist::api
