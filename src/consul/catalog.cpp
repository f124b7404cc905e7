#include "consul/catalog.hpp"

#include <algorithm>
#include <utility>

#include "consul/api_calls.hpp"
#include "consul/failover.hpp"

namespace memberlist::consul {

namespace {

using serf::ConsulService;

constexpr const char* marker_value = "memberlist";
constexpr const char* gossip_check = "serfHealth";

std::string check_id_for(const std::string& service_id) { return "memberlist:" + service_id; }

bool is_ours(const Json& entry) { return text_field(field(entry, "Meta"), marker_key) == marker_value; }

Json entry_of(const ConsulService& service) {
    Json meta = service.meta;
    meta[marker_key] = marker_value;
    return {{"ID", id_of(service)},
            {"Service", service.name},
            {"Address", service.address},
            {"Weights", {{"Passing", service.weights.passing}, {"Warning", service.weights.warning}}},
            {"Port", service.port},
            {"Tags", service.tags},
            {"Meta", std::move(meta)}};
}

// Go writes an empty list as null.
bool is_as_wanted(const Json& entry, const Json& wanted) {
    const auto fields = wanted.items();
    return std::all_of(fields.begin(), fields.end(), [&](const auto& one) {
        const Json& found = field(entry, one.key());
        return found == one.value() || (found.empty() && one.value().empty());
    });
}

ListedCheck listed_check(const Json& check) {
    return {.service_id = text_field(check, "ServiceID"),
            .service_name = text_field(check, "ServiceName"),
            .health = health_of(check),
            .output = text_field(check, "Output"),
            .modify_index = number_field(check, "ModifyIndex").value_or(0)};
}

bool has_wanted_health(const ListedChecks& checks, const WantedService& wanted) {
    if (!wanted.service.health) return true;
    const auto found = checks.find(check_id_for(id_of(wanted.service)));
    return found != checks.end() && found->second.health == wanted.service.health &&
           found->second.output == wanted.note;
}

}  // namespace

// The calls of the API that concern our node.
class NodeCalls {
public:
    NodeCalls(const serf::Member& self, Ask ask) : self_(self), ask_(ask) {}

    // catalog/node would hide our entries, because it checks the token against their ids.
    Result<Json> read_node() const {
        auto found = read("catalog/node-services/");
        if (!found) return found;
        if (!field(*found, "Node").is_object()) return unlisted();
        const std::string id = text_field(field(*found, "Node"), "ID");
        if (id.empty() || id == tag_of(self_.tags, "id")) return found;
        return Error{Errc::remote_error, "the catalog's node " + in_quotes(self_.name) +
                                             " has another id than this node; keep the id across restarts, "
                                             "or run 'consul force-leave' while this node is stopped"};
    }

    // Fails without serfHealth, because DNS would then give out a service even after a crash.
    Result<ListedChecks> read_checks() const {
        const auto listed = read("health/node/");
        if (!listed) return listed.error();
        ListedChecks checks;
        for (const Json& check : *listed) checks[text_field(check, "CheckID")] = listed_check(check);
        if (!checks.contains(gossip_check)) return unlisted();
        return checks;
    }

    // The check comes in the same request, so a critical service is not offered for a moment.
    Result<void> add(const WantedService& wanted) const {
        Json body{{"Address", self_.address.ip.to_string()},
                  {"SkipNodeUpdate", true},
                  {"Service", entry_of(wanted.service)}};
        if (wanted.service.health) body["Check"] = check_of(wanted);
        return write("register", wanted.service.name, std::move(body));
    }

    // Only if the check is still as we know it: a request that we have given up may linger in a
    // stalled server, and must not undo a later one. It cannot bring back a removed node either.
    bool replace_check(const WantedService& wanted, ListedCheck& known) const {
        Json operation{{"Verb", "cas"}, {"Check", check_of(wanted)}};
        operation["Check"]["ModifyIndex"] = known.modify_index;
        const auto done = call("txn", Json::array({Json{{"Check", std::move(operation)}}}), "");
        if (!done || field(*done, "Results").empty()) return false;
        known = listed_check(field(field(*done, "Results").front(), "Check"));
        return true;
    }

    // `kind` is "ServiceID" or "CheckID". An empty id would remove the whole node.
    Result<void> remove(const char* kind, const std::string& id, const std::string& service) const {
        return id.empty() ? Result<void>() : write("deregister", service, {{kind, id}});
    }

private:
    Json check_of(const WantedService& wanted) const {
        const ConsulService& service = wanted.service;
        return {{"Node", self_.name},
                {"CheckID", check_id_for(id_of(service))},
                {"Name", "Health of " + service.name},
                {"ServiceID", id_of(service)},
                {"ServiceName", service.name},
                {"Status", health_name(service.health.value_or(serf::ConsulHealth::critical))},
                {"Output", wanted.note}};
    }

    std::string reading() const { return "node:read on " + in_quotes(self_.name); }

    // Consul hides a node from a token that may not read it.
    Error unlisted() const {
        return {
            Errc::unknown_node,
            "Consul does not list this node with the check serfHealth yet, or the token lacks " + reading()};
    }

    Result<Json> read(const std::string& path) const {
        return call(path + url_encoded(self_.name), nullptr, reading());
    }

    Result<void> write(const std::string& verb, const std::string& service, Json body) const {
        body["Node"] = self_.name;
        body["Datacenter"] = tag_of(self_.tags, "dc");
        const auto done = call("catalog/" + verb, body,
                               service.empty() ? "node:write on " + in_quotes(self_.name)
                                               : "service:write on " + in_quotes(service));
        return done ? Result<void>() : done.error();
    }

