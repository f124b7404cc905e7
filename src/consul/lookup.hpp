// Lookup: follows the healthy instances of one service, without I/O or a clock. judge() decides
// what each answer is worth. The rules for the index and the rate are those of Consul's page
// "Blocking Queries".
//
// The state is what the published list is worth (Knowledge), and the kind of the next query.
//
// What always holds:
// - Knowledge never goes down, and the query has an index exactly if a list has been published.
// - A stale query is made only without a list, and a plain one only until is_known(), so a server's
//   copy never replaces a better list.
// - The status is a success only with a confirmed list, and a query blocks only after a success.
//
// If on_answer() throws, the object may be half updated, so call it on a copy.
#pragma once

#include <set>

#include "consul/http_text.hpp"
#include "consul/lookup_rule.hpp"
#include "serf/consul_watch.hpp"

namespace memberlist::consul {

struct InstanceList;

class Lookup {
public:
    struct Outcome {
        Judgment judgment = Judgment::fail_over;
        bool is_news = false;  ///< The list differs, or is confirmed for the first time.
        /// The instances that this answer adds to InstanceList::skipped, for their invalid port.
        std::vector<std::string> newly_skipped = {};
        /// The list may be empty only for lack of a token. At most one outcome says so.
        bool may_lack_token = false;
    };

    // `tags` are those of our node.
    Lookup(const serf::ConsulQuery& query, const serf::Tags& tags);

    // The next request, and the earliest time for it.
    HttpRequest request() const;
    TimePoint due() const { return due_; }
    Outcome on_answer(TimePoint now, const Result<HttpAnswer>& answer);

    // Returns the published list, or an error until the first list has come.
    Result<serf::ConsulInstances> instances(TimePoint now) const;
    const Result<void>& status() const { return status_; }
    // What a token needs for this lookup.
    const std::string& permission() const { return permission_; }
    // Whether a program may rely on the list, so that ConsulWatch::wait_until_known() returns.
    bool is_known() const { return knowledge_ >= Knowledge::allowed; }

private:
    // What the published list is worth, from least to most.
    enum class Knowledge : std::uint8_t {
        none,
        // From a server's own copy of the catalog, which we asked for with a stale query.
        unconfirmed,
        allowed,    // a server's copy within the operator's `discovery_max_stale`
        confirmed,  // a list that a leader has vouched for
    };

    void assert_invariants() const;
    Result<InstanceList> read(const Result<HttpAnswer>& answer) const;
    bool suspects_missing_token(const HttpAnswer& answer);
    void publish(InstanceList list, std::uint64_t index, Knowledge knowledge, Outcome& outcome);
    void ask_soon(TimePoint now, Query::Kind kind);
    void on_failure(TimePoint now, const Error& error);
    void retry_leader(TimePoint now);

    std::string target_;
    std::string permission_;
    serf::ConsulHealth worst_offered_;
    Knowledge knowledge_ = Knowledge::none;
    serf::ConsulInstances published_;
    std::set<std::string> skipped_;
    bool has_seen_instance_ = false;
    bool may_suspect_token_ = true;  // until an answer lists an instance, or we have said so once
    TimePoint confirmed_{};
    Result<void> status_ = Error{Errc::no_response, "Consul has not answered yet"};
    Query query_;
    std::size_t failures_ = 0;
    TimePoint due_{};
    TimePoint bucket_full_{};  // when the rate limit allows a whole burst again
};

}  // namespace memberlist::consul
