// TlsFiles: reads the PEM files that TlsOptions names, and builds OpenSSL's contexts from them.
#pragma once

#include <openssl/ssl.h>

#include <chrono>
#include <map>
#include <memory>

#include "memberlist/transports.hpp"

namespace memberlist::transports {

struct TlsCredentials {
    // How long after its full handshake a session may be resumed, and how many each role keeps.
    static constexpr std::chrono::minutes session_time{10};
    static constexpr std::size_t sessions_max = 1'024;

    using Time = std::chrono::sys_seconds;

    std::shared_ptr<SSL_CTX> server;
    // The same context as `server`, unless there is a separate client certificate.
    std::shared_ptr<SSL_CTX> client;
    Time expiry = Time::max();
    Time warn_from = Time::max();
    std::string oddity;  // why OpenSSL will refuse a certificate that Go accepts
    // A problem with the files that is tolerated at the start, but not in a renewal.
    std::string flaw;
};

// Not thread-safe.
class TlsFiles {
public:
    // `is_for_web`: `ca_file` may be a folder, or empty for the authorities of the system.
    TlsFiles(TlsOptions options, bool is_for_web) : options_(std::move(options)), is_for_web_(is_for_web) {}
    ~TlsFiles();
    TlsFiles(const TlsFiles&) = delete;
    TlsFiles& operator=(const TlsFiles&) = delete;

    // Reads all files; one that is a Unix pipe is read only the first time. Returns whether the
    // files differ from what load() last saw.
    Result<bool> read();
    // Makes credentials of the files that were read. With `is_renewal`, a new flaw is an error. If
    // `of_peers` is not null, a change of the CA that would cut us off from peers with those
    // credentials is an error, too.
    Result<TlsCredentials> load(bool is_renewal, const TlsCredentials* of_peers);

private:
    struct File {
        std::string text;
        bool is_pipe = false;
    };

    Result<void> read_one(const std::string& role, const std::string& path);
    Result<std::shared_ptr<SSL_CTX>> load_context(const std::string& certificate, const std::string& key,
                                                  TlsCredentials& credentials) const;

    const TlsOptions options_;
    const bool is_for_web_;
    std::map<std::string, File> files_;  // by path
    std::string flaw_;                   // the flaw of the credentials in use
    bool has_changed_ = false;
};

}  // namespace memberlist::transports
