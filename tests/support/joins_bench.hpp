// JoinsBench: the joins of one node without its streams. The test reports what the streams would.
#pragma once

#include "support/swim_script.hpp"

namespace memberlist::test {

struct JoinsBench {
    using AddressJoin = endpoint::AddressJoin;
    using JoinAttempt = endpoint::JoinAttempt;

    std::optional<JoinAttempt> next_attempt() {
        return all.next_attempt(script.swim.state().members, script.swim.state().self);
    }
    void on_connected(const JoinAttempt& attempt) {
        all.report(attempt, [](AddressJoin& join) { join.on_connected(0); });
    }
    void on_look(const JoinAttempt& attempt, const Result<void>& permission, bool lists_us) {
        all.report(attempt, [&](AddressJoin& join) { join.on_look(permission, lists_us); });
    }
    // The peer's reply to a push does not list us.
    void on_reply(const JoinAttempt& attempt) {
        all.report(attempt, [](AddressJoin& join) { join.on_reply({}); });
    }
    // The peer's reply lists us.
    void on_joined(const JoinAttempt& attempt) {
        const core::OwnRecord record{.address = {}, .state = NodeState::alive, .is_here = true};
        all.report(attempt,
                   [&](AddressJoin& join) { join.on_reply({.record = record, .lists_others = true}); });
    }
    void on_failure(const JoinAttempt& attempt, const Error& error) {
        all.report(attempt, [&](AddressJoin& join) { join.on_failure(error); });
    }
    // The peer's reply does not list us, so a check follows: at once, or after a pause until
    // `time`.
    void ask_again(const JoinAttempt& attempt, std::optional<TimePoint> time = {}) {
        on_reply(attempt);
        const auto pause = time ? std::optional(time->time_since_epoch()) : std::nullopt;
        all.report(attempt, [&](AddressJoin& join) { join.on_merged({}, pause, {}); });
    }

    endpoint::EndpointConfig config;
    SwimScript script;
    endpoint::SeedPolicy policy{config, script.swim, Rng(1)};
    endpoint::Joins all{config.streams, policy, script.swim.state().log};
};

}  // namespace memberlist::test
