#include "transports/tls_contexts.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/lasting.hpp"
#include "transports/tls_use.hpp"

namespace memberlist::transports {

namespace {

// As in Go, only the extended key usage decides on a certificate's role, and "any" allows both.
template <std::uint32_t role>
int judge_purpose(int is_valid, X509_STORE_CTX* chain) {
    if (is_valid == 1 || X509_STORE_CTX_get_error(chain) != X509_V_ERR_INVALID_PURPOSE) return is_valid;
    X509* const certificate = X509_STORE_CTX_get_current_cert(chain);
    if (certificate == nullptr || (X509_get_extended_key_usage(certificate) & (role | XKU_ANYEKU)) == 0)
        return 0;
    if (X509_STORE_CTX_get_error_depth(chain) > 0 && X509_check_ca(certificate) != 1) return 0;
    X509_STORE_CTX_set_error(chain, X509_V_OK);
    return 1;
}

Result<std::shared_ptr<TlsContexts>> make_contexts(TlsOptions options, bool is_for_web) {
    constexpr std::size_t name_bytes_max = 253;
    std::string& name = options.server_name;
    if (name.size() > 1 && name.ends_with('.')) name.pop_back();
    if (name.size() > name_bytes_max || name.starts_with('.') || name.find('\0') != std::string::npos)
        return Error{Errc::invalid_argument, "the TLS server name is no host name"};
    auto tls = std::make_shared<TlsContexts>(std::move(options), is_for_web);
    if (auto loaded = tls->reload(); !loaded) return loaded.error();
    return tls;
}

// As in Go, only the alternative names of a certificate count, and not its subject.
bool expect_server(SSL* connection, const std::string& name, const IpAddress& dialed) {
    X509_VERIFY_PARAM* const rules = SSL_get0_param(connection);
    const auto ip = name.empty() ? std::optional(dialed) : IpAddress::parse(name);
    if (ip) return X509_VERIFY_PARAM_set1_ip_asc(rules, ip->to_string().c_str()) == 1;
    X509_VERIFY_PARAM_set_hostflags(
        rules, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
    std::string announced = name;
    return X509_VERIFY_PARAM_set1_host(rules, name.data(), name.size()) == 1 &&
           SSL_ctrl(connection, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, announced.data()) ==
               1;
}

constexpr int ended_code = 100;  // the code of tls_has_ended(); above all values of TlsErrc

class TlsCategory final : public std::error_category {
public:
    const char* name() const noexcept override { return "memberlist.tls"; }
    std::string message(int code) const override {
        if (code == ended_code)
            return "TLS has ended, because OpenSSL shuts down when the process exits; leave before that";
        switch (static_cast<TlsErrc>(code)) {
            case TlsErrc::expired_certificate:
                return "the peer's certificate has expired or is not valid yet; renew it, or check the "
                       "clocks";
            case TlsErrc::unknown_ca:
                return "the peer's certificate is signed by an unknown CA; check the CA file, and that the "
                       "two have different subjects";
            case TlsErrc::wrong_name:
                return "the peer's certificate is for another name or address; check the server name";
            case TlsErrc::bad_certificate:
                return "the peer's certificate is invalid, or not meant for its role as a client or a server";
            case TlsErrc::missing_certificate: return "the peer sent no certificate";
            case TlsErrc::refused_by_peer:
                return "the peer does not accept our certificate; check its CA, its names and its dates";
            case TlsErrc::plaintext_peer:
                return "the peer does not speak TLS, or hung up before the handshake";
            case TlsErrc::failed: break;
        }
        return "TLS failed; the peer may share no version or cipher with us";
    }
};

const std::error_category& tls_category() {
    static const Lasting<TlsCategory> category;
    return category.value();
}

TlsErrc verification_failure(long result) {
    switch (result) {
        case X509_V_ERR_CERT_HAS_EXPIRED:
        case X509_V_ERR_CERT_NOT_YET_VALID: return TlsErrc::expired_certificate;
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
        case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        case X509_V_ERR_CERT_SIGNATURE_FAILURE:  // another CA of the same name
        case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
        case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN: return TlsErrc::unknown_ca;
        case X509_V_ERR_HOSTNAME_MISMATCH:
        case X509_V_ERR_IP_ADDRESS_MISMATCH: return TlsErrc::wrong_name;
        default: return TlsErrc::bad_certificate;
    }
}

}  // namespace

std::error_code make_error_code(TlsErrc code) noexcept { return {static_cast<int>(code), tls_category()}; }

std::error_code tls_has_ended() { return {ended_code, tls_category()}; }

bool is_tls_failure(const std::error_code& error) { return error.category() == tls_category(); }

TlsErrc tls_failure(const SSL& connection, unsigned long openssl_error) {
    const long result = SSL_get_verify_result(&connection);
    if (result != X509_V_OK && SSL_get_verify_mode(&connection) != SSL_VERIFY_NONE)
        return verification_failure(result);
    switch (ERR_GET_LIB(openssl_error) == ERR_LIB_SSL ? ERR_GET_REASON(openssl_error) : 0) {
        case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE: return TlsErrc::missing_certificate;
        case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
        case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
        case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
        case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
        case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:  // the peer trusts another CA of the same name
        case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
        case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED: return TlsErrc::refused_by_peer;
        case SSL_R_WRONG_VERSION_NUMBER:
        case SSL_R_UNKNOWN_PROTOCOL:
        case SSL_R_PACKET_LENGTH_TOO_LONG:
        case SSL_R_HTTP_REQUEST: return TlsErrc::plaintext_peer;
        default: return TlsErrc::failed;
    }
}

Result<std::shared_ptr<Tls>> Tls::create(TlsOptions options) {
    const auto tls = make_contexts(std::move(options), false);
    if (!tls) return tls.error();
    return std::shared_ptr<Tls>(*tls);
}

Result<std::shared_ptr<TlsContexts>> TlsContexts::for_web(TlsOptions options, bool verifies_servers) {
    auto tls = make_contexts(std::move(options), true);
    if (tls) (*tls)->verifies_servers_ = verifies_servers;
    return tls;
}

Result<std::shared_ptr<Tls>> TlsContexts::trusting_anybody() {
    const auto tls = for_web({}, false);
    if (!tls) return tls.error();
    return std::shared_ptr<Tls>(*tls);
}

Result<void> TlsContexts::reload() { return load(false, NewAuthority::use_at_once); }

Result<void> TlsContexts::load(bool only_changes, NewAuthority policy) {
    const std::lock_guard files_lock(files_mutex_);
    const auto has_changed = files_.read();
    if (!has_changed) return has_changed.error();
    if (only_changes && !*has_changed) return {};
    // Only this function writes `credentials_`, so `files_mutex_` suffices to read them.
    auto credentials =
        files_.load(only_changes, policy == NewAuthority::follow_peers ? &credentials_ : nullptr);
    if (!credentials) return credentials.error();
    const std::lock_guard lock(mutex_);
    std::swap(credentials_, *credentials);
    sessions_.clear();
    return {};
}

std::chrono::sys_seconds TlsContexts::expiry() const {
    const std::lock_guard lock(mutex_);
    return credentials_.expiry;
}

std::string TlsContexts::renew(std::chrono::system_clock::time_point now, NewAuthority policy) {
    using namespace std::chrono;
    const sys_seconds second = floor<seconds>(now);
    const bool is_wait_over = has_met_other_ca_.exchange(false) || second + minutes(1) >= expiry();
    const auto loaded = load(true, is_wait_over ? NewAuthority::use_at_once : policy);
    const std::lock_guard lock(mutex_);
    std::string warning =
        loaded ? credentials_.oddity : "keeping the previous certificates: " + loaded.error().message();
    if (second >= credentials_.warn_from) {
        const auto left = ceil<hours>(credentials_.expiry - second).count();
        warning = "our TLS certificate or its CA " +
                  (left > 0 ? "expires within " + std::to_string(left) + " h" : "has expired") + "; " +
                  (warning.empty() ? "renew its file" : warning);
    }
    if (std::exchange(last_warning_, warning) == warning && second < last_warned_ + hours(1)) return {};
    last_warned_ = second;
    return warning;
}

SSL* TlsContexts::new_connection(const IpAddress* dialed) const {
    const std::lock_guard lock(mutex_);
    const bool is_client = dialed != nullptr;
    std::unique_ptr<SSL, decltype(&SSL_free)> connection(
        SSL_new((is_client ? credentials_.client : credentials_.server).get()), SSL_free);
    if (!connection) return nullptr;
    is_client ? SSL_set_connect_state(connection.get()) : SSL_set_accept_state(connection.get());
    const bool verifies = is_client ? verifies_servers_ : options_.verifies_clients;
    SSL_set_verify(connection.get(),
                   verifies ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_NONE,
                   is_client ? judge_purpose<XKU_SSL_SERVER> : judge_purpose<XKU_SSL_CLIENT>);
    if (is_client && options_.verifies_names &&
        !expect_server(connection.get(), options_.server_name, *dialed))
        return nullptr;
    return connection.release();
}

// keep_session() and offer_session() copy the session, because OpenSSL invalidates the session of a
// connection that ends without a TLS close_notify.
void TlsContexts::keep_session(const SSL& connection, const SocketAddress& server,
                               std::chrono::steady_clock::time_point now) const {
    constexpr std::size_t sessions_max = TlsCredentials::sessions_max;
    const SSL_SESSION* const session = SSL_get_session(&connection);
    if (SSL_session_reused(&connection) == 1) return;
    const std::lock_guard lock(mutex_);
    if (SSL_get_SSL_CTX(&connection) != credentials_.client.get()) return;
    sessions_.erase(server);
    if (session == nullptr || SSL_SESSION_is_resumable(session) != 1) return;
    if (sessions_.size() == sessions_max)
        std::erase_if(sessions_, [&](const auto& any) { return any.second.until <= now; });
    if (sessions_.size() < sessions_max)
        sessions_[server] = {{SSL_SESSION_dup(session), FreeUnlessEnded<SSL_SESSION_free>()},
                             now + TlsCredentials::session_time};
}

// If offering the session fails, the connection simply does a full handshake.
void TlsContexts::offer_session(SSL& connection, const SocketAddress& server,
                                std::chrono::steady_clock::time_point now) const {
    const std::lock_guard lock(mutex_);
    const auto kept = sessions_.find(server);
    if (kept == sessions_.end() || kept->second.value == nullptr || now >= kept->second.until) return;
    SSL_SESSION* const copy = SSL_SESSION_dup(kept->second.value.get());
    if (copy == nullptr || SSL_set_session(&connection, copy) != 1) ERR_clear_error();
    SSL_SESSION_free(copy);
}

}  // namespace memberlist::transports
