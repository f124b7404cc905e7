// AgentTables: the tables that --table and the commands have opened. Thread-safe.
#pragma once

#include <map>
#include <mutex>

#include "memberlist/memberlist.hpp"

namespace memberlist::agent {

class AgentTables {
public:
    using Tables = std::map<std::string, Table>;
    // Each costs a request per probe interval, and none is ever closed.
    static constexpr std::size_t tables_max = 256;

    explicit AgentTables(const TableLimits& limits) : limits_(limits) {}

    // Errors: those of Table::status(), and `limit_exceeded`.
    Result<Table> open(Memberlist& node, const std::string& name) {
        const std::lock_guard lock(mutex_);
        if (tables_.size() == tables_max && !tables_.contains(name))
            return Error{Errc::limit_exceeded,
                         "an agent opens at most " + std::to_string(tables_max) + " tables"};
        const Table table = node.table(name, limits_);
        if (const auto status = table.status(); !status) return status.error();
        return tables_.try_emplace(name, table).first->second;
    }
    Tables all() {
        const std::lock_guard lock(mutex_);
        return tables_;
    }

private:
    const TableLimits limits_;
    std::mutex mutex_;
    Tables tables_;
};

}  // namespace memberlist::agent
