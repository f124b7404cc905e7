// ReceivedQueries: handles the queries of other members, and sends our answers (Go: serf.go
// handleQuery, query.go respondWithMessageAndResponse). Not thread-safe.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "memberlist/result.hpp"
#include "serf/core/filters.hpp"
#include "serf/core/history.hpp"
#include "serf/core/internal_queries.hpp"
#include "serf/core/matcher.hpp"

namespace memberlist::serf {

class ReceivedQueries {
public:
    // All arguments outlive this object.
    ReceivedQueries(Context& context, Matcher& matcher, InternalQueries& internal)
        : context_(context), matcher_(matcher), internal_(internal) {}

    // Returns whether to gossip the message on to other members.
    bool on_query(TimePoint now, const QueryMessage& message);
    // Sends the application's answer to a query. Errors: `timed_out`, if the query is over or was
    // answered; `message_too_large`, which leaves the query open.
    Result<void> respond(TimePoint now, LamportTime time, std::uint32_t id, BytesView payload);
    // A query that changes our encryption keys is answered only after the keys have been saved.
    // Call this function when the saving has ended; it sends `saved` as the answer to such queries.
    void on_keys_saved(TimePoint now, const SaveKeys& change, const Result<void>& saved);
    // Requests that the keyring be saved (the output SaveKeys), if queries have changed it since
    // the last request. Also call this function when the task SaveCollectedKeys is due.
    void save_keys();

    // Ignores the queries before `time`, because they date from before our restart.
    void ignore_before(LamportTime time) { first_time_ = std::max(first_time_, time); }
    // The latest Lamport time among the queries that were received or that ignore_before() covers.
    LamportTime last_time() const { return first_time_ > last_time_ ? first_time_ - 1 : last_time_; }

private:
    // A query that waits for our answer: where to send the answer, and until when.
    struct Open {
        std::string source;
        SocketAddress address;
        std::uint8_t relay_factor = 0;
        TimePoint deadline{};
    };

    using Key = std::pair<LamportTime, std::uint32_t>;

    // Queries that have changed our keys, and are answered once the keys are saved.
    using KeyChanges = std::vector<std::pair<Key, Open>>;

    bool is_for_us(TimePoint now, const QueryMessage& message);
    bool has_wanted_tags(TimePoint now, const QueryMessage& message);
    void answer(TimePoint now, const QueryMessage& message);
    void answer_internally(TimePoint now, const QueryMessage& message, Open query);
    bool may_answer(TimePoint now, std::string_view query);
    std::size_t room_for_answer(const QueryMessage& message, const Open& query) const;
    void keep(TimePoint now, const QueryMessage& message, Open query);
    void close(Key key);
    void send(TimePoint now, const Open& query, Bytes response);
    Bytes encode_response(LamportTime time, std::uint32_t id, std::uint32_t flags, BytesView payload) const;
    void relay(TimePoint now, const Open& query, const Bytes& response);

    Context& context_;
    Matcher& matcher_;
    InternalQueries& internal_;
    History<std::uint32_t> history_;
    std::map<Key, Open> open_;
    std::set<std::pair<TimePoint, Key>> deadlines_;  // the deadlines of the queries in `open_`
    KeyChanges collected_changes_;                   // key changes that wait for the next SaveKeys
    // The key changes that are being saved, indexed by the last query of each SaveKeys request.
    std::map<Key, KeyChanges> unsaved_changes_;
    // A cache of whether our tags matched the filters of recent queries. tag_question() makes its
    // keys.
    std::map<std::string, bool> verdicts_;
    RateLimit answers_{CoreLimits::answers_per_second};
    RateLimit key_saves_{CoreLimits::key_saves_per_second};
    MatchingBudget matching_;
    LamportTime first_time_ = 0;
    LamportTime last_time_ = 0;
};

}  // namespace memberlist::serf
