// TlsContexts: the only kind of Tls. Holds OpenSSL's context, and replaces it on reload().
#pragma once

#include <openssl/types.h>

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

private:
    const TlsOptions options_;
    bool verifies_servers_ = true;
    mutable std::mutex mutex_;  // guards `context_`
    std::shared_ptr<SSL_CTX> context_;
};

// Names the cause of `openssl_error`, one of OpenSSL's packed codes, on this connection.
TlsErrc tls_failure(const SSL& connection, unsigned long openssl_error);

}  // namespace memberlist::transports
