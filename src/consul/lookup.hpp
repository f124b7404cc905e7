// Lookup: follows the healthy instances of one service with blocking queries, without I/O or a
// clock. The rules for the index and the rate are those of Consul's page "Blocking Queries".
//
// Queries go to the leader, which is Consul's default: a stale answer of a server that is catching
// up could say "none".
#pragma once

#include "consul/http_text.hpp"
#include "serf/consul_watch.hpp"

namespace memberlist::consul {

class Lookup {
public:
    // `tags` are those of our node.
    Lookup(const serf::ConsulQuery& query, const serf::Tags& tags);

    // The next request, and the earliest time for it.
    HttpRequest request() const;
    TimePoint due() const { return due_; }
    // Returns whether the list is new or differs. An answer that is not wholly valid changes only
    // the status.
    bool on_answer(TimePoint now, const Result<HttpAnswer>& answer);

    // An error until the first list has come.
    Result<serf::ConsulInstances> instances(TimePoint now) const;
    const Result<void>& status() const { return status_; }

private:
    using List = std::vector<serf::ConsulInstance>;

    Result<List> read(const Result<HttpAnswer>& answer) const;

    std::string target_;
    std::string permission_;
    serf::ConsulHealth worst_offered_;
    std::shared_ptr<const List> list_;  // null: not known yet
    bool has_seen_instance_ = false;
    TimePoint confirmed_{};
    Result<void> status_ = Error{Errc::no_response, "Consul has not answered yet"};
    std::optional<std::uint64_t> index_;  // without one, the next query does not block
    std::size_t failures_ = 0;
    TimePoint due_{};
    TimePoint bucket_full_{};  // when the rate limit allows a whole burst again
};

}  // namespace memberlist::consul
