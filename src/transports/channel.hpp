// Channel: the settings that the TCP transport's receiving side (Inbound) and sending side
// (Outbound) share.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "transports/route.hpp"
#include "transports/tls_contexts.hpp"
#include "transports/tls_use.hpp"

namespace memberlist::transports {

struct Channel {
    Framing framing = Framing::dskit;
    std::shared_ptr<Tls> tls = {};
    TransportLimits limits = {};
    std::size_t packet_bytes_max = dskit_packet_bytes;
    /// Called for each packet or connection that is dropped, with the peer and the reason.
    std::function<void(const SocketAddress& peer, const Error& why)> on_drop = {};
    /// Packets leave from this address, as with UDP, so that their receivers recognize the sender.
    IpAddress source = {};
    /// Whether the error tls_has_ended() was reported. All copies of the Channel share this flag,
    /// because that error concerns all peers and should be reported only once.
    std::shared_ptr<bool> has_reported_end = std::make_shared<bool>();

    // Reports a connection that failed because of TLS. Other failures mean that a peer is gone,
    // which is for the protocol to find.
    void report_tls(const SocketAddress& peer, const std::error_code& error) const {
        if (!is_tls_failure(error)) return;
        if (error == tls_has_ended() && std::exchange(*has_reported_end, true)) return;
        const Errc reason = error == TlsErrc::plaintext_peer ? Errc::not_encrypted : Errc::refused_by_policy;
        on_drop(peer, {reason, error.message()});
    }
};

}  // namespace memberlist::transports
