#include "api/outbox.hpp"

#include <new>

#include "api/running_node.hpp"
#include "base/deadline.hpp"

namespace memberlist::api {

// A message for a stream. It counts against the limits for as long as it exists.
struct Outbox::Letter {
    Letter(std::shared_ptr<Held> all, Addressed addressed)
        : held(std::move(all)), bytes(addressed.message.size()), content(std::move(addressed)) {
        const std::lock_guard lock(held->mutex);
        ++held->letters;
        held->bytes += bytes;
    }
    ~Letter() {
        const std::lock_guard lock(held->mutex);
        --held->letters;
        held->bytes -= bytes;
    }
    Letter(const Letter&) = delete;
    Letter& operator=(const Letter&) = delete;

    bool exceeds(const NodeLimits& limits) const {
        const std::lock_guard lock(held->mutex);
        return held->letters > limits.open_calls || held->bytes > limits.held_bytes;
    }

    const std::shared_ptr<Held> held;
    const std::size_t bytes;
    Addressed content;
    std::optional<TimePoint> deadline;
    Completion<> on_failure;
};

Result<void> Outbox::post(Addressed message, Duration timeout, Completion<> on_failure) {
    if (auto checked = endpoint::check_timeout(timeout); !checked) return checked;
    if (message.as_packet) return node_.send_best_effort(message.to, message.message);
    if (auto fits = endpoint::check_stream_payload(message.message.size(), message_bytes_max_); !fits)
        return fits;
    if (node_.is_shut_down()) return Errc::shutting_down;
    const auto letter = std::make_shared<Letter>(held_, std::move(message));
    if (letter->exceeds(limits_))
        return Error{Errc::limit_exceeded,
                     "too many messages wait for streams; see limits.open_calls and limits.held_bytes"};
    letter->deadline = deadline_after(node_.engine().now(), timeout);
    letter->on_failure = std::move(on_failure);
    node_.engine().post([this, letter](std::error_code refused) {
        if (refused) return;
        try {
            peers_[letter->content.to.name].waiting.push_back(letter);
            send_waiting(letter->content.to.name);
        } catch (const std::bad_alloc&) {
            counters_.count<&Stats::posts_failed>();
        }
    });
    return {};
}

void Outbox::send_waiting(const std::string& member) {
    const auto found = peers_.find(member);
    if (found == peers_.end()) return;
    Peer& peer = found->second;
    while (peer.streams < streams_per_member && streams_ < streams_max && !peer.waiting.empty()) {
        const auto letter = std::move(peer.waiting.front());
        peer.waiting.pop_front();
        const TimePoint now = node_.engine().now();
        if (letter->deadline && *letter->deadline <= now) {
            fail(*letter, Errc::timed_out);
            continue;
        }
        send(letter, letter->deadline ? *letter->deadline - now : no_timeout);
        ++peer.streams;
        ++streams_;
    }
    if (peer.streams > 0 || peer.is_starved) return;
    if (peer.waiting.empty()) {
        peers_.erase(found);
    } else {
        starved_.push_back(member);
        peer.is_starved = true;
    }
}

// An engine that has stopped calls `done` at once.
void Outbox::send(const std::shared_ptr<Letter>& letter, Duration timeout) {
    auto done = [this, letter](std::error_code error, const endpoint::Finish& finish) {
        if (error != Errc::shutting_down) on_sent(*letter, finish.error);
    };
    node_.begin({}, endpoint::SendReliable{letter->content.to, std::move(letter->content.message), timeout},
                std::move(done));
}

void Outbox::on_sent(Letter& letter, const Error& outcome) {
    const std::string& member = letter.content.to.name;
    --peers_.at(member).streams;
    --streams_;
    // The member takes no streams, and its queue must not crowd out the others.
    if (outcome.code == Errc::timed_out && !letter.deadline) fail_waiting(member, Errc::timed_out);
    while (streams_ < streams_max && !starved_.empty()) {
        const std::string next = std::move(starved_.front());
        starved_.pop_front();
        peers_.at(next).is_starved = false;
        send_waiting(next);
    }
    send_waiting(member);
    if (outcome.code) fail(letter, outcome);
}

void Outbox::fail_waiting(const std::string& member, Errc why) {
    const auto peer = peers_.find(member);
    if (peer == peers_.end()) return;
    for (const auto& letter : std::exchange(peer->second.waiting, {})) fail(*letter, why);
}

void Outbox::fail(Letter& letter, const Error& why) {
    counters_.count<&Stats::posts_failed>();
    if (letter.on_failure) return letter.on_failure(why.code);
    log_.renew_if_due(node_.engine().now());
    log_.write(LogLevel::warn, "a message on a topic has not reached {node}: {error}",
               {{"node", letter.content.to.name}, {"error", why}});
}

}  // namespace memberlist::api
