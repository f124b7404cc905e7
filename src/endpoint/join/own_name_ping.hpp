// OwnNamePing: finds out whether an address leads back to us, by a ping for our own name. Only we
// answer it (JoinStep::ping).
#pragma once

#include "core/swim.hpp"
#include "endpoint/join/join_operations.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class OwnNamePing final : public Conversation {
public:
    // `swim` and `joins` outlive this object.
    OwnNamePing(const core::Swim& swim, JoinOperations& joins, JoinAttempt attempt)
        : swim_(swim), joins_(joins), attempt_(std::move(attempt)) {}

    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_failure(StreamHandle& stream, const Error& error) override;
    bool serves(JoinId join) const override { return attempt_.join == join; }

private:
    const core::Swim& swim_;
    JoinOperations& joins_;
    const JoinAttempt attempt_;
};

}  // namespace memberlist::endpoint
