// Which requests keep services in Consul's catalog. `scripts/interop consul` uses a real server.
#include <nlohmann/json.hpp>

#include "consul/api_client.hpp"
#include "consul/catalog.hpp"
#include "support/catch.hpp"

namespace memberlist::consul::services_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using nlohmann::json;

struct FakeConsul {
    json services = json::object();
    std::string node_id = "17";
    int healthy_answers = 1'000;
    std::string address;
    std::string forbidden;
    int requests = 0;

    Result<HttpAnswer> answer(const HttpRequest& request) {
        ++requests;
        if (request.target == "/v1/catalog/node-services/a%2fb?dc=east")
            return HttpAnswer{200, json{{"Node", {{"ID", node_id}, {"Address", address}}},
                                        {"Services", std::vector<json>(services.begin(), services.end())}}
                                       .dump()};
        if (request.target == "/v1/health/node/a%2fb?dc=east")
            return HttpAnswer{200, healthy_answers-- > 0 ? R"([{"CheckID":"serfHealth"}])" : "[]"};
        json body = json::parse(request.body);
        if (request.target.starts_with("/v1/catalog/deregister")) {
            services.erase(body.at("ServiceID").get<std::string>());
            return HttpAnswer{200, "true"};
        }
        CHECK(body.at("SkipNodeUpdate").get<bool>());
        json& entry = body.at("Service");
        if (entry["Service"] == forbidden) return HttpAnswer{403, "Permission denied\n"};
        if (entry["Tags"].empty()) entry["Tags"] = nullptr;
        services[entry.at("ID").get<std::string>()] = entry;
        return HttpAnswer{200, "true"};
    }

    Result<void> sync(const std::vector<serf::ConsulService>& wanted) {
        serf::Member self;
        self.name = "a/b";
        self.tags = {{"dc", "east"}, {"id", "17"}};
        requests = 0;
        return sync_catalog(self, wanted, [this](const HttpRequest& request) { return answer(request); });
    }
    std::string ids() const {
        std::string all;
        for (const auto& entry : services.items()) all += entry.key() + ' ';
        return all;
    }
};

TEST_CASE("a catalog that is up to date takes one request, and only our outdated entries are removed") {
    FakeConsul server;
    server.services["theirs"] = {{"ID", "theirs"}, {"Service", "web"}, {"Meta", nullptr}};
    REQUIRE(server.sync({{"web", 80}, {"db", 1, {"v1"}}}));
    REQUIRE(server.sync({{"web", 80}, {"db", 1, {"v1"}}}));
    CHECK(server.requests == 1);
    REQUIRE(server.sync({{"web", 81}, {"db", 1, {"v2"}}}));
    CHECK(server.ids() == "db:1 theirs web:81 ");
    CHECK(server.services["db:1"]["Tags"].dump() == R"(["v2"])");
}

TEST_CASE("no service stays in the catalog without serfHealth, or on another's node") {
    FakeConsul server;
    SECTION("the check is not there yet") { server.healthy_answers = 0; }
    SECTION("the node is removed while we register") { server.healthy_answers = 1; }
    SECTION("the name belongs to another node") { server.node_id = "18"; }
    CHECK_FALSE(server.sync({{"web", 80}}));
    CHECK(server.ids().empty());
}

TEST_CASE("services at the address of an earlier run are no success") {
    FakeConsul server;
    server.address = "10.0.0.9";
    CHECK_THAT(server.sync({{"web", 80}}).error().message(), Contains("at 10.0.0.9"));
}

TEST_CASE("a refused service names its permission, and does not hold up the others") {
    FakeConsul server;
    server.forbidden = "db";
    CHECK_THAT(server.sync({{"db", 1}, {"web", 80}}).error().message(), Contains("service:write on \"db\""));
    CHECK(server.ids() == "web:80 ");
}

TEST_CASE("the catalog is read once a minute, sooner after failures, and twice after a return") {
    SyncSchedule schedule;
    std::vector<int> times;
    for (int second = 0; second < 180; ++second) {
        if (!schedule.is_due(TimePoint(second * 1s), second < 100 ? 1 : 2)) continue;
        times.push_back(second);
        schedule.on_synced(TimePoint(second * 1s), second > 5);
    }
    CHECK(times == std::vector{0, 1, 3, 7, 67, 100, 110, 170});
}

TEST_CASE("unusable services, addresses and tokens are refused without repeating a secret") {
    const auto why = [](const std::vector<serf::ConsulService>& all) {
        return check_services(all).error().detail;
    };
    CHECK_THAT(why({{"my web", 80}}), Contains("needs a name"));
    CHECK_THAT(why({{"web", 80}, {"web", 80}}), Contains("twice"));
    CHECK_THAT(why({{"web", 80, {}, {{"consul-x", ""}}}}), Contains("reserved"));
    for (const char* const address : {"unix:///secret", "http://me:secret@host", "host:0", "ftp://host", ""})
        CHECK_THAT(ApiClient::create({.address = address}).error().detail,
                   Contains("HOST:PORT") && !Contains("secret"));
    CHECK_THAT(ApiClient::create({.token = "secret\r\nX: 1"}).error().detail,
               Contains("token") && !Contains("secret"));
}

TEST_CASE("an answer is read in any pieces, and one that is cut short is an error") {
    const std::string text =
        GENERATE("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue",
                 "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\ntrue\r\n0\r\n\r\n");
    AnswerReader reader;
    for (std::size_t i = 0; i + 1 < text.size(); ++i)
        REQUIRE_FALSE(reader.feed(as_bytes(text).subspan(i, 1)).value());
    SECTION("whole") { CHECK(reader.feed(as_bytes(text).last(1)).value().value().body == "true"); }
    SECTION("cut") { CHECK_FALSE(reader.feed({})); }
}

}  // namespace
}  // namespace memberlist::consul::services_test
