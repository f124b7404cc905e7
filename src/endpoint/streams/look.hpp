// Look: finds out who lives at an address, and whether it belongs to our cluster
// (core/sync/cluster_check.hpp).
//
// To the peer it is a push/pull that carries no members, not even ourselves, so it learns nothing
// about our cluster. We merge nothing of its answer. Go has no counterpart.
#pragma once

#include "core/swim.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class Look final : public Conversation {
public:
    // The name of the stream is that of the member that we expect. `swim` and `effects` outlive
    // this object.
    Look(core::Swim& swim, core::Effects& effects) : swim_(swim), effects_(effects) {}

    bool begins_push_pull() const override { return true; }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    Result<Next> resume(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_failure(StreamHandle& stream, const Error& error) override;

private:
    core::Swim& swim_;
    core::Effects& effects_;
    bool is_connected_ = false;
    std::optional<core::ClusterCheck> check_;  // while we read the answer
};

}  // namespace memberlist::endpoint
