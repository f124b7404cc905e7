// TlsContexts: the only kind of Tls. Holds OpenSSL's context, and replaces it on reload().
#pragma once

#include <openssl/ssl.h>

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <utility>

#include "transports/route.hpp"

namespace memberlist::transports {

class TlsContexts final : public Tls {
public:
    explicit TlsContexts(TlsOptions options) : options_(std::move(options)) {}

    static const TlsContexts& of(const Tls& tls) { return static_cast<const TlsContexts&>(tls); }
    // Has no certificate and trusts any. Only for finding out what a port speaks.
    static Result<std::shared_ptr<Tls>> trusting_anybody();

    Result<void> reload() override;

    bool has_certificate() const { return !options_.certificate_file.empty(); }
    // Returns a connection, which the caller owns, or null if memory ran out. `dialed` is null for
    // one that we accepted.
    SSL* new_connection(const IpAddress* dialed) const;

    // Where each packet takes a connection, most of the cost is that of verifying certificates. So
    // we keep the ticket that a server has sent on a connection, and resume that session, though
    // only for `session_time` after its full handshake, and not after reload(). Go's nodes do not.
    static constexpr std::chrono::minutes session_time{10};
    void keep_session(const SSL& connection, const SocketAddress& server,
                      std::chrono::steady_clock::time_point now) const;
    void offer_session(SSL& connection, const SocketAddress& server,
                       std::chrono::steady_clock::time_point now) const;
    void forget_session(const SocketAddress& server) const {
        const std::lock_guard lock(mutex_);
        sessions_.erase(server);
    }

private:
    struct Session {
        std::shared_ptr<SSL_SESSION> value;
        std::chrono::steady_clock::time_point until;
    };

    const TlsOptions options_;
    bool verifies_servers_ = true;
    mutable std::mutex mutex_;  // guards the members below
    std::shared_ptr<SSL_CTX> context_;
    mutable std::map<SocketAddress, Session> sessions_;
};

// Names the cause of `openssl_error`, one of OpenSSL's packed codes, on this connection.
TlsErrc tls_failure(const SSL& connection, unsigned long openssl_error);

}  // namespace memberlist::transports
