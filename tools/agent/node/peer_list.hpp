// PeerList: asks another member, Go or C++, for the members that it lists.
#pragma once

#include <mutex>
#include <set>
#include <string>

#include "frame/frame_config.hpp"
#include "memberlist/config.hpp"
#include "transports/route.hpp"

namespace memberlist::agent {

// Thread-safe.
class PeerList {
public:
    static constexpr Duration usual_timeout = std::chrono::seconds(5);

    // `config` is that of this node, whose label and keys are used. `route`: its transport.
    explicit PeerList(const Config& config, Duration timeout = usual_timeout, transports::Route route = {});

    // Returns the names of the members that the node at `address` considers alive or suspect. Sends
    // it a push/pull without members, which changes nothing there. Blocks for at most `timeout`.
    // Errors:
    // - `limit_exceeded`: another thread is asking. The answer is large, so only one may ask.
    // - `timed_out`: there is no usable answer.
    Result<std::set<std::string>> ask(const SocketAddress& address);

    // The label and the keys of this node.
    const frame::FrameConfig& frame() const { return frame_; }

private:
    const frame::FrameConfig frame_;
    const Duration timeout_;
    const transports::Route route_;
    std::mutex asking_;
};

}  // namespace memberlist::agent
