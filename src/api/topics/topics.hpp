// Topics: sends and receives topic messages, which travel as user messages.
//
// A Delegate between the core and the application's Delegate: adds our broadcasts and relayed
// messages to the application's and forwards everything else. set_handler(), forget_handlers(),
// mute(), is_muted(), drops(), counters(), address() and address_to_all() may be called from any
// thread; all other functions run on the engine's thread, which also calls the handlers.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <set>

#include "api/topics/early_messages.hpp"
#include "api/topics/handler_table.hpp"
#include "api/topics/relay.hpp"
#include "api/topics/topic_broadcasts.hpp"
#include "api/topics/topic_numbers.hpp"
#include "api/view/member_view.hpp"
#include "base/counters.hpp"
#include "base/log_limit.hpp"
#include "base/telemetry.hpp"
#include "memberlist/config.hpp"
#include "memberlist/topic.hpp"

namespace memberlist::api {

class Topics final : public Delegate {
public:
    // Takes a request or a reply. Returns false for a request without a handler.
    using CallReader = std::function<bool(Memberlist& node, CallPart part, TopicMessage message)>;

    // `view` and the delegate of `config`, if any, outlive the engine. `gossip_bytes_max`: size of
    // the largest broadcast, envelope included.
    Topics(const Config& config, std::size_t gossip_bytes_max, const HashKey& hash_key,
           const MemberView& view, Telemetry telemetry, CallReader calls = nullptr);

    // Registers `handler` for `topic`, replacing any previous one; a null handler unregisters it.
    // The empty topic receives messages on topics without a handler of their own. Any thread.
    void set_handler(std::string topic, MessageHandler handler);
    void forget_handlers() { handlers_.forget_all(); }
    // See Memberlist::mute_topics().
    void mute() { numbers_.mute(); }
    bool is_muted() const { return numbers_.is_muted(); }
    DropCounters drops() const;
    const SharedCounters& counters() const { return counters_; }

    // Builds the envelope of a message of our own; broadcast() gives it its number.
    // `invalid_argument` if the topic or the key has a wrong length. Any thread.
    Result<TopicEnvelope> address(std::string_view topic, BytesView payload) const;
    Result<TopicEnvelope> address_to_all(std::string_view topic, BytesView payload, std::string_view key);

    // `node`, here and below: for our own messages and for the handlers.
    void broadcast(Memberlist& node, TimePoint now, Bytes message);
    // Handles a topic message and may take its payload. Returns false, and leaves `message`
    // unchanged, if it is an ordinary user message.
    bool on_message(Memberlist& node, TimePoint now, UserMessage& message);
    // Gossips an ordinary user message on, unless it was seen recently. Returns true if the caller
    // has to send it, because it fits no gossip packet.
    bool relay(TimePoint now, BytesView message);
    // The node is a member now. Handles what it sent before we knew.
    void on_joined(Memberlist& node, TimePoint now, std::string_view member);
    // Call it after each step: drops messages whose sender did not become a member in time, and
    // sends broadcasts that have waited long enough for their numbers.
    void expire(TimePoint now);
    // The node is no longer a member. If it returns, its broadcast numbers may start anywhere.
    void on_gone(const std::string& member) {
        broadcasts_.forget(member);
        stale_senders_.erase(member);
    }

    // Replaces our metadata. `invalid_argument` if the delegate supplies some. Any thread.
    Result<void> set_metadata(Bytes metadata);
    Bytes node_meta(std::size_t limit) override;
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override;
    bool needs_gossip_rounds() override;
    Bytes local_state(bool join) override;
    void merge_remote_state(BytesView state, bool join) override;

private:
    void read(Memberlist& node, TimePoint now, const TopicEnvelope& envelope, UserMessage& message);
    // Returns whether to deliver the broadcast, and passes it on if it is news.
    bool accept_broadcast(Memberlist& node, TimePoint now, const TopicEnvelope& envelope,
                          const UserMessage& message);
    void deliver(Memberlist& node, const core::CompactNode& sender, const TopicEnvelope& envelope,
                 UserMessage& message);
    void drop(const Error& error, const SocketAddress& from);
    void report_queue();

    const std::string name_;
    const std::uint32_t retransmit_mult_;
    Delegate* const delegate_;
    const CallReader calls_;
    const MemberView& view_;
    const Telemetry telemetry_;
    LimitedLog peer_log_{telemetry_.log};  // for warnings that any member can cause
    SharedCounters counters_{telemetry_.metrics};
    TopicBroadcasts broadcasts_;
    TopicNumbers numbers_;
    std::set<std::string, std::less<>> stale_senders_;  // for which the log has a warning
    EarlyMessages early_;
    Relay relay_;
    HandlerTable<MessageHandler> handlers_;
    bool is_our_turn_ = false;
    unsigned packets_ = 0;

    mutable std::mutex mutex_;  // guards the members below
    Bytes metadata_;
    bool is_metadata_delegated_ = false;  // the delegate's last answer was not empty
    DropCounters drops_;
};

}  // namespace memberlist::api
