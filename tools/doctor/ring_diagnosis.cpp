#include "doctor/ring_diagnosis.hpp"

#include "doctor/finding_text.hpp"

namespace memberlist::tools {

namespace {

using transports::RingInstance;
using InstanceKey = std::pair<std::string_view, std::string_view>;  // ring and id

constexpr std::int64_t heartbeat_timeout = 60;  // seconds; dskit's default

// The newest record of each instance that any member had at the beginning.
std::map<InstanceKey, const RingInstance*> newest_instances(const Observations& seen) {
    const auto age_rank = [](const RingInstance& any) {
        return std::pair(any.heartbeat, any.state == RingInstance::left);
    };
    std::map<InstanceKey, const RingInstance*> newest;
    for (const ObservedMember& member : seen.members) {
        for (const auto& [ring, instances] : member.first_rings.rings) {
            for (const auto& [id, instance] : instances) {
                const RingInstance*& known = newest[{ring, id}];
                if (known == nullptr || age_rank(instance) > age_rank(*known)) known = &instance;
            }
        }
    }
    return newest;
}

// An instance that has left is the same as none. Heartbeats may differ while both are recent.
bool agrees_with(const transports::Rings& found, const InstanceKey& key, const RingInstance& newest,
                 std::int64_t now) {
    const bool has_left = newest.state == RingInstance::left;
    const auto ring = found.rings.find(std::string(key.first));
    if (ring == found.rings.end()) return has_left;
    const auto entry = ring->second.find(std::string(key.second));
    if (entry == ring->second.end()) return has_left;
    const RingInstance& own = entry->second;
    const bool lags =
        own.heartbeat_age(now) > heartbeat_timeout && newest.heartbeat_age(now) <= heartbeat_timeout / 2;
    return own.state == newest.state && (has_left || (own.token_sum == newest.token_sum && !lags));
}

// The addresses and names of the live members. A member is named after its host, with a random
// suffix, and so is an instance, without one.
class Hosts {
public:
    explicit Hosts(const Observations& seen) {
        for (const ObservedMember& member : seen.members) {
            if (!member.first_view) continue;
            for (const auto& [name, entry] : *member.first_view) {
                if (!entry.is_live()) continue;
                ips_.insert(entry.address.ip);
                names_.insert(name);
                names_.insert(std::string_view(name).substr(0, name.rfind('-')));
            }
        }
    }

    // An address with a host name tells nothing.
    bool stand_behind(std::string_view id, const RingInstance& instance) const {
        const auto address = SocketAddress::parse(instance.address);
        return names_.contains(id) || !address || ips_.contains(address->ip);
    }

private:
    std::set<IpAddress> ips_;
    std::set<std::string_view> names_;
};

// Members without rings are guests, and one that has caught up by the end was only late.
std::vector<std::string> members_that_differ(const Observations& seen, const InstanceKey& key,
                                             const RingInstance& newest) {
    std::vector<std::string> differing;
    bool is_still_so = false;
    for (const ObservedMember& member : seen.members) {
        if (member.first_rings.rings.empty() || member.last_rings.rings.empty()) continue;
        const bool agrees = agrees_with(member.last_rings, key, newest, seen.time);
        is_still_so |= agrees;
        if (!agrees && !agrees_with(member.first_rings, key, newest, seen.time))
            differing.push_back(member.name);
    }
    return is_still_so ? differing : std::vector<std::string>();
}

void diagnose_unreadable_rings(const Observations& seen, std::vector<Finding>& findings) {
    for (const ObservedMember& member : seen.members) {
        if (member.rings_error.empty()) continue;
        findings.push_back(
            {.severity = Severity::warning,
             .kind = "rings-unreadable",
             .members = {member.name},
             .problem = "The rings of " + shown(member) + " cannot be read: " + member.rings_error + ".",
             .advice = "They were not compared with those of other members. If it runs dskit, look at its "
                       "log and its ring pages."});
    }
}

}  // namespace

void diagnose_rings(const Observations& seen, std::vector<Finding>& findings) {
    diagnose_unreadable_rings(seen, findings);
    const auto newest = newest_instances(seen);
    if (newest.empty()) return;
    const Hosts hosts(seen);
    for (const auto& [key, instance] : newest) {
        const std::string subject = "instance " + shown(key.second) + " of ring " + shown(key.first);
        if (auto differing = members_that_differ(seen, key, *instance); !differing.empty()) {
            std::string problem = "The " + subject + " is " + instance->state_name() + ", but " +
                                  shown(differing) + " " + verb("see", differing.size()) +
                                  " another state, other tokens or an old heartbeat.";
            findings.push_back(
                {.severity = Severity::error,
                 .kind = "rings-differ",
                 .members = std::move(differing),
                 .problem = std::move(problem),
                 .advice = "Gossip does not reach these members. Look at their logs, and for members "
                           "that do not relay."});
        }
        if (instance->state == RingInstance::left) continue;
        if (instance->heartbeat_age(seen.time) > heartbeat_timeout) {
            findings.push_back(
                {.severity = Severity::warning,
                 .kind = "stale-heartbeat",
                 .members = {},
                 .problem = "The last heartbeat of the " + subject + " was " +
                            instance->heartbeat_age_text(seen.time) + ".",
                 .advice = "Restart the instance. If it is gone for good, forget it on the ring's page. "
                           "Or its clock is wrong, or heartbeats are turned off."});
        }
        if (!hosts.stand_behind(key.second, *instance)) {
            findings.push_back({.severity = Severity::warning,
                                .kind = "instance-without-member",
                                .members = {},
                                .problem = "No live member has the name or the IP address of the " + subject +
                                           " (" + shown(instance->address) + ").",
                                .advice = "If the instance is gone, forget it on the ring's page: until "
                                          "then, it keeps its tokens."});
        }
    }
}

}  // namespace memberlist::tools
