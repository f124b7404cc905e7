// SuspectLook: fetches the record that a suspect keeps of itself, in case we missed its refutation.
//
// To the peer it is a push/pull that lists only the suspicion, which it refutes if it has not yet.
// We merge only its own record, so a node of another cluster that has taken over the address learns
// and teaches nothing. Go has no counterpart.
#pragma once

#include "core/swim.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class SuspectLook final : public Conversation {
public:
    // The name of the stream is that of the suspect. `swim` and `effects` outlive this object.
    SuspectLook(core::Swim& swim, core::Effects& effects) : swim_(swim), effects_(effects) {}

    bool begins_push_pull() const override { return true; }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    Result<Next> resume(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_failure(StreamHandle& stream, const Error& error) override;

private:
    core::Swim& swim_;
    core::Effects& effects_;
    std::size_t next_ = 0;  // the entry of the answer to read next
};

}  // namespace memberlist::endpoint
