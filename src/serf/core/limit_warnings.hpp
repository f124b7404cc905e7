// LimitWarnings: says in the log which limit was reached, and what was lost. Each limit gets one
// line at once, and then one per minute with the number of further cases. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "serf/core/config.hpp"
#include "serf/core/outputs.hpp"

namespace memberlist::serf {

enum class Limit : std::uint8_t {
    message_bytes,
    event_bytes,
    name_bytes,
    history_slots,
    history_entries,
    gossiped_event,
    gossiped_query,
    gossip_queue,
    own_events,
    answers,
    relays,
    relays_per_answer,
    relayed_bytes,
    open_queries,
    reply_bytes,
    keys,
    listed_keys,
    matching_time,
    invalid_expression,
    costly_expression,
    counted_names,
    gone_members,
    recent_intents,
    sent_state,
    received_state,
};

class LimitWarnings {
public:
    // The arguments outlive this object.
    LimitWarnings(const CoreConfig& config, Outputs& outputs) : config_(config), outputs_(outputs) {}

    // Logs or counts that `limit` was reached. `name` is the name of the event, query or member
    // concerned, if any, and may come from the network.
    void note(Limit limit, std::string_view name = {});
    // Call it regularly. Reports the cases that were only counted, at most once per minute.
    void renew(TimePoint now);

private:
    void warn(std::string text);

    const CoreConfig& config_;
    Outputs& outputs_;
    // For each limit that was logged lately, how often it was reached since its last log line.
    std::map<Limit, std::uint64_t> withheld_;
    TimePoint due_{};
};

}  // namespace memberlist::serf
