#include "agent/options/protection.hpp"

namespace memberlist::agent {

Result<void> check_protection(const Options& options) {
    const Config& config = options.config;
    const auto ip = IpAddress::parse(config.bind_host);
    const bool is_local = ip && ip->is_loopback();
    const bool admits_only_some = config.keyring != nullptr || options.route.tls || config.allowed_sources;
    if (is_local || admits_only_some || options.allows_plaintext) return {};

    const std::string& empty_key = options.sources.empty_key;
    const std::string protection = options.route.framing ? "--tls-cert, --keys-file" : "--keys-file";
    return Error{Errc::invalid_argument,
                 (empty_key.empty() ? "there is no key" : empty_key + " is empty") +
                     ", so anyone who can reach this host could join; give " + protection +
                     " or MEMBERLIST_ENCRYPT, or --allow-plaintext for a cluster without encryption"};
}

}  // namespace memberlist::agent
