#include "agent/node/agent_tables.hpp"

namespace memberlist::agent {

Result<AgentTables::Lease> AgentTables::open(Memberlist& node, const std::string& name) {
    const std::lock_guard lock(mutex_);
    auto found = tables_.find(name);
    if (found == tables_.end()) {
        if (tables_.size() == tables_max && !close_one_unused())
            return Error{Errc::limit_exceeded,
                         "an agent opens at most " + std::to_string(tables_max) + " tables"};
        const auto table = std::make_shared<Table>(node.table(name, limits_));
        if (const auto status = table->status(); !status) return status.error();
        found = tables_.emplace(name, Open{table}).first;
    }
    found->second.last_use = ++uses_;
    return found->second.table;
}

// Closes the least recently used table that is empty and not leased, which loses no data. Such
// tables accumulate because reading opens a table, even under a mistyped name.
bool AgentTables::close_one_unused() {
    auto oldest = tables_.end();
    for (auto entry = tables_.begin(); entry != tables_.end(); ++entry) {
        const auto& [table, last_use] = entry->second;
        if (table.use_count() > 1 || table->snapshot().size() > 0) continue;
        if (oldest == tables_.end() || last_use < oldest->second.last_use) oldest = entry;
    }
    if (oldest == tables_.end()) return false;
    oldest->second.table->close();
    tables_.erase(oldest);
    return true;
}

AgentTables::Tables AgentTables::all() {
    const std::lock_guard lock(mutex_);
    Tables all;
    for (const auto& [name, open] : tables_) all.emplace(name, *open.table);
    return all;
}

Result<void> AgentTables::await_catch_up(Table& table, Duration timeout) {
    if (table.is_caught_up()) return {};
    const bool is_full = waiting_readers_.fetch_add(1) >= waiting_readers_max;
    const std::shared_ptr<void> place(nullptr, [this](void*) { --waiting_readers_; });
    if (is_full)
        return Error{Errc::limit_exceeded, std::to_string(waiting_readers_max) +
                                               " clients already wait for tables; try again later"};
    // sync() fails if some members' entries exceed the table's limits and are omitted. The table
    // has then still caught up as far as it can.
    const Result<void> synced = table.sync(timeout);
    return table.is_caught_up() ? Result<void>() : synced;
}

Result<AgentTables::Permit> AgentTables::admit_search() {
    const bool is_full = searches_.fetch_add(1) >= searches_max;
    Permit permit(nullptr, [this](void*) { --searches_; });
    if (is_full)
        return Error{Errc::limit_exceeded,
                     std::to_string(searches_max) + " clients already search the tables; try again later"};
    return permit;
}

bool AgentTables::can_ever_hold(std::string_view key, std::string_view value) const {
    return value.size() <= limits_.value_bytes &&
           key.size() + value.size() + TableLimits::entry_overhead_bytes <=
               std::min(limits_.own_bytes, limits_.total_bytes);
}

}  // namespace memberlist::agent
