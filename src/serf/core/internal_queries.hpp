// InternalQueries: answers the queries that Serf's nodes ask each other; the application never sees
// them (Go: internal_query.go). Their names begin with "_serf_". Not thread-safe.
#pragma once

#include <optional>

#include "memberlist/result.hpp"
#include "serf/core/context.hpp"
#include "serf/core/messages.hpp"

namespace memberlist::serf {

inline constexpr std::string_view internal_prefix = "_serf_";
inline constexpr std::string_view query_ping = "_serf_ping";
inline constexpr std::string_view query_conflict = "_serf_conflict";
inline constexpr std::string_view query_install_key = "_serf_install-key";
inline constexpr std::string_view query_use_key = "_serf_use-key";
inline constexpr std::string_view query_remove_key = "_serf_remove-key";
inline constexpr std::string_view query_list_keys = "_serf_list-keys";

class InternalQueries {
public:
    struct Answer {
        Bytes payload;
        bool has_changed_keys = false;
    };

    // `context` outlives this object.
    explicit InternalQueries(Context& context) : context_(context) {}

    // Returns our answer, whose payload is at most `bytes_max` long, or nullopt if the query gets
    // no answer.
    std::optional<Answer> answer(TimePoint now, const QueryMessage& query, std::size_t bytes_max);

private:
    std::optional<Bytes> describe(std::string_view member) const;
    Answer change_keys(TimePoint now, const QueryMessage& query);
    void log_change(TimePoint now, const QueryMessage& query, const std::optional<std::string>& refusal);
    Result<void> change_key(const QueryMessage& query, BytesView key);
    Result<void> install_key(BytesView key, std::string_view asker);
    Bytes list_keys(std::size_t bytes_max) const;

    Context& context_;
    RateLimit refusal_errors_{1, std::chrono::minutes(1)};
};

// Encodes the answer to a key query that reports only success or failure, and lists no keys.
Bytes key_response(bool is_ok, std::string_view message);

}  // namespace memberlist::serf
