#include "transports/tls_files.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <type_traits>
#include <vector>

#include "base/plain_text.hpp"
#include "files/saved_text.hpp"
#include "files/small_file.hpp"
#include "memberlist/text.hpp"
#include "transports/tls_use.hpp"

namespace memberlist::transports {

namespace {

namespace fs = std::filesystem;
using Context = std::shared_ptr<SSL_CTX>;
using Certificate = std::shared_ptr<X509>;

constexpr std::size_t pem_bytes_max = std::size_t{4} << 20;

Error unusable_file(const std::string& role, const std::string& path, const std::string& why) {
    if (const TlsUse use; use) ERR_clear_error();
    return {Errc::invalid_argument,
            "the TLS " + role + " " + render_text(path, 4'096, TextForm::quoted) + " " + why};
}

std::string openssl_reason() {
    const char* const reason = ERR_reason_error_string(ERR_peek_error());
    return reason == nullptr ? "" : std::string(" (") + reason + ")";
}

Result<std::string> read_pem(const std::string& path, Pipes pipes) {
    auto bytes = read_file(path, pem_bytes_max, pipes);
    if (!bytes) return bytes;
    constexpr std::string_view der_sequence = "\x30\x82";
    if (bytes->starts_with(der_sequence))
        return Error{Errc::invalid_argument, "it is in DER format, not PEM"};
    return decode_text(std::move(*bytes));
}

// Reads the PEM files in a folder. As in Consul, subfolders count, and links to folders are not
// followed.
Result<std::string> read_pem_folder(const std::string& path) {
    constexpr std::size_t entries_max = 10'000;
    constexpr int depth_max = 16;
    std::string all;
    std::size_t entries = 0;
    std::error_code error;
    // The folder itself must be readable. Unreadable subfolders, as `private` often is, are
    // skipped.
    if (const fs::directory_iterator top(path, error); error) return Error(error);
    fs::recursive_directory_iterator entry(path, fs::directory_options::skip_permission_denied, error);
    for (; !error && entry != fs::end(entry); entry.increment(error)) {
        if (++entries > entries_max) return Error{Errc::limit_exceeded, "it has more than 10,000 entries"};
        if (entry.depth() > depth_max)
            return Error{Errc::limit_exceeded, "it has more than 16 levels of subfolders"};
        all += read_pem(entry->path().string(), Pipes::refuse).value_or("") + '\n';
        if (all.size() > pem_bytes_max) return Error{Errc::limit_exceeded, "it is larger than 4 MiB"};
    }
    if (error) return Error(error);
    return all;
}

std::unique_ptr<BIO, decltype(&BIO_free)> bio_of(std::string_view text) {
    return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

// A passphrase callback that gives none. Without it, OpenSSL would ask on the terminal.
int no_passphrase(char*, int, int, void*) { return 0; }

// Parses the certificates in a PEM text. As in Go, a damaged PEM block is skipped.
std::vector<Certificate> certificates_in(std::string_view text, TlsCredentials& credentials) {
    std::vector<Certificate> all;
    while (!text.empty()) {
        const std::string_view block = text.substr(0, text.find("\n-----BEGIN ", 1));
        text.remove_prefix(block.size());
        const auto source = bio_of(block);
        if (X509* const read =
                source ? PEM_read_bio_X509_AUX(source.get(), nullptr, no_passphrase, nullptr) : nullptr) {
            all.emplace_back(read, X509_free);
        } else if (trimmed(block).starts_with("-----BEGIN CERTIFICATE-")) {
            credentials.flaw = "a certificate in the TLS files is damaged or cut short";
        }
    }
    ERR_clear_error();
    return all;
}

// A malformed time counts as long ago.
TlsCredentials::Time time_of(const ASN1_TIME* time) {
    using namespace std::chrono;
    std::tm parts{};
    if (ASN1_TIME_to_tm(time, &parts) != 1) return {};
    return sys_days(year(parts.tm_year + 1900) / (parts.tm_mon + 1) / parts.tm_mday) + hours(parts.tm_hour) +
           minutes(parts.tm_min) + seconds(parts.tm_sec);
}

TlsCredentials::Time end_of(const Certificate& certificate) {
    return time_of(X509_get0_notAfter(certificate.get()));
}

// Records when the certificate expires, and when to begin warning: in the last tenth of its
// lifetime, but at most 7 days ahead. Tools normally renew a certificate long before that.
void note_expiry(const Certificate& certificate, TlsCredentials& credentials) {
    const auto end = end_of(certificate);
    const auto notice = std::min<std::chrono::seconds>(
        (end - time_of(X509_get0_notBefore(certificate.get()))) / 10, std::chrono::days(7));
    credentials.expiry = std::min(credentials.expiry, end);
    credentials.warn_from = std::min(credentials.warn_from, end - notice);
}

using CheckedCertificate = std::conditional_t<(OPENSSL_VERSION_MAJOR >= 4), const X509, X509>;

// Chooses issuers as Go does: key ids and serial numbers are hints, and the signature decides.
// OpenSSL verifies the chosen chain afterwards.
int is_issued_by(X509_STORE_CTX*, CheckedCertificate* certificate, CheckedCertificate* issuer) {
    if (X509_NAME_cmp(X509_get_issuer_name(certificate), X509_get_subject_name(issuer)) != 0) return 0;
    const ASN1_OCTET_STRING* const wanted = X509_get0_authority_key_id(certificate);
    const ASN1_OCTET_STRING* const offered = X509_get0_subject_key_id(issuer);
    if (wanted != nullptr && offered != nullptr && ASN1_OCTET_STRING_cmp(wanted, offered) == 0) return 1;
    EVP_PKEY* const key = X509_get0_pubkey(issuer);
    ERR_set_mark();
    const bool is_signed = key != nullptr && X509_verify(certificate, key) == 1;
    ERR_pop_to_mark();
    return is_signed ? 1 : 0;
}

constexpr unsigned ticket_request = 58;  // the extension of RFC 9149

// As a client, we ask for one ticket after a full handshake, and for none after a resumed one.
// SSL_set_num_tickets(), which OpenSSL ignores for clients, turns the request off with 0.
// NOLINTNEXTLINE(readability-function-size): OpenSSL dictates the parameters
int request_ticket(SSL* connection, unsigned /*extension*/, unsigned message, const unsigned char** data,
                   std::size_t* size, X509* /*certificate*/, std::size_t /*link*/, int* /*alert*/,
                   void* /*argument*/) {
    static constexpr std::array<unsigned char, 2> counts{1, 0};
    *data = counts.data();
    *size = counts.size();
    return message == SSL_EXT_CLIENT_HELLO && SSL_get_num_tickets(connection) > 0 ? 1 : 0;
}

// Only a client that asks gets a ticket: if a client closes with a ticket unread, TCP resets the
// connection, which loses what the client has written. A client that brings a ticket gets no other,
// so that it cannot put off its verification for ever.
int choose_tickets(SSL* connection, int* /*alert*/, void* /*argument*/) {
    const unsigned char* data = nullptr;
    std::size_t size = 0;
    const auto read = [&](unsigned extension) {
        return SSL_client_hello_get0_ext(connection, extension, &data, &size) == 1;
    };
    const std::size_t tickets =
        !read(TLSEXT_TYPE_psk) && read(ticket_request) && size == 2 && *data > 0 ? 1 : 0;
    return SSL_set_num_tickets(connection, tickets) == 1 ? SSL_CLIENT_HELLO_SUCCESS : SSL_CLIENT_HELLO_ERROR;
}

// Turns on TLS session resumption. A ticket only names a session in this context's cache, so no
// session outlives a reload of the certificate files.
bool cache_sessions(SSL_CTX* context) {
    constexpr unsigned char purpose = 1;
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_SERVER);
    SSL_CTX_sess_set_cache_size(context, TlsCredentials::sessions_max);
    SSL_CTX_set_timeout(context, TlsCredentials::session_time / std::chrono::seconds(1));
    SSL_CTX_set_client_hello_cb(context, choose_tickets, nullptr);
    // If OpenSSL refuses the extension, our nodes merely resume no sessions with each other.
    SSL_CTX_add_custom_ext(context, ticket_request,
                           SSL_EXT_CLIENT_HELLO | SSL_EXT_TLS1_3_ENCRYPTED_EXTENSIONS, request_ticket,
                           nullptr, nullptr, nullptr, nullptr);
    return SSL_CTX_set_session_id_context(context, &purpose, 1) == 1;
}

// Creates an OpenSSL context. As in Go, a configured CA is trusted even if it is not a root.
Result<Context> new_context() {
    Context context(SSL_CTX_new(TLS_method()), FreeUnlessEnded<SSL_CTX_free>());
    if (!context || SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) != 1 ||
        !cache_sessions(context.get()) ||
        X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context.get()), X509_V_FLAG_PARTIAL_CHAIN) != 1) {
        const Error error{Errc::invalid_argument, "OpenSSL offers no TLS" + openssl_reason()};
        ERR_clear_error();
        return error;
    }
    SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_mode(context.get(), SSL_MODE_NO_AUTO_CHAIN);
    X509_STORE_set_check_issued(SSL_CTX_get_cert_store(context.get()), is_issued_by);
    return context;
}

// Records the expiry of our certificate and of its issuers up to the CA. Other certificates in the
// files are ignored, because nobody may need them any more.
void note_expiry_of_path(const std::vector<Certificate>& chain, const std::vector<Certificate>& authorities,
                         TlsCredentials& credentials) {
    Certificate link = chain.front();
    const auto issuer_among = [&link](const std::vector<Certificate>& candidates) {
        Certificate best;
        for (const Certificate& any : candidates) {
            if (is_issued_by(nullptr, link.get(), any.get()) == 1 && (!best || end_of(any) > end_of(best)))
                best = any;
        }
        return best;
    };
    for (std::size_t i = 0; link && i < chain.size(); ++i, link = issuer_among(chain)) {
        note_expiry(link, credentials);
        if (const Certificate root = issuer_among(authorities)) return note_expiry(root, credentials);
    }
}

// The next three functions return what is wrong with the file, or an empty text.
std::string use_authorities(SSL_CTX* context, const std::vector<Certificate>& authorities,
                            TlsCredentials& credentials) {
    if (authorities.empty()) return "holds no certificate in PEM format";
    for (const Certificate& authority : authorities) {
        if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) != 1)
            return "cannot be used" + openssl_reason();
    }
    note_expiry(*std::ranges::max_element(authorities, {}, end_of), credentials);
    return {};
}

