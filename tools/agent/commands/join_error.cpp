#include "agent/commands/join_error.hpp"

#include <cctype>

#include "memberlist/address.hpp"

namespace memberlist::agent {

namespace {

// Returns Go's error text for a seed that cannot be resolved (Go: memberlist.go Join, resolveAddr).
std::string unresolved(const std::string& seed, const Error& error) {
    const auto address = HostPort::parse(seed.substr(seed.find('/') + 1));
    const bool is_unknown = address && error.code == Errc::resolve_failed;
    return "failed to resolve " + seed + ": " +
           (is_unknown ? "lookup " + address->host + ": no such host" : error.message());
}

// Returns Go's error text for a seed that cannot be reached (Go: memberlist.go Join, net.OpError).
std::string unreached(const std::string& address, const Error& error) {
    const std::string dial = "dial tcp " + address + ": ";
    std::string reason = error.message();
    if (error.code == Errc::timed_out) {
        reason = dial + "i/o timeout";
    } else if (error.code == Errc::stream_closed) {
        reason = "EOF";
    } else if (error.code.category() == std::system_category() ||
               error.code.category() == std::generic_category()) {
        reason = error.code.message();
        reason.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(reason.front())));
        reason.insert(0, dial + "connect: ");
    }
    return "failed to join " + address + ": " + reason;
}

}  // namespace

std::string join_error(const std::vector<std::string>& seeds, const SeedsTried& tried) {
    if (tried.error.code != Errc::join_failed) return tried.error.code ? tried.error.message() : "";
    std::string list;
    std::size_t count = 0;
    for (std::size_t i = 0; i < tried.summary.seeds.size(); ++i) {
        for (const JoinFailure& failure : tried.summary.seeds[i].failures) {
            ++count;
            list += "\n\t* " + (failure.address ? unreached(failure.address->to_string(), failure.error)
                                                : unresolved(seeds.at(i), failure.error));
        }
    }
    // This is the format of Go's go-multierror (ListFormatFunc).
    return std::to_string(count) + (count == 1 ? " error" : " errors") + " occurred:" + list + "\n\n";
}

}  // namespace memberlist::agent
