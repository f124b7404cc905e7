// Which requests keep services in Consul's catalog. `scripts/interop consul` uses a real server.
#include <cstdlib>
#include <map>

#include "consul/api_settings.hpp"
#include "consul/catalog.hpp"
#include "consul/sync_schedule.hpp"
#include "fake_catalog.hpp"

namespace memberlist::consul::services_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using serf::ConsulHealth;

struct FakeConsul : FakeCatalog {
    Catalog catalog;
    std::vector<WantedService> wanted;

    Result<void> finish_pass() {
        requests = 0;
        while (const CatalogCall* const call = catalog.next_call()) catalog.on_answer(answer(*call));
        return catalog.result();
    }
    Result<void> sync(const std::vector<serf::ConsulService>& all) {
        wanted.clear();
        for (const auto& service : all) wanted.push_back({service});
        catalog.begin_sync(self(), wanted);
        return finish_pass();
    }
    bool write(ConsulHealth health, std::string_view note = {}) {
        REQUIRE(set_health({}, wanted, "web", health, note));
        catalog.begin_health_writes(self(), wanted);
        return finish_pass().has_value();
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
        if (schedule.next(TimePoint(second * 1s), second < 100 ? 1 : 2, Owed::nothing) == SyncStep::wait)
            continue;
        times.push_back(second);
        schedule.on_synced(TimePoint(second * 1s), second > 5);
    }
    CHECK(times == std::vector{0, 1, 3, 7, 67, 100, 110, 170});
}

TEST_CASE("nothing is written before Consul has given the node serfHealth") {
    FakeConsul server;
    server.healthy_answers = 0;
    CHECK(server.sync({{"web", 80}}).error().code == Errc::unknown_node);
    CHECK(server.writes.empty());
}

TEST_CASE("a service comes with its check, and only a change of health is written") {
    FakeConsul server;
    REQUIRE(server.sync({{.name = "web", .port = 80, .health = ConsulHealth::critical}}));
    REQUIRE(server.sync({{.name = "web", .port = 80, .health = ConsulHealth::critical}}));
    CHECK(server.write(ConsulHealth::critical));
    CHECK(server.writes.size() == 1);
    CHECK(server.web_check("Status") == "critical");
    for (const std::string note : {"slow", "slower"}) {
        CHECK(server.write(ConsulHealth::warning, note));
        CHECK(server.requests == 1);
        CHECK(server.web_check("Status") == "warning");
        CHECK(server.web_check("Output") == note);
    }
}

TEST_CASE("a write of health that arrives late does not undo a later one") {
    FakeConsul server;
    REQUIRE(server.sync({{.name = "web", .port = 80, .health = ConsulHealth::critical}}));
    REQUIRE(server.write(ConsulHealth::passing));
    const HttpRequest late = server.writes.back();
    REQUIRE(server.write(ConsulHealth::critical));
    CHECK(server.answer(late).status == 409);
}

TEST_CASE("a check that has changed behind our back is no success, and a sync repairs it") {
    FakeConsul server;
    const serf::ConsulService web{.name = "web", .port = 80, .health = ConsulHealth::critical};
    REQUIRE(server.sync({web}));
    server.checks["memberlist:web:80"].update({{"Status", "passing"}, {"ModifyIndex", 99}});
    CHECK_FALSE(server.write(ConsulHealth::warning));
    REQUIRE(server.sync({web}));
    CHECK(server.web_check("Status") == "critical");
}

TEST_CASE("a run without a check removes that of the last run, and can get a new one") {
    FakeConsul server;
    REQUIRE(server.sync({{.name = "web", .port = 80, .health = ConsulHealth::critical}}));
    server.catalog = Catalog();
    REQUIRE(server.sync({{"web", 80}}));
    CHECK(server.checks.empty());
    CHECK_FALSE(server.write(ConsulHealth::critical));
    REQUIRE(server.sync({server.wanted[0].service}));
    CHECK(server.web_check("Status") == "critical");
}

