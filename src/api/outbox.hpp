// Outbox: sends messages on topics for callers that must not wait.
//
// A packet leaves at once. Messages for streams wait in a queue for each member, which gets only a
// few streams at a time, because it would refuse a crowd (Limits::accepted_streams_per_source).
// post() may be called from any thread; all else runs on the engine's.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "base/counters.hpp"
#include "base/log_limit.hpp"
#include "base/telemetry.hpp"
#include "endpoint/endpoint_config.hpp"
#include "memberlist/completion.hpp"
#include "memberlist/limits.hpp"

namespace memberlist::api {

class RunningNode;

// A topic message ready to send: sender and receiver are resolved.
struct Addressed {
    Node to;
    Bytes message;
    bool as_packet = false;
};

class Outbox {
public:
    static constexpr std::size_t streams_per_member = 16;
    // The protocol needs the other half.
    static constexpr std::size_t streams_max = endpoint::StreamLimits{}.dialed_max / 2;

    // `message_bytes_max`: the largest message that a stream carries.
    Outbox(RunningNode& node, const NodeLimits& limits, std::size_t message_bytes_max,
           const Telemetry& telemetry)
        : node_(node),
          limits_(limits),
          message_bytes_max_(message_bytes_max),
          log_(telemetry.log),
          counters_(telemetry.metrics) {}

    // See Memberlist::post(). If the stream fails, `on_failure` gets the error in place of the log,
    // unless the node is shutting down.
    Result<void> post(Addressed message, Duration timeout, Completion<> on_failure = {});
    // The member has failed or left. What waits for it fails.
    void on_gone(const std::string& member) { fail_waiting(member, Errc::no_response); }
    const SharedCounters& counters() const { return counters_; }

private:
    struct Letter;
    struct Peer {
        std::deque<std::shared_ptr<Letter>> waiting;
        std::size_t streams = 0;
        bool is_starved = false;
    };

    void send_waiting(const std::string& member);
    void send(const std::shared_ptr<Letter>& letter, Duration timeout);
    void on_sent(Letter& letter, const Error& outcome);
    void fail_waiting(const std::string& member, Errc why);
    void fail(Letter& letter, const Error& why);

    RunningNode& node_;
    const NodeLimits limits_;
    const std::size_t message_bytes_max_;
    LimitedLog log_;
    SharedCounters counters_;

    // Shared with the letters, which the engine may hold for longer than this object lives.
    struct Held {
        std::mutex mutex;
        std::size_t letters = 0;
        std::size_t bytes = 0;
    };
    const std::shared_ptr<Held> held_ = std::make_shared<Held>();
    std::map<std::string, Peer> peers_;
    std::size_t streams_ = 0;          // of all peers
    std::deque<std::string> starved_;  // peers with letters and without a stream; they come first
};

}  // namespace memberlist::api
