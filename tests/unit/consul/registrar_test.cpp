// A registration on virtual time: when it calls Consul, and what it reports.
#include "consul/registrar.hpp"
#include "fake_catalog.hpp"

namespace memberlist::consul::registrar_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Purpose = CatalogCall::Purpose;
using enum serf::ConsulHealth;

serf::ConsulService web(std::optional<serf::ConsulHealth> health,
                        std::optional<Duration> ttl = std::nullopt) {
    return {.name = "web", .port = 80, .health = health, .health_ttl = ttl};
}

struct Registration {
    explicit Registration(std::vector<serf::ConsulService> services)
        : registrar(now, std::move(services), Catalog::Foreign::keep) {}

    // Wakes up only at the deadlines. Calls take no time.
    void run_for(Duration time) {
        const TimePoint end = now + time;
        for (int steps = 0; steps < 10'000; ++steps) {
            const Registrar::Step step = registrar.next(now, node);
            if (const auto* call = std::get_if<CatalogCall>(&step)) {
                registrar.on_answer(is_down ? Error{Errc::remote_error, "no leader"} : consul.answer(*call));
                continue;
            }
            const auto* const wait = std::get_if<Registrar::WaitUntil>(&step);
            if (wait == nullptr || wait->deadline > end) {
                now = end;
                return;
            }
            REQUIRE(wait->deadline > now);
            now = wait->deadline;
        }
        FAIL("the registrar never rests");
    }
    // Answers the calls before the first one for `purpose`, and returns that one.
    CatalogCall run_until(Purpose purpose) {
        CatalogCall call = std::get<CatalogCall>(registrar.next(now, node));
        for (; call.purpose != purpose; call = std::get<CatalogCall>(registrar.next(now, node)))
            registrar.on_answer(consul.answer(call));
        return call;
    }
    void set(serf::ConsulHealth health) { REQUIRE(registrar.set_health(now, "web", health, "")); }
    void report(serf::ConsulHealth health, const std::string& note, const char* service = "web") {
        REQUIRE(registrar.set_health(now, service, health, note));
        run_for(0s);
    }
    bool is_synced() const { return registrar.has_synced(registrar.version()); }
    bool is_finished() { return std::holds_alternative<Registrar::Finished>(registrar.next(now, node)); }
    template <class Kind>
    std::ptrdiff_t count_reports() {
        return std::ranges::count_if(registrar.take_reports(),
                                     [](const auto& report) { return std::holds_alternative<Kind>(report); });
    }

    TimePoint now{1h};
    NodeFacts node{.self = FakeCatalog::self()};
    FakeCatalog consul;
    bool is_down = false;
    Registrar registrar;
};