std::string use_chain(SSL_CTX* context, const std::vector<Certificate>& chain, TlsCredentials& credentials) {
    if (chain.empty() || SSL_CTX_use_certificate(context, chain.front().get()) != 1)
        return "holds no usable certificate in PEM format" + openssl_reason();
    X509* const own = chain.front().get();
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    if (end_of(chain.front()) <= now) return "has expired";
    if (time_of(X509_get0_notBefore(own)) > now) credentials.flaw = "our TLS certificate is not valid yet";
    for (const Certificate& link : chain) {
        if (link.get() != own && SSL_CTX_ctrl(context, SSL_CTRL_CHAIN_CERT, 1, link.get()) != 1)
            return "holds an unusable intermediate certificate" + openssl_reason();
    }
    if (X509_self_signed(own, 0) == 1 && X509_self_signed(own, 1) != 1)
        credentials.oddity =
            "our TLS certificate has the subject of its CA and no key ids. OpenSSL takes such certificates "
            "for self-signed and refuses them; issue them with another subject";
    ERR_clear_error();
    return {};
}

std::string use_key(SSL_CTX* context, std::string_view text) {
    const auto source = bio_of(text);
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
        source ? PEM_read_bio_PrivateKey(source.get(), nullptr, no_passphrase, nullptr) : nullptr,
        EVP_PKEY_free);
    if (!key) return "holds no private key in PEM format without a passphrase";
    if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1)
        return "does not belong to the certificate";
    return {};
}

