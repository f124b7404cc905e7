#include "doctor/ring_diagnosis.hpp"

#include "doctor/finding_text.hpp"

namespace memberlist::tools {

namespace {

using transports::RingInstance;
using Names = std::vector<std::string>;
// The newest record of each instance, by the instance's id.
using NewestInstances = std::map<std::string, const RingInstance*>;

// Returns, for each hash ring, the newest record of each instance among the copies of that ring
// that the members had at the beginning of the check.
std::map<std::string, NewestInstances> newest_instances(const Observations& seen) {
    const auto age_rank = [](const RingInstance& any) {
        return std::pair(any.heartbeat, any.state == RingInstance::left);
    };
    std::map<std::string, NewestInstances> newest;
    for (const ObservedMember& member : seen.members) {
        for (const auto& [ring, instances] : member.first_rings.rings) {
            for (const auto& [id, instance] : instances) {
                const RingInstance*& known = newest[ring][id];
                if (known == nullptr || age_rank(instance) > age_rank(*known)) known = &instance;
            }
        }
    }
    return newest;
}

bool is_only_local(const IpAddress& ip) {
    return ip.is_unspecified() || ip.to_string().starts_with("127.") || ip.to_string() == "::1";
}

// The addresses and names of the live members, for matching them to ring instances. dskit names a
// member after its host plus a random suffix, and an instance after its host alone.
class Hosts {
public:
    explicit Hosts(const Observations& seen) {
        for (const ObservedMember& member : seen.members) {
            for (const auto* const view : {&member.first_view, &member.last_view}) {
                if (*view) add(**view);
            }
        }
    }

    // Whether a live member has the instance's name or IP address. Also true if the instance's
    // address has a host name, because we cannot tell then.
    bool stand_behind(std::string_view id, const RingInstance& instance) const {
        const auto address = SocketAddress::parse(instance.address);
        return by_name_.contains(id) || !address || ips_.contains(address->ip);
    }
    std::optional<IpAddress> ip_of(std::string_view id) const {
        const auto found = by_name_.find(id);
        return found == by_name_.end() ? std::nullopt : std::optional(found->second);
    }

private:
    void add(const View& view) {
        for (const auto& [name, entry] : view) {
            if (!entry.is_live()) continue;
            ips_.insert(entry.address.ip);
            by_name_[name] = entry.address.ip;
            by_name_.emplace(std::string_view(name).substr(0, name.rfind('-')), entry.address.ip);
        }
    }

    std::set<IpAddress> ips_;
    std::map<std::string_view, IpAddress> by_name_;
};

// Whether the members that we asked run dskit on several hosts. Members without rings, such as our
// agent, do not count.
bool has_rings_on_several_hosts(const Observations& seen) {
    std::set<IpAddress> ips;
    for (const ObservedMember& member : seen.members) {
        if (!member.first_rings.rings.empty() && !is_only_local(member.address.ip))
            ips.insert(member.address.ip);
    }
    return ips.size() > 1;
}

// Examines one of dskit's hash rings. Adds one finding for each kind of fault, however many
// instances have that fault.
class RingDiagnosis {
public:
    RingDiagnosis(const Observations& seen, const Hosts& hosts, const std::string& ring,
                  const NewestInstances& newest, std::vector<Finding>& findings)
        : seen_(seen), hosts_(hosts), ring_(ring), newest_(newest), findings_(findings) {}

    void find_differences() {
        Names ids;
        std::set<std::string> members;
        for (const auto& [id, instance] : newest_) {
            const Names differing = members_that_differ(id, *instance);
            if (!differing.empty()) ids.push_back(id);
            members.insert(differing.begin(), differing.end());
        }
        if (ids.empty()) return;
        const Names names(members.begin(), members.end());
        add(Severity::error, "rings-differ", ids,
            "The " + subject(ids) + state_of(ids) + ", but " + shown(names) + " " +
                verb("see", names.size()) + " another state, other tokens or an old heartbeat.",
            "If this lasts, gossip does not reach these members. Look at their logs, for a split cluster, "
            "and "
            "for members that do not relay.");
        findings_.back().members = names;
    }

