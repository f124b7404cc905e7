// ServiceChecker: carries out one check of --service-check. Not thread-safe.
//
// Each call of run() opens a new connection, as Consul's checks do, because an old connection can
// outlive the service's listener. HTTPS trusts the authorities of the system. Consul's token and
// certificates are never used.
#pragma once

#include <stop_token>

#include "agent/node/service_health.hpp"
#include "consul/http_connection.hpp"

namespace memberlist::agent {

class ServiceChecker {
public:
    // The default timeout of Consul's checks.
    static constexpr std::chrono::seconds usual_timeout{10};

    // With a `url`, the check is an HTTP GET. Otherwise, it opens a TCP connection to `host` at
    // `port`.
    ServiceChecker(std::string host, std::uint16_t port, std::optional<CheckUrl> url)
        : host_(std::move(host)), port_(port), url_(std::move(url)) {}

    // Runs the check once, and blocks meanwhile. Returns at once when `stop` is requested; the
    // report then means nothing.
    HealthReport run(const std::stop_token& stop, Duration timeout = usual_timeout);

private:
    HealthReport check_tcp(consul::WhyGiveUp why_give_up);
    Result<CheckAnswer> get(const CheckUrl& url, Duration timeout, consul::WhyGiveUp why_give_up);
    Result<void> dial(const std::string& host, std::uint16_t port,
                      const std::shared_ptr<transports::Tls>& tls, consul::WhyGiveUp why_give_up);
    Result<std::shared_ptr<transports::Tls>> tls_for(const CheckUrl& url);

    const std::string host_;
    const std::uint16_t port_;
    const std::optional<CheckUrl> url_;
    consul::HttpConnection connection_;
    // Kept between checks, because loading the certificate authorities is slow.
    std::shared_ptr<transports::Tls> tls_;
    std::string tls_host_;
};

}  // namespace memberlist::agent