// Whether a CA of `client` has issued the certificate of `server`, whatever its dates and names.
bool trusts(const TlsCredentials& client, const TlsCredentials& server) {
    X509* const certificate = SSL_CTX_get0_certificate(server.server.get());
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_ctrl(server.server.get(), SSL_CTRL_GET_CHAIN_CERTS, 0, &chain);
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                                X509_STORE_CTX_free);
    bool is_trusted = false;
    if (certificate != nullptr && check &&
        X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(client.client.get()), certificate, chain) ==
            1) {
        X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
        is_trusted = X509_verify_cert(check.get()) == 1;
    }
    ERR_clear_error();
    return is_trusted;
}

// Whether we, with `ours`, and peers with `of_peers` would fail to trust each other. If the CA of
// `of_peers` has not even issued their own certificate, we cannot tell, and return false.
bool would_cut_off(const TlsCredentials& ours, const TlsCredentials& of_peers) {
    return trusts(of_peers, of_peers) && !(trusts(ours, of_peers) && trusts(of_peers, ours));
}

}  // namespace

TlsFiles::~TlsFiles() {
    for (auto& [path, file] : files_) OPENSSL_cleanse(file.text.data(), file.text.size());
}

Result<bool> TlsFiles::read() {
    Result<void> done;
    if (!is_for_web_ || !options_.ca_file.empty()) done = read_one("CA", options_.ca_file);
    const auto read_pair = [&](const std::string& role, const std::string& certificate,
                               const std::string& key) {
        if (certificate.empty() && key.empty()) return;
        if (done) done = read_one(role + "certificate", certificate);
        if (done) done = read_one(role + "key", key);
    };
    read_pair("", options_.certificate_file, options_.key_file);
    read_pair("client ", options_.client_certificate_file, options_.client_key_file);
    if (!done) return done.error();
    return has_changed_;
}

