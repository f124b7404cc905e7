// Finds out whether a program other than a memberlist node listens on a TCP port.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <string>
#include <vector>

#include "memberlist/address.hpp"
#include "memberlist/time.hpp"

namespace memberlist::tools {

// Sends one request that makes most servers answer and changes nothing in them. Returns what
// listens at the first address that accepts the connection, such as "it is an HTTP server". Returns
// an empty string if the program may be a memberlist node, which answers with memberlist's own
// error message, or not at all.
asio::awaitable<std::string> recognize_other_program(asio::io_context& io,
                                                     std::vector<SocketAddress> addresses, Duration timeout);

}  // namespace memberlist::tools
