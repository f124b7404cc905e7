// SeenQueries: the queries that one client of the RPC has been told of and may still answer. Go:
// ipc.go RegisterQuery.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "serf/query.hpp"

namespace memberlist::agent {

class SeenQueries {
public:
    // The limit on remembered queries. It is higher than the number that a node keeps open.
    static constexpr std::size_t open_max = 16'384;

    // Returns the number by which the client can answer; the first is 1. Forgets expired queries.
    // If too many are open, also forgets the one with the latest deadline, as the node does.
    std::uint64_t add(TimePoint now, const serf::Query& query);
    // Returns as much of the query as Serf::respond() needs.
    std::optional<serf::Query> find(std::uint64_t number) const;

private:
    struct Identity {
        serf::LamportTime time;
        std::uint32_t id;
    };
    using Deadlines = std::multimap<TimePoint, std::uint64_t>;

    void forget(Deadlines::iterator query);

    std::map<std::uint64_t, Identity> queries_;  // Indexed by the number that add() has returned.
    Deadlines deadlines_;
    std::uint64_t last_number_ = 0;
};

}  // namespace memberlist::agent
