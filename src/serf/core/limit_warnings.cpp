#include "serf/core/limit_warnings.hpp"

#include <string>
#include <utility>

#include "memberlist/text.hpp"

namespace memberlist::serf {

namespace {

// The '#' in `text` stands for `number`.
struct LimitText {
    std::string_view text;
    std::size_t number = 0;
};

LimitText text_of_limit(Limit limit, const CoreConfig& config) {
    using L = CoreLimits;
    switch (limit) {
        case Limit::message_bytes: return {"dropped a message of more than # bytes", L::message_bytes};
        case Limit::event_bytes: return {"dropped an event or query of more than # bytes", L::event_bytes};
        case Limit::name_bytes: return {"dropped a message with a name of more than # bytes", L::name_bytes};
        case Limit::history_slots:
            return {"ignored an event or query that is older than the last #", L::history_slots};
        case Limit::history_entries:
            return {"ignored an event or query, because # have the same Lamport time", L::history_entries};
        case Limit::gossiped_event:
            return {
                "an event of more than # bytes spreads only through push/pulls, which is slow; to gossip "
                "it, raise udp_buffer_size (--udp-buffer-size)",
                config.gossip_bytes_max};
        case Limit::gossiped_query:
            return {"cannot pass on a query of more than # bytes; raise udp_buffer_size (--udp-buffer-size)",
                    config.gossip_bytes_max};
        case Limit::gossip_queue: return {"a queue of gossip is full; dropped the message that was due last"};
        case Limit::own_events:
            return {"gave up a user event of this node that no other member has confirmed"};
        case Limit::answers:
            return {"did not answer a query: the limit is # answers per second", L::answers_per_second};
        case Limit::relays:
            return {"did not relay an answer: the limit is # relays per second", L::relays_per_second};
        case Limit::relays_per_answer:
            return {"a query asks for more than the limit of # relays per answer", L::relays_per_answer};
        case Limit::relayed_bytes:
            return {
                "sent an answer without relays, for which it would take more than # bytes; raise "
                "query_response_bytes_max (--query-response-size)",
                config.query_response_bytes_max};
        case Limit::open_queries:
            return {"gave up a query: the limit is # queries that wait for an answer", L::open_queries};
        case Limit::reply_bytes:
            return {"dropped an answer: those to our open queries may take # MiB", L::reply_bytes >> 20};
        case Limit::keys: return {"refused a new key: the limit is # keys", L::keys};
        case Limit::listed_keys:
            return {
                "listed only the keys that fit into # bytes; raise query_response_bytes_max "
                "(--query-response-size)",
                config.query_response_bytes_max};
        case Limit::matching_time: return {"skipped a query or event: its filters would take too much time"};
        case Limit::invalid_expression: return {"skipped a query or event whose filter is invalid"};
        case Limit::costly_expression:
            return {
                "skipped a query or event whose filter is longer than 1 KiB or needs more than 64 KiB "
                "of memory"};
        case Limit::counted_names:
            return {"only # short names of events and queries get a metric of their own", L::counted_names};
        case Limit::gone_members:
            return {"forgot a former member early: the limit is #, or 4 MiB of names", L::gone_members};
        case Limit::recent_intents:
            return {"ignoring joins and leaves of unknown nodes beyond the limit of #", L::recent_intents};
        case Limit::sent_state:
            return {"left members out of our state: their names may take # MiB", L::state_member_bytes >> 20};
        case Limit::received_state: return {"dropped a peer's state: it is too large, or too many wait"};
    }
    return {};
}

std::string describe_limit(Limit limit, const CoreConfig& config) {
    const auto [pattern, number] = text_of_limit(limit, config);
    std::string text(pattern);
    if (const std::size_t at = text.find('#'); at != std::string::npos)
        text.replace(at, 1, std::to_string(number));
    return text;
}

}  // namespace

void LimitWarnings::note(Limit limit, std::string_view name) {
    if (const auto [entry, is_first] = withheld_.try_emplace(limit, 0); !is_first) {
        ++entry->second;
        return;
    }
    std::string text = describe_limit(limit, config_);
    if (!name.empty()) text += " (" + render_text(name, name_bytes_shown, TextForm::sentence) + ')';
    warn(std::move(text));
}

void LimitWarnings::renew(TimePoint now) {
    if (now < due_ || withheld_.empty()) return;
    due_ = now + std::chrono::minutes(1);
    std::erase_if(withheld_, [](const auto& entry) { return entry.second == 0; });
    for (auto& [limit, count] : withheld_)
        warn(describe_limit(limit, config_) + " (" + std::to_string(std::exchange(count, 0)) + " more)");
}

void LimitWarnings::warn(std::string text) {
    if (config_.log_level <= LogLevel::warn) outputs_.push_back(WriteLog{LogLevel::warn, std::move(text)});
}

}  // namespace memberlist::serf
