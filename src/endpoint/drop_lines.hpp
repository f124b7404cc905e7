// Chooses the log line for a datagram or stream that could not be read. The lines have the wording
// of Go's log.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "memberlist/error.hpp"
#include "memberlist/log.hpp"

namespace memberlist::endpoint {

struct DropLine {
    LogLevel level = LogLevel::error;
    /// A template with "{error}" in it (see LogRecord).
    std::string_view message;
};

// For an error in the layers around a packet's messages (Go: net.go ingestPacket, handleCommand,
// handleCompound, handleCompressed).
DropLine packet_drop_line(const Error& error);

// The log line for a message in a packet that fails to decode. `type` is its type byte.
DropLine undecoded_line(std::uint8_t type);

// The log line for a failure of an accepted stream. `type` is the type byte of the stream's
// message, if that byte was read (Go: net.go handleConn).
DropLine stream_drop_line(const Error& error, std::optional<std::uint8_t> type);

}  // namespace memberlist::endpoint
