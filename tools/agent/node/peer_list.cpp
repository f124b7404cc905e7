#include "agent/node/peer_list.hpp"

#include <asio/io_context.hpp>
#include <optional>

#include "memberlist/node.hpp"
#include "node_client/stream_exchange.hpp"
#include "wire/encode.hpp"

namespace memberlist::agent {

namespace {

frame::FrameConfig frame_config(const Config& config) {
    frame::FrameConfig frame;
    frame.label = config.label;
    frame.accept_lz4 = config.accept_lz4.value_or(config.compression == CompressionMethod::lz4);
    frame.decompressor = config.decompressor;
    frame.limits.accept_states_of(config.limits.state_bytes);
    frame.keyring = config.keyring;
    frame.verify_incoming = config.gossip_verify_incoming;
    frame.verify_outgoing = config.gossip_verify_outgoing;
    return frame;
}

std::set<std::string> members_in(const wire::PushPull& state) {
    std::set<std::string> names;
    for (const wire::PushNodeState& node : state.nodes) {
        if (node.state == static_cast<std::int64_t>(NodeState::alive) ||
            node.state == static_cast<std::int64_t>(NodeState::suspect))
            names.emplace(node.name);
    }
    return names;
}

}  // namespace

PeerList::PeerList(const Config& config, Duration timeout, transports::Route route)
    : frame_(frame_config(config)), timeout_(timeout), route_(std::move(route)) {}

Result<std::set<std::string>> PeerList::ask(const SocketAddress& address) {
    const std::unique_lock lock(asking_, std::try_to_lock);
    if (!lock)
        return Error{Errc::limit_exceeded,
                     "another member is being asked for its list; try again in a moment"};
    std::optional<std::set<std::string>> names;
    tools::StreamExchange::Handlers handlers;
    handlers.request = [](const SocketAddress&) {
        Bytes message;
        wire::encode_push_pull_header(false, 0, 0, message);
        return message;
    };
    handlers.on_answer = [&](const wire::StreamMessage& answer) {
        if (const auto* state = std::get_if<wire::PushPull>(&answer)) names = members_in(*state);
    };
    handlers.on_failure = [](const auto&) {};
    asio::io_context io;
    std::make_shared<tools::StreamExchange>(io, frame_, std::move(handlers), route_)
        ->start({address}, timeout_);
    io.run();
    if (names) return std::move(*names);
    return Error{Errc::timed_out, address.to_string() + " did not answer with its list over TCP"};
}

}  // namespace memberlist::agent
