#include "serf/core/user_events.hpp"

#include <algorithm>
#include <bit>

#include "serf/core/codec.hpp"

namespace memberlist::serf {

bool UserEvents::receive(TimePoint now, const UserEventMessage& message, LamportTime first_time) {
    if (!context_.event_clock.witness(message.time)) {
        ++context_.counters.implausible_messages;
        return false;
    }
    if (message.name.size() + message.payload.bytes.size() > CoreLimits::event_bytes) {
        context_.drop(Limit::event_bytes, message.name);
        return false;
    }
    if (find_unconfirmed(message) != nullptr) unconfirmed_.erase(message.time);
    if (message.time < first_time || !remember(message)) return false;
    report(now, message);
    return true;
}

OwnEvent* UserEvents::find_unconfirmed(const UserEventMessage& message) {
    const auto ours = unconfirmed_.find(message.time);
    if (ours == unconfirmed_.end() || ours->second.name != message.name) return nullptr;
    return std::ranges::equal(ours->second.payload, message.payload.bytes) ? &ours->second : nullptr;
}

bool UserEvents::remember(const UserEventMessage& message) {
    const std::size_t bytes = message.name.size() + message.payload.bytes.size();
    Past event{.hash = hash_(message.name) ^ std::rotl(hash_(as_text(message.payload.bytes)), 1),
               .name = std::string(message.name),
               .payload = to_bytes(message.payload.bytes),
               .has_payload = !message.payload.is_nil};
    const Novelty novelty =
        history_.add(context_.event_clock.now(), message.time, std::move(event), sizeof(Past) + bytes);
    if (!context_.is_news(novelty, message.name)) return false;
    last_time_ = std::max(last_time_, message.time);
    return true;
}

void UserEvents::report(TimePoint now, const UserEventMessage& message) {
    context_.count_by_name("serf.events", message.name);
    if (!is_for_us(now, message)) return;
    delivery_.add(now, UserEvent{.name = std::string(message.name),
                                 .payload = to_bytes(message.payload.bytes),
                                 .coalesce = message.coalesce,
                                 .time = message.time});
}

// Applies the filters of an event from `consul event` (Consul: user_event.go
// shouldProcessUserEvent). Consul matches the id of a service, which is its name by default. Our
// ids end with the port, so we match the name.
bool UserEvents::is_for_us(TimePoint now, const UserEventMessage& message) {
    if (!context_.config.is_consul_client) return true;
    const auto envelope = decode_consul_envelope(message.name, message.payload.bytes);
    if (!envelope) return true;
    if (envelope->name == "_rexec") return false;  // `consul exec`, which Consul hides from watches
    // After a search that was refused we try no other, so that the event is counted only once.
    bool was_refused = false;
    const auto matches = [&](std::string_view filter, std::string_view text) {
        if (was_refused) return false;
        if (!matching_.take(now, search_time(filter, text))) {
            was_refused = true;
            context_.drop(Limit::matching_time, message.name);
            return false;
        }
        const bool has_matched = matcher_.matches(filter, text);
        was_refused = matcher_.refusal() != Matcher::Refusal::none;
        return context_.passes(has_matched, matcher_, message.name);
    };
    const auto is_wanted_tag = [&](const std::string& tag) { return matches(envelope->tag_filter, tag); };
    const auto is_wanted_service = [&](const LocalService& service) {
        return matches(envelope->service_filter, service.name) &&
               (envelope->tag_filter.empty() || std::ranges::any_of(service.tags, is_wanted_tag));
    };
    if (!envelope->node_filter.empty() && !matches(envelope->node_filter, context_.config.name)) return false;
    return envelope->service_filter.empty() || std::ranges::any_of(services_, is_wanted_service);
}

}  // namespace memberlist::serf
