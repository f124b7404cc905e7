#include "transports/tls_contexts.hpp"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <filesystem>
#include <fstream>

#include "memberlist/text.hpp"

namespace memberlist::transports {

namespace {

using Context = std::shared_ptr<SSL_CTX>;

Error unusable_file(const std::string& role, const std::string& path, const std::string& why) {
    ERR_clear_error();
    return {Errc::invalid_argument,
            "the TLS " + role + " " + render_text(path, 4'096, TextForm::quoted) + " " + why};
}

// A pipe could block forever, and cannot be read again. The name of a file that does not exist is
// not repeated, because it may be the key itself.
Result<void> check_readable(const std::string& role, const std::string& path) {
    constexpr std::uintmax_t bytes_max = std::uintmax_t{4} << 20;
    std::error_code error;
    const auto status = std::filesystem::status(path, error);
    if (error || path.empty())
        return Error{
            Errc::invalid_argument,
            "the TLS " + role + (path.empty() ? " is missing" : " cannot be opened: " + error.message())};
    if (!std::filesystem::is_regular_file(status)) return unusable_file(role, path, "is not a regular file");
    if (std::filesystem::file_size(path, error) > bytes_max)
        return unusable_file(role, path, "is larger than 4 MiB");
    if (!std::ifstream(path)) return unusable_file(role, path, "cannot be opened; check its permissions");
    return {};
}

std::string openssl_reason() {
    const char* const reason = ERR_reason_error_string(ERR_peek_error());
    return reason == nullptr ? "" : std::string(" (") + reason + ")";
}

Result<void> load_identity(const TlsOptions& options, SSL_CTX* context) {
    const std::string& certificate = options.certificate_file;
    if (auto checked = check_readable("certificate", certificate); !checked) return checked;
    if (auto checked = check_readable("key", options.key_file); !checked) return checked;
    if (SSL_CTX_use_certificate_chain_file(context, certificate.c_str()) != 1)
        return unusable_file("certificate", certificate,
                             "holds no usable certificate in PEM format" + openssl_reason());
    if (X509_cmp_current_time(X509_get0_notAfter(SSL_CTX_get0_certificate(context))) <= 0)
        return unusable_file("certificate", certificate, "has expired");
    const bool is_loaded =
        SSL_CTX_use_PrivateKey_file(context, options.key_file.c_str(), SSL_FILETYPE_PEM) == 1;
    if (!is_loaded && ERR_GET_LIB(ERR_peek_error()) != ERR_LIB_X509)
        return unusable_file("key", options.key_file,
                             "holds no private key in PEM format without a passphrase");
    if (!is_loaded || SSL_CTX_check_private_key(context) != 1)
        return unusable_file("key", options.key_file, "does not belong to the certificate");
    return {};
}

// Go's nodes resume no sessions, and an unread ticket would make their close a reset.
Result<Context> new_context() {
    Context context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
    if (!context || SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) != 1 ||
        SSL_CTX_set_num_tickets(context.get(), 0) != 1) {
        const Error error{Errc::invalid_argument, "OpenSSL offers no TLS" + openssl_reason()};
        ERR_clear_error();
        return error;
    }
    SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
    SSL_CTX_set_mode(context.get(), SSL_MODE_NO_AUTO_CHAIN);
    // Otherwise OpenSSL would ask for a passphrase on the terminal.
    SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return 0; });
    return context;
}

Result<Context> load_context(const TlsOptions& options) {
    ERR_clear_error();
    auto context = new_context();
    if (!context) return context;
    if (auto checked = check_readable("CA", options.ca_file); !checked) return checked.error();
    if (SSL_CTX_load_verify_file(context->get(), options.ca_file.c_str()) != 1)
        return unusable_file("CA", options.ca_file, "holds no certificate in PEM format");
    // As in Go, a certificate of this file is trusted even if it is not a root.
    if (X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context->get()), X509_V_FLAG_PARTIAL_CHAIN) != 1)
        return unusable_file("CA", options.ca_file, "cannot be used" + openssl_reason());
    if (options.certificate_file.empty() && options.key_file.empty()) return context;
    if (auto loaded = load_identity(options, context->get()); !loaded) return loaded.error();
    return context;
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

class TlsCategory final : public std::error_category {
public:
    const char* name() const noexcept override { return "memberlist.tls"; }
    std::string message(int code) const override {
        switch (static_cast<TlsErrc>(code)) {
            case TlsErrc::expired_certificate:
                return "the peer's certificate has expired or is not valid yet; renew it, or check the "
                       "clocks";
            case TlsErrc::unknown_ca:
                return "the peer's certificate is signed by an unknown CA; check the CA file";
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
    static const TlsCategory category;
    return category;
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
        case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:  // it has another CA of the same name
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
    constexpr std::size_t name_bytes_max = 253;
    if (options.server_name.size() > name_bytes_max || options.server_name.starts_with('.') ||
        options.server_name.find('\0') != std::string::npos)
        return Error{Errc::invalid_argument, "the TLS server name is no host name"};
    std::shared_ptr<Tls> tls = std::make_shared<TlsContexts>(std::move(options));
    if (auto loaded = tls->reload(); !loaded) return loaded.error();
    return tls;
}

Result<std::shared_ptr<Tls>> TlsContexts::trusting_anybody() {
    const auto context = new_context();
    if (!context) return context.error();
    const auto tls = std::make_shared<TlsContexts>(TlsOptions{});
    tls->verifies_servers_ = false;
    tls->context_ = *context;
    return std::shared_ptr<Tls>(tls);
}

Result<void> TlsContexts::reload() {
    auto context = load_context(options_);
    if (!context) return context.error();
    const std::lock_guard lock(mutex_);
    context_.swap(*context);
    sessions_.clear();
    return {};
}

SSL* TlsContexts::new_connection(const IpAddress* dialed) const {
    const std::lock_guard lock(mutex_);
    std::unique_ptr<SSL, decltype(&SSL_free)> connection(SSL_new(context_.get()), SSL_free);
    if (!connection) return nullptr;
    const bool verifies = dialed != nullptr ? verifies_servers_ : options_.verifies_clients;
    SSL_set_verify(connection.get(),
                   verifies ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_NONE, nullptr);
    if (dialed != nullptr && !expect_server(connection.get(), options_.server_name, *dialed)) return nullptr;
    return connection.release();
}

// Both work on copies: OpenSSL spoils the session of a connection that ends without its notice.
void TlsContexts::keep_session(const SSL& connection, const SocketAddress& server,
                               std::chrono::steady_clock::time_point now) const {
    constexpr std::size_t sessions_max = 1'024;  // other servers get full handshakes
    const SSL_SESSION* const session = SSL_get_session(&connection);
    if (SSL_session_reused(&connection) == 1 || session == nullptr || SSL_SESSION_is_resumable(session) != 1)
        return;
    const std::lock_guard lock(mutex_);
    if (SSL_get_SSL_CTX(&connection) != context_.get()) return;
    sessions_.erase(server);
    if (sessions_.size() == sessions_max)
        std::erase_if(sessions_, [&](const auto& any) { return any.second.until <= now; });
    if (sessions_.size() < sessions_max)
        sessions_[server] = {{SSL_SESSION_dup(session), SSL_SESSION_free}, now + session_time};
}

// After a failure, the handshake is a full one.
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