    void find_silent_instances() {
        if (const Names ids = select([&](const auto&, const auto& any) { return is_stale(any); });
            !ids.empty())
            add(Severity::warning, "stale-heartbeat", ids,
                "The last heartbeat of the " + subject(ids) + " was " + age_of(ids) + ".",
                "Such an instance has stopped, is cut off, has a wrong clock, or has its heartbeats turned "
                "off. "
                "The ring's page shows whether it counts as unhealthy; --heartbeat-timeout tells the doctor "
                "the "
                "ring's own limit.");
        const Names ids =
            select([&](const auto& id, const auto& any) { return !hosts_.stand_behind(id, any); });
        if (ids.empty()) return;
        add(Severity::warning, "instance-without-member", ids,
            "No live member has the name or the IP address of the " + subject(ids) +
                "; the last heartbeat was " + age_of(ids) + ".",
            "Such an instance may be restarting, gone for good, or in another part of a split cluster, and "
            "it "
            "keeps its tokens. Ask your orchestrator whether it runs before you change the ring.");
    }

    void find_wrong_addresses() {
        const std::string advice =
            "Requests for these instances reach the wrong process. Check instance_addr and "
            "instance_interface_names in the ring's configuration.";
        const auto is_local = [&](const auto&, const RingInstance& instance) {
            const auto address = SocketAddress::parse(instance.address);
            return address ? is_only_local(address->ip) : instance.address.starts_with("localhost:");
        };
        if (const Names ids = select(is_local); !ids.empty() && has_rings_on_several_hosts(seen_))
            add(Severity::error, "instance-address", ids,
                "Other hosts cannot reach the " + subject(ids) + " at an address such as " + address_of(ids) +
                    ".",
                advice);
        std::map<std::string, std::set<IpAddress>> hosts_by_address;
        for (const auto& [id, instance] : newest_) {
            const auto ip = hosts_.ip_of(id);
            if (ip && instance->state != RingInstance::left && !is_stale(*instance) &&
                !is_local(id, *instance))
                hosts_by_address[instance->address].insert(*ip);
        }
        const Names ids =
            select([&](const auto&, const auto& any) { return hosts_by_address[any.address].size() > 1; });
        if (!ids.empty())
            add(Severity::error, "instance-address", ids,
                "The " + subject(ids) + " run on different hosts, but share addresses such as " +
                    address_of(ids) + ".",
                advice);
    }

    // Reports instances of the hash ring that stay in a state other than active throughout the
    // check. A ring does not record when a state began, so instances that registered recently, and
    // may still be starting, are skipped.
    void find_passing_states() {
        constexpr std::int64_t starting_seconds = 45;
        const Names ids = select([&](const std::string& id, const RingInstance& instance) {
            const auto has_moved_on = [&](const ObservedMember& member) {
                const RingInstance* const last = find(member.last_rings, id);
                return last != nullptr && last->state != instance.state &&
                       last->heartbeat >= instance.heartbeat;
            };
            return instance.state != 0 && !is_stale(instance) && hosts_.stand_behind(id, instance) &&
                   instance.registered <= seen_.time - starting_seconds &&
                   std::ranges::none_of(seen_.members, has_moved_on);
        });
        if (ids.empty()) return;
        add(Severity::warning, "instance-state", ids,
            "The " + subject(ids) + state_of(ids) + " throughout the check.",
            "Only active instances take writes. This is normal during a rollout; if it lasts, look at their "
            "logs.");
    }

private:
    bool is_stale(const RingInstance& instance) const {
        return instance.heartbeat_age(seen_.time) > seen_.heartbeat_timeout;
    }

