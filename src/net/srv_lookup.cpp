#include "net/srv_lookup.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <sstream>

#include "os/service_records.hpp"

namespace memberlist::net {

namespace {

using Record = os::ServiceRecord;

// RFC 2782: each position in the order goes to one of the remaining records, with a chance in
// proportion to its weight. A weight of 0 means a very small chance.
void order_by_weight(std::span<Record> records, Rng& rng) {
    const auto share = [](const Record& record) {
        return std::max<std::uint64_t>(1, record.weight * std::uint64_t{1'000});
    };
    std::uint64_t total = 0;
    for (const Record& record : records) total += share(record);
    for (auto place = records.begin(); place != records.end(); ++place) {
        auto chosen = place;
        for (std::uint64_t lot = rng.below(total); lot >= share(*chosen); ++chosen) lot -= share(*chosen);
        total -= share(*chosen);
        std::iter_swap(place, chosen);
    }
}

std::string canonical_host(std::string name) {
    if (name.ends_with('.')) name.pop_back();
    for (char& letter : name) {
        if (letter >= 'A' && letter <= 'Z') letter = static_cast<char>(letter - 'A' + 'a');
    }
    return name;
}

// We look up the target with a final dot, so that the resolver does not apply its search list. But
// glibc then misses the name in /etc/hosts, so we search that file ourselves first.
Result<std::vector<SocketAddress>> addresses_of_target(const ServiceTarget& target,
                                                       const HostLookup& lookup) {
    std::vector<SocketAddress> addresses;
    const auto [first, last] = lookup.hosts.equal_range(canonical_host(target.host));
    for (auto entry = first; entry != last; ++entry) {
        if (const auto found = lookup.look_up(entry->second, target.port))
            addresses.insert(addresses.end(), found->begin(), found->end());
    }
    if (!addresses.empty()) return addresses;
    // Some name servers give an IP address as the target.
    return lookup.look_up(IpAddress::parse(target.host) ? target.host : target.host + '.', target.port);
}

}  // namespace

std::vector<ServiceTarget> parse_service_answer(BytesView answer, Rng& rng) {
    std::map<unsigned, std::vector<Record>> by_priority;
    for (Record& record : os::parse_service_records(answer)) {
        // The target "." means that there is no such service.
        if (!record.host.empty() && record.host != "." && record.port != 0)
            by_priority[record.priority].push_back(std::move(record));
    }
    std::vector<ServiceTarget> targets;
    for (auto& [priority, records] : by_priority) {
        order_by_weight(records, rng);
        for (Record& record : records) targets.push_back({std::move(record.host), record.port});
    }
    return targets;
}

Hosts parse_hosts(std::istream& file) {
    Hosts hosts;
    for (std::string line; std::getline(file, line);) {
        std::istringstream words(line.substr(0, line.find('#')));
        std::string address;
        words >> address;
        if (!IpAddress::parse(address.substr(0, address.find('%')))) continue;
        for (std::string name; words >> name;) hosts.emplace(canonical_host(name), address);
    }
    return hosts;
}

Result<std::vector<SocketAddress>> addresses_of_targets(std::vector<ServiceTarget> targets,
                                                        const HostLookup& lookup, Rng& rng) {
    constexpr Duration time_in_order = std::chrono::seconds(5);
    // `time_max` is a third of the timeout of a background join.
    constexpr Duration time_max = std::chrono::seconds(10);
    // While no target has an address, try at least this many, even beyond `time_max`.
    constexpr std::size_t tries_min = 32;
    std::vector<SocketAddress> addresses;
    std::optional<Error> error;
    bool is_in_order = true;
    for (std::size_t i = 0; i < targets.size(); ++i) {
        const Duration elapsed = i == 0 ? Duration::zero() : lookup.elapsed();
        if (!is_in_order && elapsed >= time_max && (!addresses.empty() || i >= tries_min)) break;
        if (is_in_order && elapsed >= time_in_order) {
            rng.shuffle(std::span(targets).subspan(i));
            is_in_order = false;
        }
        const auto found = addresses_of_target(targets[i], lookup);
        if (found) addresses.insert(addresses.end(), found->begin(), found->end());
        if (!found && !error)
            error = Error{Errc::resolve_failed, targets[i].host + ": " + found.error().message()};
    }
    if (addresses.empty() && error) return *error;
    return addresses;
}

Result<std::vector<ServiceTarget>> look_up_service(const std::string& name, Rng& rng) {
    const auto answer = os::ask_for_service(name);
    if (!answer) return answer.error();
    auto targets = parse_service_answer(*answer, rng);
    if (targets.empty()) return Error{Errc::resolve_failed, os::no_service_records};
    return targets;
}

}  // namespace memberlist::net
