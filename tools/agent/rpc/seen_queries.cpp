#include "agent/rpc/seen_queries.hpp"

#include <iterator>

namespace memberlist::agent {

std::uint64_t SeenQueries::add(TimePoint now, const serf::Query& query) {
    while (!deadlines_.empty() && deadlines_.begin()->first <= now) forget(deadlines_.begin());
    if (deadlines_.size() >= open_max) forget(std::prev(deadlines_.end()));
    deadlines_.emplace(query.deadline, ++last_number_);
    queries_.emplace(last_number_, Identity{query.time, query.id});
    return last_number_;
}

std::optional<serf::Query> SeenQueries::find(std::uint64_t number) const {
    const auto found = queries_.find(number);
    if (found == queries_.end()) return std::nullopt;
    serf::Query query;
    query.time = found->second.time;
    query.id = found->second.id;
    return query;
}

void SeenQueries::forget(Deadlines::iterator query) {
    queries_.erase(query->second);
    deadlines_.erase(query);
}

}  // namespace memberlist::agent
