// Asks a node over TCP, without joining the cluster or changing anything in it.
#pragma once

#include <asio/awaitable.hpp>

#include "doctor/observations.hpp"
#include "node_client/stream_exchange.hpp"

namespace memberlist::tools {

struct StreamReply {
    StreamAnswer answer = StreamAnswer::none;
    std::string error;             ///< Why there was no proper answer.
    std::error_code failure;       ///< The code of `error`.
    std::optional<View> view;      ///< The node's list of members.
    std::size_t view_bytes = 0;    ///< About the size of that list on the wire.
    bool is_alertmanager = false;  ///< The list came with an Alertmanager's state.
    transports::Rings rings;       ///< The dskit hash rings that came with the list, if any.
    std::string rings_error;       ///< Why the state cannot be read as rings.
    /// Whether the node gave no list in time, but then answered a ping over TCP.
    bool answers_ping = false;
};

// Sends a push/pull without members, to which the node answers with its own list.
asio::awaitable<StreamReply> ask_for_members(asio::io_context& io, const frame::FrameConfig& config,
                                             std::vector<SocketAddress> addresses, Duration timeout,
                                             const transports::Route& route = {});

// Sends a ping, which a node answers only if its name is `node`, or `node` is empty.
asio::awaitable<StreamReply> ping_over_stream(asio::io_context& io, const frame::FrameConfig& config,
                                              SocketAddress address, Duration timeout,
                                              const transports::Route& route = {},
                                              std::string_view node = {});

}  // namespace memberlist::tools
