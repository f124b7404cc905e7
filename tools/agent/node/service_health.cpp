#include "agent/node/service_health.hpp"

#include <algorithm>
#include <array>

namespace memberlist::agent {

namespace {

serf::ConsulHealth health_of_status(unsigned status) {
    constexpr unsigned too_many_requests = 429;
    if (status / 100 == 2) return serf::ConsulHealth::passing;
    return status == too_many_requests ? serf::ConsulHealth::warning : serf::ConsulHealth::critical;
}

bool is_redirect(const CheckAnswer& answer) {
    constexpr std::array<unsigned, 5> redirects{301, 302, 303, 307, 308};
    return !answer.location.empty() && std::ranges::count(redirects, answer.status) > 0;
}

}  // namespace

HealthReport decide_health(const std::optional<std::string>& maintenance,
                           std::span<const HealthReport> checks) {
    if (maintenance)
        return {serf::ConsulHealth::critical,
                "in maintenance" + (maintenance->empty() ? "" : ": " + *maintenance)};
    for (const auto health : {serf::ConsulHealth::critical, serf::ConsulHealth::warning}) {
        const auto found = std::ranges::find(checks, health, &HealthReport::health);
        if (found != checks.end()) return *found;
    }
    return checks.empty() ? HealthReport{serf::ConsulHealth::passing, "no check is configured"}
                          : checks.front();
}

// The note names only the first URL, because those of redirects may differ each time.
HealthReport check_http(const CheckUrl& url, FunctionRef<Result<CheckAnswer>(const CheckUrl&)> get) {
    constexpr int requests_max = 10;  // Go's HTTP client has the same limit on redirects.
    const std::string subject = "GET " + url.without_query() + ": ";
    Result<CheckUrl> next = url;
    for (int requests = 0; requests < requests_max; ++requests) {
        const auto answer = get(*next);
        if (!answer) return {serf::ConsulHealth::critical, subject + answer.error().message()};
        if (!is_redirect(*answer))
            return {health_of_status(answer->status), subject + "status " + std::to_string(answer->status)};
        next = next->follow(answer->location);
        if (!next) return {serf::ConsulHealth::critical, subject + "a redirect has an unusable URL"};
    }
    return {serf::ConsulHealth::critical, subject + "too many redirects"};
}

}  // namespace memberlist::agent