TEST_CASE("a registration writes right after the join, and then reads once a minute") {
    Registration run({web(std::nullopt)});
    run.node.is_alone = true;
    run.run_for(1'500ms);
    CHECK(run.consul.requests == 0);
    CHECK(std::get<Registrar::WaitUntil>(run.registrar.next(run.now, run.node)).deadline <= run.now + 20ms);
    run.node.is_alone = false;
    run.run_for(0s);
    CHECK(run.consul.ids() == "web:80 ");
    CHECK(run.registrar.has_registered());
    run.consul.requests = 0;
    run.run_for(10min);
    CHECK(run.consul.requests == 10);
    CHECK(run.count_reports<Registrar::Registered>() == 1);
}

TEST_CASE("a node that stays alone says so once, and syncs as soon as it has a peer again") {
    Registration run({web(passing)});
    run.run_for(1s);
    run.node.is_alone = true;
    run.run_for(9s);
    CHECK(run.registrar.status());
    run.run_for(20s);
    CHECK(run.registrar.status().error().code == Errc::join_failed);
    CHECK(run.registrar.has_registered());
    CHECK(run.count_reports<Registrar::NewFailure>() == 1);
    run.node.is_alone = false;
    run.run_for(0s);
    CHECK(run.registrar.status());
}

TEST_CASE("a node that Consul does not list yet is reported only after several tries") {
    Registration run({web(passing)});
    run.consul.healthy_answers = 0;
    run.run_for(6s);
    CHECK(run.count_reports<Registrar::NewFailure>() == 0);
    run.run_for(1min);
    CHECK(run.count_reports<Registrar::NewFailure>() == 1);
    CHECK_FALSE(run.registrar.has_registered());
}

TEST_CASE("a health that is not set again in time turns critical, and says why") {
    Registration run({web(passing, 2'500ms)});
    for (int i = 0; i < 5; ++i) {
        run.run_for(2'499ms);
        run.set(passing);
    }
    run.run_for(2'499ms);
    CHECK(run.consul.writes.size() == 1);
    run.run_for(1ms);
    CHECK(run.consul.web_check("Status") == "critical");
    CHECK_THAT(run.consul.web_check("Output"), Contains("not reported") && Contains("2500 ms"));
    run.run_for(1min);
    CHECK(run.count_reports<Registrar::HealthExpired>() == 1);
    run.set(passing);
    run.run_for(0s);
    CHECK(run.consul.web_check("Status") == "passing");
    CHECK(run.consul.web_check("Output").empty());
}

TEST_CASE("a health expires in time although Consul refuses another service") {
    Registration run({web(passing, 20s), {.name = "db", .port = 1}});
    run.consul.forbidden = "db";
    run.run_for(19s);
    CHECK(run.consul.web_check("Status") == "passing");
    run.run_for(2s);
    CHECK(run.consul.web_check("Status") == "critical");
    run.consul.writes.clear();
    run.run_for(1min);
    CHECK(run.consul.writes.size() <= 13);
}

TEST_CASE("the last of many quick changes of health is written as soon as the rate allows") {
    Registration run({web(critical)});
    for (int i = 0; i < 9; ++i) {
        run.set(i % 2 == 0 ? passing : warning);
        run.run_for(0s);
    }
    run.set(critical);
    run.run_for(520ms);
    CHECK(run.is_synced());
}

TEST_CASE("a note that changes with each heartbeat is written at once, and then every 15 seconds") {
    Registration run({web(passing, 10s)});
    run.run_for(7s);  // so that the sync of each minute falls into a pause
    run.consul.writes.clear();
    for (int second = 0; second < 82; ++second) {
        run.report(passing, std::to_string(second));
        run.run_for(1s);
        CHECK(run.consul.writes.size() == static_cast<std::size_t>(1 + (second + 1) / 15));
    }
    CHECK(run.consul.web_check("Output") == "74");
}

TEST_CASE("a held note is written unless something later replaces it") {
    Registration run({web(passing), {.name = "db", .port = 1, .health = passing}});
    run.run_for(1s);
    run.report(passing, "first");
    run.run_for(500ms);
    run.report(passing, "held");
    CHECK(run.consul.web_check("Output") == "first");
    std::string last = "held";
    SECTION("the pause ends") { run.run_for(14'500ms); }
    SECTION("somebody waits for it") {
        run.registrar.hurry_notes(run.now);
        CHECK_FALSE(run.is_synced());
        run.run_for(0s);
    }
    SECTION("a new health comes") {
        last = "slow";
        run.report(warning, last);
    }
    SECTION("the written note returns") {
        last = "first";
        run.report(passing, last);
    }
    SECTION("another service has a pause of its own") {
        run.report(passing, "other", "db");
        CHECK(text_field(run.consul.checks.at("memberlist:db:1"), "Output") == "other");
        CHECK(run.consul.web_check("Output") == "first");
        run.run_for(15s);
    }
    CHECK(run.is_synced());
    CHECK(run.consul.web_check("Output") == last);
    run.run_for(1min);
    CHECK(run.consul.web_check("Output") == last);
}

TEST_CASE("a wait that finds no held note does not end the pause") {
    Registration run({web(passing)});
    run.report(passing, "first");
    run.registrar.hurry_notes(run.now);
    run.report(passing, "held");
    CHECK(run.consul.web_check("Output") == "first");
}

TEST_CASE("only a later report replaces the note of an expired health") {
    Registration run({web(critical, 5s)});
    run.report(critical, "first");
    run.report(critical, "held");
    run.run_for(GENERATE(5s, 20s));
    CHECK_THAT(run.consul.web_check("Output"), Contains("not reported"));
    run.report(critical, "back");
    CHECK(run.consul.web_check("Output") == "back");
}

TEST_CASE("the entries of others are reported once") {
    Registration run({web(passing)});
    run.consul.services["old"] = {{"ID", "old"}, {"Service", "old"}};
    run.run_for(5min);
    CHECK(run.count_reports<Registrar::ForeignEntries>() == 1);
}

TEST_CASE("the time to live counts from the registration, and needs no first health") {
    const auto first = GENERATE(std::optional(passing), std::optional<serf::ConsulHealth>());
    Registration run({web(first, 5s)});
    run.run_for(4s);
    CHECK(run.consul.web_check("Status") == (first ? "passing" : "critical"));
    run.run_for(1s);
    CHECK_THAT(run.consul.web_check("Output"), Contains("not reported"));
}

TEST_CASE("a health without a time to live, or with an endless one, stays") {
    Registration run({web(passing, GENERATE(std::optional<Duration>(), std::optional(Duration::max())))});
    run.run_for(1h);
    CHECK(run.consul.web_check("Status") == "passing");
}

TEST_CASE("an update replaces the entry with one write, which leaves the health alone") {
    Registration run({web(critical, 1h)});
    run.set(passing);
    run.run_for(1s);
    run.consul.writes.clear();
    serf::ConsulService primary = web(critical, 1s);
    SECTION("tags") { primary.tags = {"primary"}; }
    SECTION("metadata") { primary.meta = {{"role", "primary"}}; }
    SECTION("weights") { primary.weights.warning = 7; }
    SECTION("address") { primary.address = "primary.example"; }
    REQUIRE(run.registrar.update(primary));
    CHECK_FALSE(run.is_synced());
    run.run_for(0s);
    CHECK(run.is_synced());
    REQUIRE(run.consul.writes.size() == 1);
    CHECK(Json::parse(run.consul.writes[0].body).at("Service").dump() == entry_of(primary).dump());
    CHECK_THAT(run.consul.writes[0].body, !Contains("CheckID"));
    REQUIRE(run.registrar.update(primary));
    CHECK(run.is_synced());
    run.set(passing);
    run.run_for(5min);
    CHECK(run.consul.web_check("Status") == "passing");
}

TEST_CASE("an update keeps the time to live, and its tags reach the check") {
    Registration run({web(passing, 10s)});
    run.run_for(1s);
    run.consul.checks["memberlist:web:80"]["ServiceTags"] = Json::array();
    REQUIRE(run.registrar.update({.name = "web", .port = 80, .tags = {"primary"}}));
    run.set(passing);
    run.run_for(0s);
    CHECK(run.is_synced());
    CHECK(run.consul.writes.back().target == "/v1/txn?dc=east");
    run.run_for(10s);
    CHECK(run.consul.web_check("Status") == "critical");
}

TEST_CASE("an update that Consul would refuse changes nothing") {
    Registration run({web(passing)});
    run.run_for(0s);
    CHECK_THAT(run.registrar.update({.name = "web", .port = 81}).error().message(), Contains("web:81"));
    CHECK_FALSE(run.registrar.update({.name = "web", .port = 80, .tags = {"v2"}, .weights = {0, 0}}));
    CHECK(run.registrar.services().at(0).service.tags.empty());
    CHECK(run.is_synced());
}

TEST_CASE("what changes during an outage is written within five seconds of its end") {
    Registration run({web(passing)});
    run.run_for(1s);
    run.is_down = true;
    SECTION("health") { run.set(critical); }
    SECTION("tags") { REQUIRE(run.registrar.update({.name = "web", .port = 80, .tags = {"v2"}})); }
    run.run_for(10min);
    CHECK_FALSE(run.is_synced());
    CHECK(run.count_reports<Registrar::NewFailure>() == 1);
    run.is_down = false;
    run.run_for(5s);
    CHECK(run.is_synced());
    CHECK(run.consul.writes.size() == 2);
}

TEST_CASE("a health that is set while a write is under way is not confirmed by that write") {
    Registration run({web(critical)});
    run.run_for(1s);
    run.set(passing);
    const std::uint64_t first = run.registrar.version();
    const CatalogCall write = run.run_until(Purpose::replace_check);
    run.set(warning);
    run.registrar.on_answer(run.consul.answer(write));
    run.run_until(Purpose::replace_check);
    CHECK(run.registrar.has_synced(first));
    CHECK_FALSE(run.is_synced());
}

TEST_CASE("a write of health that finds another check is followed by a sync at once") {
    Registration run({web(critical)});
    run.run_for(1s);
    run.consul.checks["memberlist:web:80"]["ModifyIndex"] = 99;
    run.set(passing);
    run.run_for(0s);
    CHECK(run.consul.web_check("Status") == "passing");
    CHECK(run.count_reports<Registrar::NewFailure>() == 0);
}

TEST_CASE("a write of health is not confirmed by an answer that does not show the check") {
    Registration run({web(critical)});
    run.run_for(1s);
    run.set(passing);
    run.run_until(Purpose::replace_check);
    run.registrar.on_answer(Json::object());
    run.run_for(0s);
    CHECK(run.consul.web_check("Status") == "passing");
}

TEST_CASE("a stop ends a registration at once, unless it has just added a service") {
    Registration run({web(passing), {.name = "db", .port = 1}});
    SECTION("while it reads") {
        run.run_until(Purpose::read_checks);
        run.registrar.stop(run.now);
        CHECK(run.registrar.gives_up(run.now));
        CHECK(run.is_finished());
    }
    SECTION("while it adds") {
        const CatalogCall add = run.run_until(Purpose::add_service);
        run.registrar.stop(run.now);
        CHECK_FALSE(run.registrar.gives_up(run.now + 5s));
        CHECK(run.registrar.gives_up(run.now + 6s));
        run.consul.healthy_answers = 0;
        run.registrar.on_answer(run.consul.answer(add));
        run.run_for(0s);
        CHECK(run.consul.ids().empty());
        for (const HttpRequest& write : run.consul.writes)
            CHECK_THAT(write.body, !Contains(R"("Service":"db")"));
        CHECK(run.is_finished());
    }
}

TEST_CASE("a registration that ends makes its services with a time to live critical") {
    Registration run({web(passing, 1h)});
    run.run_for(1s);
    const auto stop = [&] {
        run.registrar.end_health_ttls();
        run.registrar.stop(run.now);
    };
    SECTION("at once") { stop(); }
    SECTION("after the write that is under way") {
        run.set(warning);
        const CatalogCall write = run.run_until(Purpose::replace_check);
        stop();
        CHECK_FALSE(run.registrar.gives_up(run.now + 5s));
        run.registrar.on_answer(run.consul.answer(write));
    }
    SECTION("after a short outage") {
        run.is_down = true;
        stop();
        run.run_for(2s);
        run.is_down = false;
        run.run_for(1s);
    }
    SECTION("if the write of that state had failed") {
        run.is_down = true;
        run.report(critical, "");
        run.is_down = false;
        stop();
    }
    run.run_for(0s);
    CHECK(run.consul.web_check("Status") == "critical");
    CHECK(run.is_finished());
    CHECK(run.count_reports<Registrar::HealthLeftBehind>() == 0);
}

TEST_CASE("a registration that cannot write its end says so, and does not hang") {
    Registration run({web(passing, 1h)});
    run.run_for(1s);
    run.registrar.end_health_ttls();
    run.registrar.stop(run.now);
    SECTION("Consul refuses") { run.is_down = true; }
    SECTION("Consul is silent") { run.now += 6s; }
    run.run_for(6s);
    CHECK(run.is_finished());
    CHECK(run.count_reports<Registrar::HealthLeftBehind>() == 1);
}

TEST_CASE("a registration that ends writes nothing without a time to live, or if its node has left") {
    const bool has_ttl = GENERATE(false, true);
    Registration run({web(passing, has_ttl ? std::optional<Duration>(1h) : std::nullopt)});
    run.run_for(1s);
    if (has_ttl) run.node.self.reset();
    run.consul.requests = 0;
    run.registrar.end_health_ttls();
    run.registrar.stop(run.now);
    CHECK(run.is_finished());
    CHECK(run.consul.requests == 0);
    CHECK(run.count_reports<Registrar::HealthLeftBehind>() == 0);
}

TEST_CASE("a node that has left adds nothing") {
    Registration run({web(passing)});
    run.registrar.on_answer(run.consul.answer(run.run_until(Purpose::read_checks)));
    run.node.self.reset();
    run.run_for(5min);
    CHECK(run.consul.writes.empty());
    CHECK(run.registrar.status().error().code == Errc::shutting_down);
    CHECK(run.count_reports<Registrar::NewFailure>() == 0);
}

TEST_CASE("a registration without services ends once the old entries are gone") {
    Registration run({});
    run.consul.services["web:80"] = entry_of(web(passing));
    run.run_for(0s);
    CHECK(run.consul.ids().empty());
    CHECK(run.is_finished());
}

TEST_CASE("a lack of memory drops the pass, and a sync follows") {
    Registration run({web(passing)});
    run.run_until(Purpose::add_service);
    run.registrar.on_lack_of_resources(run.now);
    run.run_for(999ms);
    CHECK_FALSE(run.is_synced());
    run.run_for(1ms);
    CHECK(run.consul.ids() == "web:80 ");
}

}  // namespace
}  // namespace memberlist::consul::registrar_test
