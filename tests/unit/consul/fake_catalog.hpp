// FakeCatalog: answers the calls of a registration for the node "a/b", as Consul would.
#pragma once

#include "consul/catalog_calls.hpp"
#include "support/catch.hpp"

namespace memberlist::consul {

struct FakeCatalog {
    static serf::Member self() {
        serf::Member self;
        self.name = "a/b";
        self.tags = {{"dc", "east"}, {"id", "17"}};
        return self;
    }

    Result<Json> answer(const CatalogCall& call) { return json_of(answer(call.request), call.permission); }

    HttpAnswer answer(const HttpRequest& request) {
        ++requests;
        if (request.target == "/v1/catalog/node-services/a%2fb?dc=east&leader") {
            const Json node{{"ID", node_id}, {"Address", address}};
            return {200, Json{{"Node", node}, {"Services", values_of(services)}}.dump()};
        }
        if (request.target == "/v1/health/node/a%2fb?dc=east&leader") {
            Json all = values_of(checks);
            if (healthy_answers-- > 0) all.push_back({{"CheckID", "serfHealth"}});
            return {200, all.dump()};
        }
        writes.push_back(request);
        Json body = Json::parse(request.body);
        if (request.target == "/v1/txn?dc=east") return replace(body.at(0).at("Check"));
        if (request.target.starts_with("/v1/catalog/deregister")) {
            services.erase(body.value("ServiceID", ""));
            checks.erase(body.value("CheckID", ""));
            return {200, "true"};
        }
        CHECK(body.at("SkipNodeUpdate").get<bool>());
        Json& entry = body.at("Service");
        if (entry["Service"] == forbidden) return {403, "Permission denied\n"};
        if (entry["Tags"].empty()) entry["Tags"] = nullptr;
        services[entry.at("ID").get<std::string>()] = entry;
        if (body.contains("Check")) store(body["Check"]);
        return {200, "true"};
    }

    Json store(Json check) {
        check["ModifyIndex"] = ++index;
        return checks[check.at("CheckID").get<std::string>()] = check;
    }

    HttpAnswer replace(const Json& operation) {
        const Json& check = operation.at("Check");
        const Json& stored = checks.at(check.at("CheckID").get<std::string>());
        if (operation.at("Verb") == "cas" && stored.at("ModifyIndex") != check.at("ModifyIndex"))
            return {409, "{}"};
        return {200, Json{{"Results", Json::array({Json{{"Check", store(check)}}})}}.dump()};
    }

    static Json values_of(const Json& object) {
        Json values = Json::array();
        for (const Json& value : object) values.push_back(value);
        return values;
    }
    std::string web_check(const char* name) const { return checks.at("memberlist:web:80").at(name); }
    std::string ids() const {
        std::string all;
        for (const auto& entry : services.items()) all += entry.key() + ' ';
        return all;
    }

    Json services = Json::object();
    Json checks = Json::object();
    std::string node_id = "17";
    std::string address;
    int healthy_answers = 1'000;  // that list serfHealth
    std::string forbidden;        // a service
    unsigned index = 0;
    int requests = 0;
    std::vector<HttpRequest> writes;
};

}  // namespace memberlist::consul
