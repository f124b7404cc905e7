// OpenTables: holds the open replicated tables of a node, by name. It also tells the tables which
// members are known to answer requests, which plain Go members do not.
#pragma once

#include <map>

#include "api/tables/running_table.hpp"
#include "base/fork.hpp"
#include "messaging/capabilities.hpp"

namespace memberlist::api {

class OpenTables final : public tables::MemberKnowledge {
public:
    // `node` owns this object.
    OpenTables(RunningNode& node, const Config& config);

    // --- for any thread ---
    // See Memberlist::table(). The result keeps the RunningNode in memory.
    std::shared_ptr<RunningTable> open(std::string_view name, const TableLimits& limits);
    // Implements Table::close(). Ignores a table that is not open.
    void close(RunningTable& table);
    // Returns the statistics of the open tables, for Stats::tables.
    std::vector<TableStats> stats() const;
    void wake_all() const;

    // --- for the engine's thread ---
    void on_event(const Event& event) const;
    void set_disputed_members(const DisputedMembers& members);
    const DisputedMembers& disputed_members() const { return disputed_members_; }
    // Cancels a Table::sync() of any open table. Returns false if `id` is no such operation.
    bool cancel_sync(OpId id) const;
    void stop() const;

    // These functions read and update whether a member is known to understand requests, or to
    // ignore them as a plain Go member does (messaging::Capabilities).
    bool reads_requests(const std::string& member) const;
    void note_request_or_answer(const std::string& member);
    bool ignores_requests(const std::string& member) const override;
    void note_requests_ignored(const std::string& member) override;
    bool is_under_inquiry(const std::string& member) const override;

private:
    std::shared_ptr<RunningTable> make(std::string_view name, const TableLimits& limits, Result<void> status);
    std::shared_ptr<RunningTable> handle_to(const std::shared_ptr<RunningTable>& table) const;
    std::vector<std::shared_ptr<RunningTable>> all() const;
    messaging::Capabilities* capabilities_of(const std::string& member) const;

    RunningNode& node_;
    const tables::Timing timing_;
    DisputedMembers disputed_members_;
    mutable Mutex mutex_;  // guards the members below
    std::map<std::string, std::shared_ptr<RunningTable>, std::less<>> tables_;
    std::uint64_t closed_ = 0;
};

}  // namespace memberlist::api
