// TableFollower produces the stream of changes that one client of the command `table watch`
// receives.
//
// Whenever the client is ready for more, it compares a new snapshot of the table with the previous
// one. So a slow client loses nothing, and only the changes between two snapshots are ever queued.
// One thread at a time may call it.
#pragma once

#include <atomic>
#include <deque>
#include <string>

#include "agent/commands/commands.hpp"
#include "agent/node/agent_tables.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

// Writes an entry as streams and answers show it. A removed entry has no value.
void write_entry(std::string_view member, std::string_view key, std::optional<std::string_view> value,
                 tools::JsonWriter& out);

class TableFollower {
public:
    struct Options {
        std::string key;  ///< The only key to follow; empty means all keys.
        /// Whether to send the event `caught_up` once the client has all existing entries.
        bool wants_mark = false;
    };

    // When the table changes, `feed` is used to wake the HTTP server. It must outlive this object.
    TableFollower(AgentTables::Lease table, Options options, EventFeed& feed);

    // Returns the next server-sent events, or an empty text if there are none yet.
    std::string next();

private:
    enum class Mark {
        /// The client has not asked for the `caught_up` mark, or has already received it.
        not_owed,
        awaits_catch_up,  ///< The table may still lack entries.
        follows_unsent,   ///< The client has all existing entries once `unsent_` is empty.
    };

    void collect_changes();

    const AgentTables::Lease table_;
    const std::string key_;
    Mark mark_;
    TableSnapshot seen_;
    std::deque<TableChange> unsent_;
    std::atomic<bool> has_news_{true};
    // Declared last, so that it is destroyed first: its handler uses the other members.
    TableWatch watch_;
};

}  // namespace memberlist::agent
