#include "consul/catalog_calls.hpp"

#include <algorithm>
#include <functional>

#include "consul/failover.hpp"

namespace memberlist::consul {

namespace {

std::string body_of(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

std::optional<std::vector<std::string>> texts_in(const Json& list) {
    if (!list.is_array() || !std::all_of(list.begin(), list.end(), std::mem_fn(&Json::is_string)))
        return std::nullopt;
    return list.get<std::vector<std::string>>();
}

}  // namespace

std::string check_id_for(const std::string& service_id) { return "memberlist:" + service_id; }

Json entry_of(const serf::ConsulService& service) {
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

ListedCheck listed_check(const Json& check) {
    return {.service_id = text_field(check, "ServiceID"),
            .service_name = text_field(check, "ServiceName"),
            .health = health_of(check),
            .output = text_field(check, "Output"),
            .modify_index = number_field(check, "ModifyIndex").value_or(0),
            .service_tags = texts_in(field(check, "ServiceTags"))};
}

// --- calls ---------------------------------------------------------------------------------------

// The endpoint catalog/node would hide our services, because it checks the token against their ids
// instead of their names.
CatalogCall CatalogCalls::read_services() const {
    return read(CatalogCall::Purpose::read_services, "catalog/node-services/");
}

CatalogCall CatalogCalls::read_checks(CatalogCall::Purpose purpose) const {
    return read(purpose, "health/node/");
}

CatalogCall CatalogCalls::add_service(const serf::ConsulService& service) const {
    return write(CatalogCall::Purpose::add_service, id_of(service), service.name, registration_of(service));
}

CatalogCall CatalogCalls::add_service_and_check(const WantedService& wanted) const {
    Json body = registration_of(wanted.service);
    body["Check"] = check_of(wanted);
    return write(CatalogCall::Purpose::add_service, id_of(wanted.service), wanted.service.name,
                 std::move(body));
}

CatalogCall CatalogCalls::replace_check(const WantedService& wanted, const ListedCheck& known) const {
    Json operation{{"Verb", "cas"}, {"Check", check_of(wanted)}};
    operation["Check"]["ModifyIndex"] = known.modify_index;
    return {.purpose = CatalogCall::Purpose::replace_check,
            .request = {target_of("txn", self_.tags),
                        body_of(Json::array({Json{{"Check", std::move(operation)}}}))},
            .permission = "service:write on " + in_quotes(wanted.service.name),
            .id = check_id_for(id_of(wanted.service))};
}

CatalogCall CatalogCalls::remove_service(const std::string& id, const std::string& service) const {
    return write(CatalogCall::Purpose::remove_service, id, service, {{"ServiceID", id}});
}

CatalogCall CatalogCalls::remove_check(const std::string& id, const std::string& service) const {
    return write(CatalogCall::Purpose::remove_check, id, service, {{"CheckID", id}});
}

// Reads go to the leader. A follower's old copy could happen to show the health that we want, and
// we would then skip a write that is needed.
CatalogCall CatalogCalls::read(CatalogCall::Purpose purpose, const std::string& path) const {
    return {purpose, {target_of(path + url_encoded(self_.name), self_.tags) + from_leader}, reading()};
}

CatalogCall CatalogCalls::write(CatalogCall::Purpose purpose, const std::string& id,
                                const std::string& service, Json body) const {
    body["Node"] = self_.name;
    body["Datacenter"] = tag_of(self_.tags, "dc");
    const char* const path =
        purpose == CatalogCall::Purpose::add_service ? "catalog/register" : "catalog/deregister";
    return {.purpose = purpose,
            .request = {target_of(path, self_.tags), body_of(body)},
            .permission = service.empty() ? "node:write on " + in_quotes(self_.name)
                                          : "service:write on " + in_quotes(service),
            .id = id};
}

Json CatalogCalls::registration_of(const serf::ConsulService& service) const {
    return {
        {"Address", self_.address.ip.to_string()}, {"SkipNodeUpdate", true}, {"Service", entry_of(service)}};
}

Json CatalogCalls::check_of(const WantedService& wanted) const {
    const serf::ConsulService& service = wanted.service;
    return {{"Node", self_.name},
            {"CheckID", check_id_for(id_of(service))},
            {"Name", "Health of " + service.name},
            {"ServiceID", id_of(service)},
            {"ServiceName", service.name},
            {"Status", health_name(service.health.value_or(serf::ConsulHealth::critical))},
            {"Output", wanted.note}};
}

// --- answers -------------------------------------------------------------------------------------

Result<void> CatalogCalls::check_node(const Json& answer) const {
    if (!field(answer, "Node").is_object()) return unlisted();
    const std::string id = text_field(field(answer, "Node"), "ID");
    if (id.empty() || id == tag_of(self_.tags, "id")) return {};
    return Error{Errc::remote_error, "the catalog's node " + in_quotes(self_.name) +
                                         " has another id than this node; keep the id across restarts, "
                                         "or run 'consul force-leave' while this node is stopped"};
}

Result<ListedChecks> CatalogCalls::checks_in(const Result<Json>& answer) const {
    if (!answer) return answer.error();
    ListedChecks checks;
    for (const Json& check : *answer) checks[text_field(check, "CheckID")] = listed_check(check);
    if (!checks.contains(gossip_check)) return unlisted();
    return checks;
}

std::string CatalogCalls::reading() const { return "node:read on " + in_quotes(self_.name); }

// Consul hides a node from a token that may not read it.
Error CatalogCalls::unlisted() const {
    return {Errc::unknown_node,
            "Consul does not list this node with the check serfHealth yet, or the token lacks " + reading()};
}

}  // namespace memberlist::consul
