// OwnQueries: opens the queries that this node asks, and accepts their replies (Go: serf.go Query,
// query.go). Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "memberlist/result.hpp"
#include "serf/core/context.hpp"
#include "serf/core/messages.hpp"
#include "serf/query.hpp"

namespace memberlist::serf {

class OwnQueries {
public:
    // A query to send.
    struct Asked {
        StartedQuery query;
        Bytes message;
    };

    // `context` outlives this object.
    explicit OwnQueries(Context& context) : context_(context) {}

    // Opens a query and returns its message. The caller sends the message, and also handles it like
    // a received query if this node may be among those asked. After the errors `message_too_large`
    // and `limit_exceeded`, nothing was started.
    Result<Asked> ask(TimePoint now, std::string_view name, BytesView payload, const QueryOptions& options);
    // Call it when another node has our name. Asks all members which node they see under that name;
    // AskClaimant follows if most see the other node. Returns nothing if such a vote is under way.
    std::optional<Asked> ask_for_our_name(TimePoint now, const Member& claimant);
    // `from`: the source of the packet; if the answer was relayed, the member that relayed it.
    void on_response(TimePoint now, const QueryResponse& response, const SocketAddress& from);
    void cancel(QueryId id);
    // Ends the query with the Lamport time `time`, if it is still open.
    void end(LamportTime time);
    // How long answers are accepted.
    Duration timeout_of(const QueryOptions& options) const;

private:
    struct Vote {
        Member claimant;
        // For each voter, whether it lists our name at our address.
        std::map<std::string, bool, std::less<>> answers;
    };
    struct Open {
        QueryId id{};
        std::uint32_t wire_id = 0;
        TimePoint deadline{};
        std::size_t enough = 0;  // QueryOptions::enough
        std::size_t reply_bytes = 0;
        std::set<std::string, std::less<>> acks;
        std::set<std::string, std::less<>> answers;
        std::optional<Vote> vote;
    };

    // Encodes a query with the current time of the query clock.
    Bytes encode(std::uint32_t wire_id, Duration timeout, std::string_view name, BytesView payload,
                 const QueryOptions& options) const;
    // Starts to accept replies to the query that was just encoded.
    StartedQuery open(std::uint32_t wire_id, TimePoint deadline, std::size_t enough);
    void count(const QueryResponse& response, Vote& vote) const;
    bool is_lost(const Vote& vote) const;

    Context& context_;
    std::map<LamportTime, Open> open_;
    std::size_t reply_bytes_ = 0;  // the total size of the replies to all open queries
    std::uint64_t last_id_ = 0;
};

// A member's answer to `query_conflict`, compared with an address.
struct NameAnswer {
    bool is_known = false;  // the member knows a node of that name
    bool is_here = false;   // that node is at the given address
    bool is_alive = false;  // that node is at the given address, and is alive
};
// Decodes an answer to `query_conflict`. Returns nullopt if it is malformed.
std::optional<NameAnswer> read_name_answer(BytesView answer, const SocketAddress& address);

}  // namespace memberlist::serf
