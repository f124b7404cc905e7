// TableFollower: the stream of `table watch` for one client.
//
// It compares snapshots when its client is ready for more, so a slow client loses nothing, and at
// most one difference waits for it. One thread at a time may call it.
#pragma once

#include <atomic>
#include <deque>
#include <string>

#include "agent/commands/commands.hpp"
#include "agent/node/agent_tables.hpp"

namespace memberlist::agent {

// An entry, or its end, as streams and answers have it.
Json entry_json(const TableChange& change);

class TableFollower {
public:
    struct Options {
        std::string key;          ///< Empty: all keys.
        bool wants_mark = false;  ///< Whether to mark the end of the existing entries.
    };

    // `feed` wakes the server, and must outlive this object.
    TableFollower(AgentTables::Lease table, Options options, EventFeed& feed);

    // Returns the next server-sent events, or an empty text if there are none yet.
    std::string next();

private:
    enum class Mark {
        not_owed,         ///< The client has not asked for it, or has it.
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
    TableWatch watch_;  // last, because its handler uses the others
};

}  // namespace memberlist::agent
