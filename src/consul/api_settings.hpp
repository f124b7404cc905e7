// ApiSettings: a ConsulApi that has been checked, with its token and certificates. Not thread-safe.
#pragma once

#include "consul/failover.hpp"
#include "consul/http_text.hpp"

namespace memberlist::transports {
class TlsContexts;
}

namespace memberlist::consul {

class ApiSettings {
public:
    // Reads the token and certificate files that `api` names. Error: `invalid_argument`.
    static Result<ApiSettings> create(serf::ConsulApi api);

    // Reads the token's file again. If that fails, as with a pipe, the last token stays.
    Result<void> renew_token() { return read_token(false); }
    const std::string& token() const { return token_; }
    const std::string& host() const { return host_; }
    std::size_t answer_bytes_max() const { return api_.answer_bytes_max; }
    FailoverRules rules(std::string datacenter) const;
    std::string encode(const HttpRequest& request) const;
    // The TLS client that expects a certificate for `name`. Null without TLS.
    Result<std::shared_ptr<transports::Tls>> tls_for(const std::string& name);

private:
    ApiSettings() = default;
    Result<void> read_address();
    Result<void> read_token(bool is_first);

    serf::ConsulApi api_;
    std::string token_;
    std::string authority_;  // host and port, as written
    std::string path_prefix_;
    std::string host_;
    std::uint16_t port_ = 0;
    bool uses_tls_ = false;
    std::map<std::string, std::shared_ptr<transports::TlsContexts>> tls_;  // by the server's name
};

}  // namespace memberlist::consul