// The name of a file that does not exist is not repeated, because it may be the key itself.
Result<void> TlsFiles::read_one(const std::string& role, const std::string& path) {
    const auto [entry, is_new] = files_.try_emplace(path);
    File& file = entry->second;
    if (file.is_pipe) return {};
    std::error_code error;
    const auto status = fs::status(path, error);
    if (error || path.empty())
        return Error{
            Errc::invalid_argument,
            "the TLS " + role + (path.empty() ? " is missing" : " cannot be opened: " + error.message())};
    const bool is_folder = is_for_web_ && path == options_.ca_file && fs::is_directory(status);
    if (!is_folder && !fs::is_regular_file(status) && !fs::is_fifo(status))
        return unusable_file(role, path, "is not a regular file or a pipe");
    auto text = is_folder ? read_pem_folder(path) : read_pem(path, is_new ? Pipes::read : Pipes::refuse);
    if (!text) return unusable_file(role, path, "is unusable: " + text.error().message());
    has_changed_ |= *text != file.text;
    OPENSSL_cleanse(file.text.data(), file.text.size());
    file = {std::move(*text), fs::is_fifo(status)};
    return {};
}

Result<TlsCredentials> TlsFiles::load(bool is_renewal, const TlsCredentials* of_peers) {
    const TlsUse use;
    if (!use) return Error(tls_has_ended());
    ERR_clear_error();
    TlsCredentials credentials;
    const auto server = load_context(options_.certificate_file, options_.key_file, credentials);
    const auto client =
        !server || options_.client_key_file.empty()
            ? server
            : load_context(options_.client_certificate_file, options_.client_key_file, credentials);
    if (!client) return client.error();
    if (is_renewal && !credentials.flaw.empty() && credentials.flaw != flaw_)
        return Error{Errc::invalid_argument, credentials.flaw};
    credentials.server = *server;
    credentials.client = *client;
    if (of_peers != nullptr && would_cut_off(credentials, *of_peers))
        return Error{Errc::invalid_argument,
                     "the files have another CA, which dskit's nodes load only when they restart. We follow "
                     "when a peer has changed its CA, or on SIGHUP or Tls::reload()"};
    flaw_ = credentials.flaw;
    has_changed_ = false;
    return credentials;
}

Result<Context> TlsFiles::load_context(const std::string& certificate, const std::string& key,
                                       TlsCredentials& credentials) const {
    auto context = new_context();
    if (!context) return context;
    const std::string& authorities = options_.ca_file;
    const auto trusted = certificates_in(authorities.empty() ? "" : files_.at(authorities).text, credentials);
    if (authorities.empty()) {
        if (SSL_CTX_set_default_verify_paths(context->get()) != 1)
            return Error{Errc::invalid_argument,
                         "the system's authorities cannot be used" + openssl_reason()};
    } else if (auto why = use_authorities(context->get(), trusted, credentials); !why.empty()) {
        return unusable_file("CA", authorities, why);
    }
    if (key.empty()) return context;
    const auto chain = certificates_in(files_.at(certificate).text, credentials);
    if (auto why = use_chain(context->get(), chain, credentials); !why.empty())
        return unusable_file("certificate", certificate, why);
    note_expiry_of_path(chain, trusted, credentials);
    if (auto why = use_key(context->get(), files_.at(key).text); !why.empty())
        return unusable_file("key", key, why);
    return context;
}

}  // namespace memberlist::transports
