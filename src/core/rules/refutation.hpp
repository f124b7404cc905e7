// Refutation: raises our own incarnation, which nobody else may do (SWIM section 4.2; Go: state.go
// refute).
#pragma once

#include "base/rate_limit.hpp"
#include "core/gossip/broadcaster.hpp"

namespace memberlist::core {

class Refutation {
public:
    Refutation(NodeContext& context, Broadcaster& broadcaster)
        : context_(context), broadcaster_(broadcaster) {}

    // Raises our incarnation above both its present value and `accused`, and returns it. It stays
    // at the last incarnation once it gets there. Go wraps to 0, which nobody believes.
    std::uint32_t raise_above(std::uint32_t accused);

    // Contradicts a message about us at incarnation `accused`, and lowers our own health. Refute
    // every accusation, however absurd: others may have believed it.
    void refute(TimePoint now, std::uint32_t accused);

    // Sends our record directly to `accuser`, which does not know our latest refutation. Go waits
    // until gossip or a push/pull reaches the accuser, and by then it may have declared us dead.
    //
    // Goes only to the address that we know for that member, at most twice per probe interval,
    // so nobody can make us flood a third party.
    void answer(TimePoint now, std::string_view accuser, Effects& out);

private:
    NodeContext& context_;
    Broadcaster& broadcaster_;
    RateLimit answers_{2, context_.config.probe_interval};
};

}  // namespace memberlist::core