    // Returns the ids of the instances that pass `test` and have not left. The latest heartbeat
    // comes first, so that old entries do not hide a recent failure.
    template <class Test>
    Names select(const Test& test) const {
        Names ids;
        for (const auto& [id, instance] : newest_) {
            if (instance->state != RingInstance::left && test(id, *instance)) ids.push_back(id);
        }
        std::ranges::stable_sort(ids, std::greater(),
                                 [&](const std::string& id) { return newest_.at(id)->heartbeat; });
        return ids;
    }

    std::string subject(const Names& ids) const {
        if (ids.size() == 1) return "instance " + shown(ids) + " of ring " + shown(ring_);
        return std::to_string(ids.size()) + " instances " + shown(ids) + " of ring " + shown(ring_);
    }
    std::string address_of(const Names& ids) const { return shown(newest_.at(ids.front())->address); }
    std::string age_of(const Names& ids) const {
        const std::string latest = newest_.at(ids.front())->heartbeat_age_text(seen_.time);
        const std::string earliest = newest_.at(ids.back())->heartbeat_age_text(seen_.time);
        return latest == earliest ? latest : latest + " for the first, and " + earliest + " for the last";
    }
    std::string state_of(const Names& ids) const {
        std::set<std::string> states;
        for (const std::string& id : ids) states.insert(newest_.at(id)->state_name());
        return (ids.size() == 1 ? " is " : " are ") + shown(Names(states.begin(), states.end()));
    }

    void add(Severity severity, std::string_view kind, const Names& ids, std::string problem,
             std::string advice) {
        findings_.push_back({severity, kind, {}, std::move(problem), std::move(advice), ids});
    }

    const RingInstance* find(const transports::Rings& found, const std::string& id) const {
        const auto ring = found.rings.find(ring_);
        if (ring == found.rings.end()) return nullptr;
        const auto entry = ring->second.find(id);
        return entry == ring->second.end() ? nullptr : &entry->second;
    }

    // Whether a member's record `own` of a ring instance agrees with the newest record that any
    // member has. A missing record counts as the state "left". A somewhat older heartbeat is
    // tolerated, because the latest heartbeat may still be on its way.
    bool agrees(const RingInstance* own, const RingInstance& newest) const {
        const bool has_left = newest.state == RingInstance::left;
        if (own == nullptr) return has_left;
        const bool lags =
            own->heartbeat_age(seen_.time) - seen_.heartbeat_timeout / 2 > newest.heartbeat_age(seen_.time);
        return own->state == newest.state && (has_left || (own->token_sum == newest.token_sum && !lags));
    }

    // Returns the members whose record of the instance differs from the newest, both at the
    // beginning and at the end. Members without rings do not run dskit, and one that has caught up
    // by the end was only late.
    Names members_that_differ(const std::string& id, const RingInstance& newest) const {
        Names differing;
        bool is_still_so = false;
        for (const ObservedMember& member : seen_.members) {
            if (member.first_rings.rings.empty() || member.last_rings.rings.empty()) continue;
            const bool agrees_now = agrees(find(member.last_rings, id), newest);
            is_still_so |= agrees_now;
            if (!agrees_now && !agrees(find(member.first_rings, id), newest))
                differing.push_back(member.name);
        }
        return is_still_so ? differing : Names();
    }