TEST_CASE("the entries of a former agent are named, and removed only on request") {
    FakeConsul server;
    server.services["old"] = {{"ID", "old"}, {"Service", "web"}};
    server.store({{"CheckID", "disk"}});
    for (int i = 0; i < 2; ++i) REQUIRE(server.sync({{"web", 80}}));
    CHECK(server.catalog.kept_foreign() == std::vector<std::string>{"old", "disk"});
    server.services["web:80"]["Meta"] = nullptr;
    CHECK_THAT(server.sync({{"web", 80}}).error().message(), Contains("somebody else"));
    server.catalog = Catalog(Catalog::Foreign::prune);
    REQUIRE(server.sync({{"web", 80}}));
    CHECK(server.ids() == "web:80 ");
    CHECK(server.checks.empty());
}

TEST_CASE("pruning leaves serfHealth alone") {
    FakeConsul server;
    server.catalog = Catalog(Catalog::Foreign::prune);
    REQUIRE(server.sync({}));
    CHECK(server.writes.empty());
}

TEST_CASE("a service has its own address and weights, and loses them again") {
    FakeConsul server;
    REQUIRE(server.sync({{.name = "web", .port = 80, .address = "web.example", .weights = {9, 2}}}));
    CHECK(server.services["web:80"]["Weights"].dump() == R"({"Passing":9,"Warning":2})");
    CHECK(server.services["web:80"]["Address"].dump() == R"("web.example")");
    REQUIRE(server.sync({{"web", 80}}));
    CHECK(server.services["web:80"]["Address"].dump() == R"("")");
}

