// JoinExchange: one exchange of a join, on a stream of its own. It sends what AddressJoin::State
// asks for, which is a push/pull or a ping for our own name, and reports what comes back.
// AddressJoin decides what that proves.
#pragma once

#include "endpoint/join/joins.hpp"
#include "endpoint/streams/conversation.hpp"

namespace memberlist::endpoint {

class JoinExchange final : public Conversation {
public:
    // `swim`, `effects`, `joins` and `keyring`, which may be null, outlive this object.
    JoinExchange(core::Swim& swim, core::Effects& effects, Joins& joins, const Keyring* keyring,
                 JoinAttempt attempt)
        : swim_(swim), effects_(effects), joins_(joins), keyring_(keyring), attempt_(std::move(attempt)) {}

    bool begins_push_pull() const override { return !is_ping(); }
    Result<Next> open(StreamHandle& stream) override;
    Result<Next> on_message(StreamHandle& stream, const wire::StreamMessage& message) override;
    Result<Next> resume(StreamHandle& stream, const wire::StreamMessage& message) override;
    void on_end(StreamHandle& stream) override;
    void on_failure(StreamHandle& stream, const Error& error) override;
    bool serves(JoinId join) const override { return attempt_.join == join; }

private:
    bool is_look() const { return attempt_.exchange == AddressJoin::State::looking; }
    bool is_check() const { return attempt_.exchange == AddressJoin::State::checking; }
    bool is_ping() const { return attempt_.exchange == AddressJoin::State::asking_own_name; }
    Next check_cluster(TimePoint now, const wire::PushPull& remote);

    core::Swim& swim_;
    core::Effects& effects_;
    Joins& joins_;
    const Keyring* keyring_;
    const JoinAttempt attempt_;
    core::TableMerge merge_{!is_check(), StreamRole::dialed};
    std::optional<core::ClusterCheck> cluster_check_;
    std::optional<TimePoint> connected_;
    std::uint32_t told_incarnation_ = 0;
};

}  // namespace memberlist::endpoint
