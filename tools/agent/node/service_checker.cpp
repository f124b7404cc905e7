#include "agent/node/service_checker.hpp"

#include <algorithm>

#include "consul/waiting.hpp"
#include "transports/tls_contexts.hpp"

namespace memberlist::agent {

HealthReport ServiceChecker::run(const std::stop_token& stop, Duration timeout) {
    const std::stop_callback wake(stop, [this] { connection_.wake(); });
    const auto why_give_up = [&, deadline = consul::now() + timeout]() -> std::error_code {
        if (stop.stop_requested()) return Errc::shutting_down;
        return consul::now() < deadline ? std::error_code() : std::make_error_code(std::errc::timed_out);
    };
    try {
        if (!url_) return check_tcp(why_give_up);
        return check_http(*url_, [&](const CheckUrl& url) { return get(url, timeout, why_give_up); });
    } catch (const std::system_error& lack) {  // The system has run out of threads or descriptors.
        return {serf::ConsulHealth::critical, "the agent cannot run the check: " + lack.code().message()};
    }
}

HealthReport ServiceChecker::check_tcp(consul::WhyGiveUp why_give_up) {
    const std::string subject = "TCP to " + host_ + ", port " + std::to_string(port_) + ": ";
    const auto dialed = dial(host_, port_, nullptr, why_give_up);
    connection_.close();
    if (dialed) return {serf::ConsulHealth::passing, subject + "connected"};
    return {serf::ConsulHealth::critical, subject + dialed.error().message()};
}

Result<CheckAnswer> ServiceChecker::get(const CheckUrl& url, Duration timeout,
                                        consul::WhyGiveUp why_give_up) {
    constexpr std::size_t page_bytes_max = std::size_t{16} << 20;
    const auto tls = tls_for(url);
    if (!tls) return tls.error();
    if (const auto dialed = dial(url.host, url.port, *tls, why_give_up); !dialed) return dialed.error();
    const consul::HttpFields fields{{"Host", url.authority},
                                    {"User-Agent", "memberlist-agent"},
                                    {"Accept", "*/*"},
                                    {"Connection", "close"}};
    consul::AnswerReader reader(page_bytes_max);
    const auto answer = connection_.exchange(consul::encode_request("GET", url.path + url.query, fields),
                                             timeout, reader, why_give_up);
    connection_.close();
    // As in Consul, the status counts even if the body is cut short, too large or too slow.
    if (const auto& head = reader.head())
        return CheckAnswer{.status = head->status, .location = head->location};
    if (answer.error().code != Errc::limit_exceeded) return answer.error();
    return Error{Errc::limit_exceeded, "the answer's fields have more than 16 MiB"};
}

Result<void> ServiceChecker::dial(const std::string& host, std::uint16_t port,
                                  const std::shared_ptr<transports::Tls>& tls,
                                  consul::WhyGiveUp why_give_up) {
    const auto addresses = connection_.resolve(host, why_give_up);
    if (!addresses) return addresses.error();
    if (addresses->empty()) return Errc::resolve_failed;
    std::vector<std::error_code> failures;
    for (const IpAddress& ip : *addresses) {
        failures.push_back(connection_.open({ip, port}, tls, why_give_up));
        if (!failures.back()) return {};
    }
    // Choose the error to report independently of the order of the DNS records, so that the check's
    // note stays the same. Prefer a TLS error, which is the most informative.
    return Error(std::ranges::min(failures, {}, [](const std::error_code& failure) {
        return std::pair(!transports::is_tls_failure(failure), failure.value());
    }));
}

Result<std::shared_ptr<transports::Tls>> ServiceChecker::tls_for(const CheckUrl& url) {
    if (!url.uses_tls) return std::shared_ptr<transports::Tls>();
    if (url.host == tls_host_) return tls_;
    transports::TlsOptions options;
    options.server_name = url.host;
    const auto made = transports::TlsContexts::for_web(std::move(options), true);
    if (!made) return made.error();
    tls_host_ = url.host;
    tls_ = *made;
    return tls_;
}

}  // namespace memberlist::agent
