// AgentTables: the tables that --table and the commands have opened. Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>

#include "memberlist/memberlist.hpp"

namespace memberlist::agent {

class AgentTables {
public:
    using Tables = std::map<std::string, Table>;
    // Keeps a table from being closed to make room for another.
    using Lease = std::shared_ptr<Table>;
    // While a Permit is held, it counts toward the limit on concurrent table searches,
    // `searches_max`.
    using Permit = std::shared_ptr<void>;
    // The limit on open tables. Each open table costs a request per probe interval.
    static constexpr std::size_t tables_max = 256;
    // The limit on clients that wait for a table to catch up. More would use up the HTTP slots that
    // /healthz and /readyz need.
    static constexpr int waiting_readers_max = 32;
    // The limit on concurrent searches, each of which holds a copy of one table's entries.
    static constexpr int searches_max = 2;

    explicit AgentTables(const TableLimits& limits) : limits_(limits) {}

    // Returns the table `name`, and opens it if necessary. Errors: those of Table::status(), and
    // `limit_exceeded` if too many tables are open.
    Result<Lease> open(Memberlist& node, const std::string& name);
    Tables all();
    // Waits until the table has caught up with the other members. Errors: `timed_out`,
    // `shutting_down`, and `limit_exceeded` if too many clients are waiting.
    Result<void> await_catch_up(Table& table, Duration timeout);
    // Error: `limit_exceeded`, if too many searches are running.
    Result<Permit> admit_search();
    // Whether the entry would fit if the table were empty.
    bool can_ever_hold(std::string_view key, std::string_view value) const;

private:
    struct Open {
        Lease table;
        std::uint64_t last_use = 0;
    };

    bool close_one_unused();

    const TableLimits limits_;
    std::atomic<int> waiting_readers_ = 0;
    std::atomic<int> searches_ = 0;
    std::mutex mutex_;  // guards the members below
    std::map<std::string, Open> tables_;
    std::uint64_t uses_ = 0;
};

}  // namespace memberlist::agent
