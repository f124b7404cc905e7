#include "api/topics/topics.hpp"

#include <algorithm>
#include <utility>

namespace memberlist::api {

Topics::Topics(const Config& config, std::size_t gossip_bytes_max, const HashKey& hash_key,
               const MemberView& view, Telemetry telemetry, CallReader calls)
    : name_(config.name),
      retransmit_mult_(config.retransmit_mult),
      delegate_(config.delegate.get()),
      calls_(std::move(calls)),
      view_(view),
      telemetry_(std::move(telemetry)),
      broadcasts_(config.limits.broadcasts, gossip_bytes_max, hash_key),
      numbers_(config.name, config.clock, view, broadcasts_, telemetry_),
      relay_(config.limits.broadcasts, gossip_bytes_max, hash_key,
             config.transport != nullptr && config.limits.packet_bytes > NodeLimits{}.packet_bytes),
      metadata_(config.metadata) {
    for (const auto& [topic, handler] : config.on_message) set_handler(topic, handler);
}

void Topics::set_handler(std::string topic, MessageHandler handler) {
    // A handler of all messages may belong to a node that only watches a cluster of Go nodes.
    if (handler && !topic.empty()) numbers_.note_use();
    handlers_.set(std::move(topic), std::move(handler));
}

DropCounters Topics::drops() const {
    const std::lock_guard lock(mutex_);
    return drops_;
}

// --- sending -------------------------------------------------------------------------------------

Result<TopicEnvelope> Topics::address(std::string_view topic, BytesView payload) const {
    if (topic.empty() || topic.size() > topic_bytes_max)
        return Error{Errc::invalid_argument, "a topic is " + std::to_string(topic.size()) +
                                                 " bytes long, must be 1 to " +
                                                 std::to_string(topic_bytes_max)};
    return TopicEnvelope{.topic = topic, .sender = name_, .number = {}, .key = {}, .payload = payload};
}

Result<TopicEnvelope> Topics::address_to_all(std::string_view topic, BytesView payload,
                                             std::string_view key) {
    auto envelope = address(topic, payload);
    if (!envelope) return envelope;
    if (key.size() > topic_key_bytes_max)
        return Error{Errc::invalid_argument, "the key of a broadcast is " + std::to_string(key.size()) +
                                                 " bytes long, must be at most " +
                                                 std::to_string(topic_key_bytes_max)};
    envelope->key = key;
    envelope->number = 0;
    return envelope;
}

void Topics::broadcast(Memberlist& node, TimePoint now, Bytes message) {
    set_broadcast_number(message, numbers_.next(node, now));
    broadcasts_.add(now, decode_topic_envelope(message).value(), message);
    report_queue();
}

// --- receiving -----------------------------------------------------------------------------------

bool Topics::on_message(Memberlist& node, TimePoint now, UserMessage& message) {
    if (!has_topic_envelope(message.payload)) return false;
    if (const auto number = decode_number_message(message.payload)) {
        if (!numbers_.on_message(node, *number))
            drop({Errc::limit_exceeded, std::string(number->sender)}, message.from);
        return true;
    }
    const auto envelope = decode_topic_envelope(message.payload);
    if (envelope) {
        read(node, now, *envelope, message);
    } else {
        drop(envelope.error(), message.from);
    }
    return true;
}

void Topics::read(Memberlist& node, TimePoint now, const TopicEnvelope& envelope, UserMessage& message) {
    const bool is_broadcast = envelope.number.has_value();
    if (is_broadcast && envelope.sender == name_) return;  // our own, returned by gossip
    const auto sender = view_.find(envelope.sender);
    if (!sender) {
        // A broadcast comes again. If the node has just left and returns, we would deliver it
        // twice.
        if (!is_broadcast && early_.hold(now, envelope.sender, message)) return;
        return drop({Errc::unknown_sender, std::string(envelope.sender)}, message.from);
    }
    if (!is_broadcast || accept_broadcast(node, now, envelope, message))
        deliver(node, *sender, envelope, message);
}

bool Topics::accept_broadcast(Memberlist& node, TimePoint now, const TopicEnvelope& envelope,
                              const UserMessage& message) {
    const auto refuse = [&](Errc reason) {
        drop({reason, std::string(envelope.sender)}, message.from);
        return false;
    };
    if (*envelope.number > numbers_.highest_plausible()) return refuse(Errc::future_broadcast);
    const Novelty novelty = broadcasts_.add(now, envelope, message.payload);
    report_queue();
    if (novelty == Novelty::stale) numbers_.on_stale(node, envelope.sender);
    if (novelty == Novelty::stale && stale_senders_.emplace(envelope.sender).second)
        peer_log_.write(
            LogLevel::warn,
            "broadcasts of {node} are dropped, because newer ones have arrived from it; its clock "
            "may have been set back",
            {{"node", envelope.sender}});
    const bool is_outdated = novelty == Novelty::stale || novelty == Novelty::replaced;
    return is_outdated ? refuse(Errc::stale_broadcast) : novelty == Novelty::news;
}

void Topics::deliver(Memberlist& node, const core::CompactNode& sender, const TopicEnvelope& envelope,
                     UserMessage& message) {
    const Error unhandled{Errc::unhandled_topic, std::string(envelope.topic)};
    const bool is_of_call = envelope.part.role != CallPart::none;
    const auto handler = is_of_call ? nullptr : handlers_.find(envelope.topic);
    if (is_of_call ? calls_ == nullptr : handler == nullptr) return drop(unhandled, message.from);
    const bool is_at_home = sender.address().ip == message.from.ip;
    TopicMessage opened{.sender = sender.to_node(),
                        .topic = std::string(envelope.topic),
                        .payload = {},
                        .evidence = is_at_home        ? SenderEvidence::address
                                    : envelope.number ? SenderEvidence::relayed
                                                      : SenderEvidence::name,
                        .is_broadcast = envelope.number.has_value()};
    // Moving a large payload within its memory takes a tenth of the time of copying it to new
    // memory.
    const auto envelope_bytes = static_cast<std::ptrdiff_t>(message.payload.size() - envelope.payload.size());
    message.payload.erase(message.payload.begin(), message.payload.begin() + envelope_bytes);
    opened.payload = std::move(message.payload);
    if (!is_of_call) return (*handler)(node, opened);
    if (!calls_(node, envelope.part, std::move(opened))) drop(unhandled, message.from);
}

bool Topics::relay(TimePoint now, BytesView message) {
    const Relay::Outcome outcome = relay_.add(now, message);
    if (outcome == Relay::Outcome::memory_full)
        peer_log_.write(LogLevel::warn, "a user message is not relayed: limits.broadcasts is reached");
    if (outcome == Relay::Outcome::too_large)
        peer_log_.write(LogLevel::warn, "a user message of {bytes} bytes is not relayed: see udp_buffer_size",
                        {{"bytes", message.size()}});
    report_queue();
    return outcome == Relay::Outcome::travels_alone;
}

void Topics::on_joined(Memberlist& node, TimePoint now, std::string_view member) {
    numbers_.on_joined(node, now, std::string(member));
    for (UserMessage& message : early_.take(member)) on_message(node, now, message);
}

void Topics::expire(TimePoint now) {
    peer_log_.renew_if_due(now);
    numbers_.expire(now);
    const std::uint64_t dropped = relay_.dropped();
    relay_.expire(now);
    if (relay_.dropped() != dropped) report_queue();
    for (EarlyMessages::Entry& entry : early_.expire(now))
        drop({Errc::unknown_sender, std::move(entry.sender)}, entry.message.from);
}

void Topics::drop(const Error& error, const SocketAddress& from) {
    const auto reason = static_cast<Errc>(error.code.value());
    telemetry_.log.debug("a message on a topic was dropped: {reason}: {error} (from: {from})",
                         {{"reason", errc_name(reason)}, {"error", error}, {"from", from}});
    telemetry_.metrics.count("memberlist.drops", {"reason", errc_name(reason)});
    const std::lock_guard lock(mutex_);
    drops_.count(reason);
}

// Call whenever a queue may have changed, and without the lock, because the sink may call us.
void Topics::report_queue() {
    counters_.set<&Stats::queued_topic_broadcasts>(broadcasts_.size());
    counters_.set<&Stats::topic_broadcasts_dropped>(broadcasts_.dropped());
    counters_.set<&Stats::relayed_messages>(relay_.relayed());
    counters_.set<&Stats::relayed_messages_dropped>(relay_.dropped());
}

// --- between the core and the application --------------------------------------------------------

Result<void> Topics::set_metadata(Bytes metadata) {
    const std::lock_guard lock(mutex_);
    if (is_metadata_delegated_)
        return Error{Errc::invalid_argument, "the delegate supplies the metadata; call update_metadata()"};
    metadata_ = std::move(metadata);
    return {};
}

Bytes Topics::node_meta(std::size_t limit) {
    Bytes delegated = delegate_ != nullptr ? delegate_->node_meta(limit) : Bytes();
    std::unique_lock lock(mutex_);
    is_metadata_delegated_ = !delegated.empty();
    if (delegated.empty()) return metadata_;
    const bool is_replaced = !std::exchange(metadata_, {}).empty();
    lock.unlock();
    if (is_replaced) telemetry_.log.warn("our metadata is dropped, because the delegate supplies its own");
    return delegated;
}

// Early messages need the steps of the gossip to expire in time.
bool Topics::needs_gossip_rounds() {
    return (broadcasts_.size() > 0 && !is_muted()) || relay_.size() > 0 || !early_.empty() ||
           (delegate_ != nullptr && delegate_->needs_gossip_rounds());
}

Bytes Topics::local_state(bool join) { return delegate_ == nullptr ? Bytes() : delegate_->local_state(join); }

void Topics::merge_remote_state(BytesView state, bool join) {
    if (delegate_ != nullptr) delegate_->merge_remote_state(state, join);
}

// Our queue, the delegate and the relay take turns at being asked first, so none starves another.
std::vector<Bytes> Topics::broadcasts(std::size_t overhead, std::size_t limit) {
    std::vector<Bytes> taken;
    std::size_t left = limit;
    const auto take_from = [&](auto& queue, std::uint32_t extra_transmits) {
        const std::size_t before = taken.size();
        const auto transmits = core::retransmit_limit(retransmit_mult_, view_.member_count());
        queue.take(overhead, left, transmits + extra_transmits, taken);
        for (std::size_t i = before; i < taken.size(); ++i) left -= taken[i].size() + overhead;
    };
    const auto take_ours = [&] {
        if (numbers_.are_settled() && !is_muted()) take_from(broadcasts_, 0);
    };
    // More often than other gossip: a member that knows the application would repair a miss in its
    // next push/pull, and we cannot.
    const auto take_relayed = [&] { take_from(relay_, retransmit_mult_); };
    const bool is_relays_turn = ++packets_ % 3 == 0;
    if (is_relays_turn) take_relayed();
    is_our_turn_ = !is_our_turn_;
    if (is_our_turn_) take_ours();
    if (delegate_ != nullptr && left > overhead) {
        for (Bytes& message : delegate_->broadcasts(overhead, left)) {
            left -= std::min(left, message.size() + overhead);
            taken.push_back(std::move(message));
        }
    }
    if (!is_our_turn_) take_ours();
    if (!is_relays_turn) take_relayed();
    report_queue();
    return taken;
}

}  // namespace memberlist::api
