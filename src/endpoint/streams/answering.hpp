// Answering: handles the push/pull, ping or user message on a stream that a peer has opened (Go:
// net.go handleConn).
#pragma once

#include <string>

#include "core/swim.hpp"
#include "endpoint/streams/conversation.hpp"
#include "endpoint/streams/state_relay.hpp"

namespace memberlist::endpoint {

class Answering final : public Conversation {
public:
    // All arguments outlive this object.
    Answering(const std::string& own_name, core::Swim& swim, core::Effects& effects, StateRelay& relay)
        : own_name_(own_name), swim_(swim), effects_(effects), relay_(relay) {}

    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    Result<Next> resume(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_failure(StreamHandle& stream, const Error& error) override;

private:
    Next answer_push_pull(StreamHandle& stream, const wire::PushPull& remote);
    Next answer_ping(StreamHandle& stream, const wire::Ping& ping);
    Next deliver(const StreamHandle& stream, const wire::UserData& user);

    const std::string& own_name_;
    core::Swim& swim_;
    core::Effects& effects_;
    StateRelay& relay_;
    bool is_answer_relayed_ = false;
    // the progress of merging the peer's state, in a push/pull
    std::optional<core::TableMerge> merge_;
    Bytes payload_;  // the part of a user message that has been copied
};

}  // namespace memberlist::endpoint
