// JoinExchange: one push/pull of a join (join_attempt.hpp says what its reply proves).
//
// Where the reply does not prove that the peer lists us, the exchange waits until the peer has
// ended the stream: by then it has merged what we told it. The join then goes on with another
// exchange, on a stream of its own. If the Reconnector doubts the address, the first exchange only
// fetches the table there.
#pragma once

#include "core/swim.hpp"
#include "endpoint/join/join_operations.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class JoinExchange final : public Conversation {
public:
    // `swim`, `effects`, `joins` and `keyring`, which may be null, outlive this object.
    JoinExchange(core::Swim& swim, core::Effects& effects, JoinOperations& joins, const Keyring* keyring,
                 JoinAttempt attempt)
        : swim_(swim),
          effects_(effects),
          joins_(joins),
          keyring_(keyring),
          attempt_(std::move(attempt)),
          merge_(attempt_.step != JoinStep::check, StreamRole::dialed) {}

    bool begins_push_pull() const override { return true; }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    Result<Next> resume(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_end(StreamHandle& stream) override;
    void on_failure(StreamHandle& stream, const Error& error) override;
    bool serves(JoinId join) const override { return attempt_.join == join; }

private:
    Next check_cluster(TimePoint now, const wire::PushPull& remote);
    bool is_check_through_proxy() const;

    core::Swim& swim_;
    core::Effects& effects_;
    JoinOperations& joins_;
    const Keyring* keyring_;
    JoinAttempt attempt_;  // this one; while we wait for the peer to merge, the next one
    core::TableMerge merge_;
    const bool is_doubted_ = attempt_.is_unasked && swim_.reconnector().needs_look(attempt_.to);
    std::optional<core::ClusterCheck> cluster_check_;
    std::optional<TimePoint> connected_;
};

}  // namespace memberlist::endpoint
