// Route: says how to reach the nodes of a cluster: with which framing, and whether with TLS.
#pragma once

#include <memory>
#include <optional>

#include "memberlist/transports.hpp"

namespace memberlist::transports {

// The largest packet that we accept with dskit's transport. dskit fills packets up to 10 MiB.
inline constexpr std::size_t dskit_packet_bytes = 16 * 1024 * 1024;
inline constexpr std::uint16_t alertmanager_port = 9094;

struct Route {
    std::optional<Framing> framing = {};  ///< Absent: memberlist's own UDP and TCP.
    std::shared_ptr<Tls> tls = {};        ///< May be null.
};

// Whether `error` is in the category of TlsErrc.
bool is_tls_failure(const std::error_code& error);

}  // namespace memberlist::transports
