// SeedLook: the look (look.hpp) with which a background join begins if the seed's address may have
// passed to another cluster (seed_guard.hpp).
#pragma once

#include "endpoint/join_operations.hpp"
#include "endpoint/seed_guard.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class SeedLook final : public Conversation {
public:
    // `node`, `guard` and `joins` outlive this object.
    SeedLook(const core::NodeContext& node, SeedGuard& guard, JoinOperations& joins, JoinAttempt attempt)
        : node_(node), guard_(guard), joins_(joins), attempt_(std::move(attempt)) {}

    bool begins_push_pull() const override { return true; }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    Result<Next> resume(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_failure(StreamHandle& stream, const Error& error) override;
    bool serves(JoinId join) const override { return attempt_.join == join; }

private:
    const core::NodeContext& node_;
    SeedGuard& guard_;
    JoinOperations& joins_;
    const JoinAttempt attempt_;
    bool is_connected_ = false;
    std::optional<core::ClusterCheck> check_;  // while we read the answer
};

}  // namespace memberlist::endpoint