    const Observations& seen_;
    const Hosts& hosts_;
    const std::string& ring_;
    const NewestInstances& newest_;
    std::vector<Finding>& findings_;
};

bool lists_only_itself(const ObservedMember& member) {
    return member.last_view && std::ranges::none_of(*member.last_view, [&](const auto& entry) {
               return entry.first != member.name && entry.second.is_live();
           });
}

// Reports a node that lists only itself as a live member. That is a fault only if its dskit hash
// rings show that it has had peers.
void diagnose_lone_member(const Observations& seen, const Hosts& hosts,
                          const std::map<std::string, NewestInstances>& rings,
                          std::vector<Finding>& findings) {
    const auto has_view = [](const ObservedMember& member) { return member.last_view.has_value(); };
    const auto lone = std::ranges::find_if(seen.members, lists_only_itself);
    if (lone == seen.members.end() || std::ranges::count_if(seen.members, has_view) > 1) return;
    const auto is_elsewhere = [&](const NewestInstances::value_type& entry) {
        const RingInstance& instance = *entry.second;
        if (instance.state == RingInstance::left || hosts.ip_of(entry.first)) return false;
        // An address with a host name does not show where the instance runs. But an instance in the
        // lone member's own process would have a fresh heartbeat.
        return !hosts.stand_behind(entry.first, instance) ||
               instance.heartbeat_age(seen.time) > seen.heartbeat_timeout;
    };
    const auto has_others = [&](const auto& ring) { return std::ranges::any_of(ring.second, is_elsewhere); };
    if (std::ranges::none_of(rings, has_others)) return;
    findings.push_back(
        {.severity = Severity::warning,
         .kind = "alone",
         .members = {lone->name},
         .problem = shown(*lone) +
                    " is alone: it lists no other live member, although its rings have other instances.",
         .advice = "If it was cut off, its rings are frozen, and those instances may be healthy. Ask another "
                   "member. If that one runs, make this one join again; with -memberlist.rejoin-interval, "
                   "dskit does so by itself."});
}

// Reports active partitions of a dskit ring that no instance owns. A partition is not reported if
// any member shows it as owned or as not active, at the beginning or at the end of the check.
void diagnose_partitions(const Observations& seen, std::vector<Finding>& findings) {
    std::map<std::string, std::map<std::int32_t, bool>> is_sound;
    for (const ObservedMember& member : seen.members) {
        for (const transports::Rings* const found : {&member.first_rings, &member.last_rings}) {
            for (const auto& [ring, partitions] : found->partitions) {
                for (const auto& [id, partition] : partitions)
                    is_sound[ring][id] |=
                        partition.state != transports::RingPartition::active || !partition.owners.empty();
            }
        }
    }
    for (const auto& [ring, partitions] : is_sound) {
        Names ids;
        for (const auto& [id, is_owned] : partitions) {
            if (!is_owned) ids.push_back(std::to_string(id));
        }
        if (ids.empty()) continue;
        findings.push_back({.severity = Severity::error,
                            .kind = "partition-without-owner",
                            .members = {},
                            .problem = "No instance owns the active " +
                                       std::string(ids.size() == 1 ? "partition " : "partitions ") +
                                       shown(ids) + " of ring " + shown(ring) + ".",
                            .advice =
                                "An active partition is written to, and only its owners read it. Find out "
                                "whether its owner is restarting, or was scaled away while it was active.",
                            .instances = ids});
    }
}

void diagnose_unreadable_rings(const Observations& seen, std::vector<Finding>& findings) {
    std::map<std::string, Names> by_error;
    for (const ObservedMember& member : seen.members) {
        if (!member.rings_error.empty()) by_error[member.rings_error].push_back(member.name);
    }
    for (const auto& [error, members] : by_error) {
        findings.push_back(
            {.severity = Severity::warning,
             .kind = "rings-unreadable",
             .members = members,
             .problem = "The rings of " + shown(members) + " cannot be read: " + error + ".",
             .advice = "The doctor has not checked them. The members' own ring pages show them."});
    }
}

}  // namespace

void diagnose_rings(const Observations& seen, std::vector<Finding>& findings) {
    diagnose_unreadable_rings(seen, findings);
    diagnose_partitions(seen, findings);
    const auto rings = newest_instances(seen);
    if (rings.empty()) return;
    const Hosts hosts(seen);
    diagnose_lone_member(seen, hosts, rings, findings);
    // If the cluster is split, its members' hash rings differ, too. Report only the split then.
    const bool is_split = std::ranges::count(findings, "views-differ", &Finding::kind) > 1;
    for (const auto& [ring, newest] : rings) {
        RingDiagnosis diagnosis(seen, hosts, ring, newest, findings);
        if (!is_split) diagnosis.find_differences();
        diagnosis.find_silent_instances();
        diagnosis.find_wrong_addresses();
        diagnosis.find_passing_states();
    }
}

}  // namespace memberlist::tools