    Result<Json> call(const std::string& path, const Json& body, const std::string& permission) const {
        const std::string text =
            body.is_null() ? "" : body.dump(-1, ' ', false, Json::error_handler_t::replace);
        return json_of(ask_({target_of(path, self_.tags), text}), permission);
    }

    const serf::Member& self_;
    const Ask ask_;
};

// One run of Catalog::sync(), given the services that Consul lists for our node.
class Catalog::Sync {
public:
    Sync(Catalog& catalog, const NodeCalls& calls, Services wanted, const Json& listed)
        : catalog_(catalog), calls_(calls), wanted_(wanted), listed_(listed) {}

    Result<void> run() {
        // A node without checks of its own that finds its services in order saves a request.
        const bool is_settled = catalog_.checks_.size() == 1 && missing().empty();
        if (!is_settled && !read_checks()) {
            remove_unwanted_services();
            return result_;
        }
        add(missing());
        remove_unwanted_services();
        remove_unwanted_checks();
        return result_;
    }

private:
    void note(Result<void> outcome) {
        if (result_) result_ = std::move(outcome);
    }

    Result<void> read_checks() {
        const auto checks = calls_.read_checks();
        catalog_.checks_ = checks.value_or(ListedChecks());
        if (checks) return {};
        note(checks.error());
        return checks.error();
    }

    const WantedService* find_wanted(const std::string& id) const {
        const auto found = std::ranges::find(wanted_, id, [](const auto& any) { return id_of(any.service); });
        return found == wanted_.end() ? nullptr : &*found;
    }

    std::vector<WantedService> missing() {
        std::vector<WantedService> all;
        for (const WantedService& wanted : wanted_) {
            const std::string id = id_of(wanted.service);
            const auto found = std::find_if(listed_.begin(), listed_.end(),
                                            [&](const Json& entry) { return text_field(entry, "ID") == id; });
            if (found != listed_.end() && !is_ours(*found) && catalog_.foreign_ == Foreign::keep) {
                note(Error{Errc::remote_error, "somebody else has registered " + id +
                                                   " for this node; --service-prune replaces it"});
            } else if (found == listed_.end() || !is_as_wanted(*found, entry_of(wanted.service)) ||
                       !has_wanted_health(catalog_.checks_, wanted)) {
                all.push_back(wanted);
            }
        }
        return all;
    }

    // If Consul has removed the node in between, registering has brought it back without its check.
    void add(Services services) {
        if (services.empty()) return;
        for (const WantedService& wanted : services) note(calls_.add(wanted));
        if (const auto read = read_checks(); read || read.error().code != Errc::unknown_node) return;
        for (const WantedService& wanted : services)
            note(calls_.remove("ServiceID", id_of(wanted.service), wanted.service.name));
    }

    void remove_unwanted_services() {
        for (const Json& entry : listed_) {
            const std::string id = text_field(entry, "ID");
            if (find_wanted(id) == nullptr)
                dispose_of("ServiceID", id, text_field(entry, "Service"), is_ours(entry));
        }
    }

    // The checks of other services share the fate of those services.
    void remove_unwanted_checks() {
        for (const auto& [id, check] : catalog_.checks_) {
            const WantedService* const wanted = find_wanted(check.service_id);
            if (id == gossip_check || (wanted == nullptr && !check.service_id.empty())) continue;
            const bool is_our_check = wanted != nullptr && id == check_id_for(check.service_id);
            if (!is_our_check || !wanted->service.health)
                dispose_of("CheckID", id, check.service_name, is_our_check);
        }
        // A check that we have just removed must not pass for one that has the wanted health.
        for (const WantedService& wanted : wanted_)
            if (!wanted.service.health && result_)
                catalog_.checks_.erase(check_id_for(id_of(wanted.service)));
    }

    void dispose_of(const char* kind, const std::string& id, const std::string& service, bool is_our_entry) {
        if (is_our_entry || catalog_.foreign_ == Foreign::prune)
            return note(calls_.remove(kind, id, service));
        catalog_.kept_foreign_.push_back(id);
    }

    Catalog& catalog_;
    const NodeCalls& calls_;
    const Services wanted_;
    const Json& listed_;
    Result<void> result_;  // the first error
};

Result<void> Catalog::sync(const serf::Member& self, Services services, Ask ask) {
    const NodeCalls calls(self, ask);
    const auto node = calls.read_node();
    if (!node) return node.error();
    kept_foreign_.clear();
    Result<void> result = Sync(*this, calls, services, field(*node, "Services")).run();
    const auto address = IpAddress::parse(text_field(field(*node, "Node"), "Address"));
    if (result && address && *address != self.address.ip)
        return Error{Errc::unknown_node,
                     "Consul still lists this node at " + address->to_string() +
                         ", and accepts a new address only 30 s after it has found the old one dead"};
    return result;
}

bool Catalog::write_health(const serf::Member& self, Services services, Ask ask) {
    const NodeCalls calls(self, ask);
    return std::ranges::all_of(services, [&](const WantedService& wanted) {
        if (has_wanted_health(checks_, wanted)) return true;
        const auto known = checks_.find(check_id_for(id_of(wanted.service)));
        return known != checks_.end() && calls.replace_check(wanted, known->second) &&
               has_wanted_health(checks_, wanted);
    });
}

}  // namespace memberlist::consul
