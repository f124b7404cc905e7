#include "agent/node/agent_readiness.hpp"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <string_view>
#include <tuple>

#include "os/sockets.hpp"

namespace memberlist::agent {

void AgentReadiness::require(Requirement requirement) {
    const std::lock_guard lock(mutex_);
    requirements_.push_back(std::move(requirement));
}

void AgentReadiness::on_leave() {
    const std::lock_guard lock(mutex_);
    is_leaving_ = true;
    requirements_.clear();
}

std::string AgentReadiness::obstacle() {
    const std::lock_guard lock(mutex_);
    if (is_leaving_) return "the agent is leaving the cluster";
    if (!has_joined_) return "the agent has not joined any of its seeds yet";
    std::string all;
    for (const Requirement& requirement : requirements_) {
        if (const std::string missing = requirement(); !missing.empty())
            all.append(all.empty() ? "" : "; ").append(missing);
    }
    // Once met, the requirements are never checked again. Otherwise, a later outage of a peer or of
    // Consul would take all agents out of service together.
    if (all.empty()) requirements_.clear();
    return all;
}

bool has_found_only_itself(const JoinSummary& summary) {
    const auto failures = summary.failures();
    const auto is_ourselves = [](const SeedFailure& failure) {
        return failure.error.code == Errc::own_address;
    };
    return summary.joined == 0 && !failures.empty() &&
           std::all_of(failures.begin(), failures.end(), is_ourselves);
}

void report_ready() {
    const char* const path = std::getenv("NOTIFY_SOCKET");
    const std::string_view name = path == nullptr ? "" : path;
    sockaddr_un address{};
    if (name.empty() || name.size() >= sizeof address.sun_path) return;
    address.sun_family = AF_UNIX;
    name.copy(address.sun_path, name.size());
    // A leading "@" names a socket in Linux's abstract namespace.
    if (name.starts_with('@')) address.sun_path[0] = '\0';
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    const int descriptor = os::open_socket(AF_UNIX, SOCK_DGRAM);
    if (descriptor < 0) return;
    constexpr std::string_view message = "READY=1";
    std::ignore = ::sendto(descriptor, message.data(), message.size(), MSG_NOSIGNAL,
                           reinterpret_cast<const sockaddr*>(&address), size);
    ::close(descriptor);
}

}  // namespace memberlist::agent