TEST_CASE("health is set by name or by id") {
    std::vector<WantedService> all{{{"web", 80}}, {{"web", 81}}};
    CHECK(set_health({}, all, "web:81", ConsulHealth::warning, "").value());
    CHECK_FALSE(all[0].service.health);
    CHECK(set_health({}, all, "web", ConsulHealth::warning, "").value());
    CHECK_FALSE(set_health({}, all, "web", ConsulHealth::warning, "").value());
    CHECK(set_health({}, all, "web", ConsulHealth::warning, std::string(9'000, 'x')).value());
    CHECK(all[0].note.size() < 4'200);
    CHECK_FALSE(set_health({}, all, "db", ConsulHealth::warning, ""));
}

TEST_CASE("a change of health is written at once, at a bounded rate, and soon after an outage") {
    SyncSchedule schedule;
    schedule.on_synced({}, true);
    int writes = 0;
    for (auto time = 0ms; time < 1s; ++time)
        writes += schedule.next(TimePoint(time), 1, Owed::health) == SyncStep::write_health;
    CHECK(writes == 8);
    for (int i = 0; i < 9; ++i) schedule.on_synced(TimePoint(10s), false);
    CHECK(schedule.next(TimePoint(10'999ms), 1, Owed::health) == SyncStep::wait);
    CHECK(schedule.next(TimePoint(11s), 1, Owed::health) == SyncStep::sync);
    CHECK(schedule.next(TimePoint(14s), 1, Owed::retry) == SyncStep::wait);
    CHECK(schedule.next(TimePoint(15s), 1, Owed::nothing) == SyncStep::wait);
    CHECK(schedule.next(TimePoint(15s), 1, Owed::retry) == SyncStep::sync);
}

TEST_CASE("each of Consul's environment variables reaches its setting") {
    using Texts = std::vector<std::string>;
    const Texts names{"CONSUL_HTTP_TOKEN",     "CONSUL_HTTP_TOKEN_FILE", "CONSUL_HTTP_AUTH",
                      "CONSUL_CACERT",         "CONSUL_CLIENT_CERT",     "CONSUL_CLIENT_KEY",
                      "CONSUL_TLS_SERVER_NAME"};
    std::map<std::string, std::string> variables{
        {"CONSUL_HTTP_ADDR", "host:1"}, {"CONSUL_HTTP_SSL", "1"}, {"CONSUL_HTTP_SSL_VERIFY", "0"}};
    for (const std::string& name : names) variables[name] = name;
    for (const auto& [name, value] : variables) ::setenv(name.c_str(), value.c_str(), 1);
    const auto api = serf::ConsulApi::from_environment();
    for (const auto& [name, value] : variables) ::unsetenv(name.c_str());
    CHECK(names == Texts{api.token, api.token_file, api.basic_auth, api.tls.ca_file, api.tls.certificate_file,
                         api.tls.key_file, api.tls.server_name});
    CHECK(api.address == "https://host:1");
    CHECK_FALSE(api.verifies_server);
}

TEST_CASE("Consul's variables mean what they mean to its commands") {
    const auto settings = ApiSettings::create(
        {.address = ":8500", .basic_auth = "me", .tls = {"", "", "", "server.dc1.consul:8501"}});
    CHECK(settings.value().host() == "localhost");
    CHECK(settings->rules("dc1").tls_name == "server.dc1.consul");
    CHECK(settings->rules("dc1").has_password);
    CHECK_FALSE(settings->rules("dc1").has_token);
    CHECK_THAT(settings->encode({"/"}), Contains("Basic bWU6\r\n") && Contains("Accept-Encoding: gzip"));
    CHECK(ApiSettings::create({.address = "https://a", .verifies_server = false})->rules("").channel ==
          Channel::unverified_tls);
}

TEST_CASE("TLS that checks no names proves no server") {
    serf::ConsulApi api{.address = "https://a"};
    api.tls.verifies_names = false;
    CHECK(ApiSettings::create(api).value().rules("").channel == Channel::unverified_tls);
}

TEST_CASE("an answer has an index only if that is a number, and has a limit") {
    const auto read = [](const std::string& fields) {
        return AnswerReader(100).feed(as_bytes("HTTP/1.1 200 OK\r\n" + fields + "\r\n\r\n"));
    };
    CHECK(read("x-consul-index: 7\r\nContent-Length: 0").value().value().index == 7U);
    CHECK_FALSE(read("X-Consul-Index: 7x\r\nContent-Length: 0").value().value().index);
    CHECK_THAT(read("Content-Length: 101").error().message(), Contains("answer_bytes_max"));
}

TEST_CASE("unusable services, addresses and tokens are refused without repeating a secret") {
    const auto why = [](const std::vector<serf::ConsulService>& all) {
        return check_services(all).error().detail;
    };
    CHECK(check_services(std::vector<serf::ConsulService>{{"my.web", 80}}));
    for (const char* const address :
         {"0.0.0.0", "host:80", "8080", "10.0.0.256", "10.0.7.", "a..b", ".a", "-", "255.255.255.255"})
        CHECK_THAT(why({{.name = "web", .port = 80, .address = address}}), Contains("address"));
    CHECK_THAT(why({{.name = "web", .port = 80, .address = std::string(64, 'a')}}), Contains("address"));
    for (const char* const address : {"10.0.0.7", "1.2.3.local", "a.2.3.de", "1.2.3.de", "1.2.3.de.",
                                      "10.0.0.k8", "10.0.0.o", "web-1", "1.example.", "123456789012"})
        CHECK(check_services(
            std::vector<serf::ConsulService>{{.name = "web", .port = 80, .address = address}}));
    CHECK_THAT(why({{.name = "web", .port = 80, .health_ttl = 0s}}), Contains("health_ttl"));
    CHECK_THAT(why({{.name = "web", .port = 80, .weights = {0, 0}}}), Contains("weight"));
    CHECK_THAT(why({{"my web", 80}}), Contains("needs a name"));
    CHECK_THAT(why({{"web", 80}, {"web", 80}}), Contains("twice"));
    CHECK_THAT(why({{"web", 80, {}, {{"consul-x", ""}}}}), Contains("reserved"));
    for (const char* const address : {"unix:///secret", "http://me:secret@host", "host:0", "ftp://host", ""})
        CHECK_THAT(ApiSettings::create({.address = address}).error().detail,
                   Contains("HOST:PORT") && !Contains("secret"));
    CHECK_THAT(ApiSettings::create({.token = "secret\r\nX: 1"}).error().detail,
               Contains("token") && !Contains("secret"));
}

TEST_CASE("an answer is read in any pieces, and one that is cut short is an error") {
    const std::string text =
        GENERATE("HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue",
                 "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\ntrue\r\n0\r\n\r\n");
    AnswerReader reader(100);
    for (std::size_t i = 0; i + 1 < text.size(); ++i)
        REQUIRE_FALSE(reader.feed(as_bytes(text).subspan(i, 1)).value());
    SECTION("whole") { CHECK(reader.feed(as_bytes(text).last(1)).value().value().body == "true"); }
    SECTION("cut") { CHECK_FALSE(reader.feed({})); }
}

}  // namespace
}  // namespace memberlist::consul::services_test
