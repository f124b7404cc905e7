// TlsContexts: the only implementation of the interface Tls. Holds OpenSSL's context, and replaces
// it on reload().
#pragma once

#include <openssl/ssl.h>

#include <atomic>
#include <chrono>
#include <map>
#include <memory>
#include <utility>

#include "base/fork.hpp"
#include "transports/route.hpp"
#include "transports/tls_files.hpp"

namespace memberlist::transports {

// What a renewal does if the new files have another CA, which would cut us off from peers that
// still use the previous files.
enum class NewAuthority : std::uint8_t {
    use_at_once,
    /// Waits until a handshake fails over a CA, or the previous certificates are about to expire.
    follow_peers,
};

class TlsContexts final : public Tls {
public:
    TlsContexts(TlsOptions options, bool is_for_web)
        : options_(std::move(options)), files_(options_, is_for_web) {}

    static const TlsContexts& of(const Tls& tls) { return static_cast<const TlsContexts&>(tls); }
    // Has no certificate and trusts any. Only for finding out what a port speaks.
    static Result<std::shared_ptr<Tls>> trusting_anybody();
    // Creates the contexts for a client of HTTPS. `options.ca_file` may be a folder, or empty for
    // the system's CAs.
    static Result<std::shared_ptr<TlsContexts>> for_web(TlsOptions options, bool verifies_servers);

    Result<void> reload() override;
    std::chrono::sys_seconds expiry() const override;
    // Reloads if a file has changed. Returns a warning for the log, or an empty text. An unchanged
    // warning is returned only once an hour.
    std::string renew(std::chrono::system_clock::time_point now,
                      NewAuthority policy = NewAuthority::use_at_once);
    // Notes that a peer may have changed its CA, so that the next renew() switches to our new
    // files. An attacker can trigger this, too, but only makes us use our own files.
    void on_failed_handshake(const std::error_code& error) const {
        if (error == TlsErrc::unknown_ca || error == TlsErrc::refused_by_peer) has_met_other_ca_ = true;
    }

    bool has_certificate() const { return !options_.certificate_file.empty(); }
    // Returns a connection, which the caller owns, or null if memory ran out. `dialed` is null for
    // one that we accepted. This and the two functions below need a TlsUse.
    SSL* new_connection(const IpAddress* dialed) const;

    // Where each packet takes a connection, most of the cost is that of verifying certificates. So
    // we keep the ticket that a server has sent on a connection, and resume that session, though
    // only for TlsCredentials::session_time, and not after reload(). Go's nodes do not resume
    // sessions.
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

    Result<void> load(bool only_changes, NewAuthority policy);

    const TlsOptions options_;
    bool verifies_servers_ = true;
    // A handshake has failed because of a CA since the last renew().
    mutable std::atomic<bool> has_met_other_ca_ = false;
    Mutex files_mutex_;  // guards `files_`
    TlsFiles files_;
    mutable Mutex mutex_;  // guards the members below
    TlsCredentials credentials_;
    std::string last_warning_;
    std::chrono::sys_seconds last_warned_{};
    mutable std::map<SocketAddress, Session> sessions_;
};

// Names the cause of `openssl_error`, one of OpenSSL's packed codes, on this connection.
TlsErrc tls_failure(const SSL& connection, unsigned long openssl_error);

}  // namespace memberlist::transports
