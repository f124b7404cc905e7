// The agent's services: their options, checks and maintenance.
#include "agent/node/agent_services.hpp"

#include <future>

#include "../net/silent_listener.hpp"
#include "agent/node/service_checker.hpp"
#include "agent/options/option_parser.hpp"
#include "agent/options/options.hpp"
#include "agent/system/error_output.hpp"
#include "agent/system/tcp_listener.hpp"
#include "captured_output.hpp"
#include "scratch_folder.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent::services_test {

namespace {

using memberlist::test::eventually;
using memberlist::test::patience;
using memberlist::test::SilentListener;
using Lines = std::vector<std::string>;
constexpr auto passing = serf::ConsulHealth::passing;
constexpr auto warning = serf::ConsulHealth::warning;
constexpr auto critical = serf::ConsulHealth::critical;

std::variant<Options, ExitCode> parse_client(const Lines& words) {
    std::vector<const char*> all{"memberlist-agent", "--name=a", "--consul", "--build=1.20.1"};
    if (words.empty() || !words.back().starts_with("--node-id-file"))
        all.push_back("--node-id=8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11");
    for (const std::string& word : words) all.push_back(word.c_str());
    return parse_command_line(static_cast<int>(all.size()), all.data());
}

ConsulOptions client_options(const Lines& words) {
    return std::get<Options>(parse_client(words)).serf.consul;
}

SocketAddress any_loopback_port() { return {IpAddress::parse("127.0.0.1").value_or(IpAddress()), 0}; }

class RecordingRegistration final : public serf::ConsulRegistration {
public:
    Result<void> status() const override { return {}; }
    Result<void> set_health(std::string_view id, serf::ConsulHealth health, std::string_view) override {
        const std::lock_guard lock(mutex_);
        writes_.push_back(std::string(id.substr(0, id.find(':'))) + (health == critical ? " out" : " in"));
        return {};
    }
    Result<void> wait_until_synced(Duration) const override {
        was_awaited = true;
        return is_down ? Error{Errc::timed_out, "no leader"} : Result<void>();
    }
    Lines writes() const {
        const std::lock_guard lock(mutex_);
        return writes_;
    }

    std::atomic<bool> is_down = false;
    mutable std::atomic<bool> was_awaited = false;

private:
    mutable std::mutex mutex_;
    Lines writes_;
};

struct ServingAgent {
    explicit ServingAgent(const Lines& words, std::unique_ptr<RecordingRegistration> registration =
                                                  std::make_unique<RecordingRegistration>())
        : catalog(*registration),
          services(std::move(registration), client_options(words), any_loopback_port().ip, {}) {}

    RecordingRegistration& catalog;
    AgentServices services;
};

// An agent's folder, which outlasts its restarts.
struct StateFolder : memberlist::test::ScratchFolder {
    Lines with_id_file(Lines words) const {
        words.push_back("--node-id-file=" + path("id"));
        return words;
    }
    // The services that an agent with `words` starts in maintenance, with their reasons.
    Lines drained_at_start(const Lines& words) const {
        Lines drained;
        for (const ServiceState& state : ServingAgent(with_id_file(words)).services.states()) {
            if (state.maintenance) drained.push_back(state.id + ' ' + state.maintenance.value_or(""));
        }
        return drained;
    }
};

constexpr auto kept = AgentServices::Lasts::until_disabled;

struct HealthPage {
    std::string url() const { return "http://" + bound_address(listener).to_string() + "/health"; }
    // Waits for a request, and returns it. No two answers have the same body.
    std::string answer(const std::string& status) {
        const serf::rpc::Socket client(::accept(listener.descriptor(), nullptr, nullptr));
        std::string request;
        for (char c = 0; !request.ends_with("\r\n\r\n") && ::recv(client.descriptor(), &c, 1, 0) == 1;)
            request += c;
        const std::string text = "HTTP/1.0 " + status + "\r\n\r\n" + std::to_string(++answers);
        REQUIRE(client.send(as_bytes(text)));
        return request;
    }

    serf::rpc::Socket listener = listen_on(any_loopback_port()).value();
    int answers = 0;
};

}  // namespace

TEST_CASE("maintenance overrides a service's checks, of which the worst counts", "[tools][services]") {
    std::vector<HealthReport> checks;
    CHECK(decide_health({}, checks).health == passing);
    for (const auto health : {passing, warning, critical}) {
        checks.insert(checks.end(), {{health, "first"}, {health, "second"}, {passing, "last"}});
        CHECK(decide_health({}, checks) == HealthReport{health, "first"});
        CHECK(decide_health("disk", checks) == HealthReport{critical, "in maintenance: disk"});
    }
    CHECK(decide_health("", {}) == HealthReport{critical, "in maintenance"});
}

TEST_CASE("an HTTP check passes with 2xx, warns with 429, and hides its query", "[tools][services]") {
    const std::map<unsigned, serf::ConsulHealth> cases{{199, critical}, {200, passing},  {299, passing},
                                                       {300, critical}, {302, critical}, {429, warning},
                                                       {503, critical}};
    for (const auto& row : cases) {
        const auto get = [&](const CheckUrl&) -> Result<CheckAnswer> { return CheckAnswer{row.first}; };
        CHECK(check_http(CheckUrl::parse("http://h?secret").value(), get) ==
              HealthReport{row.second, "GET http://h/: status " + std::to_string(row.first)});
    }
}

TEST_CASE("redirects lead a check to other URLs of HTTP, but not for ever", "[tools][services]") {
    const CheckUrl start = CheckUrl::parse("https://[::1]:81/a/b?q").value();
    const std::map<std::string, std::string> cases{{"HTTP://x", "http://x/"},
                                                   {"//x/y#z", "https://x/y"},
                                                   {"/c?u=http://x", "https://[::1]:81/c?u=http://x"},
                                                   {"c/", "https://[::1]:81/a/c/"},
                                                   {"../../c", "https://[::1]:81/c"},
                                                   {"/a b/\xc3\xa4", "https://[::1]:81/a%20b/%c3%a4"},
                                                   {"?r", "https://[::1]:81/a/b?r"}};
    for (const auto& row : cases) {
        const auto get = [&](const CheckUrl& url) -> Result<CheckAnswer> {
            return CheckAnswer{url.without_query() + url.query == row.second ? 200U : 302U, row.first};
        };
        INFO(row.first);
        CHECK(check_http(start, get).health == passing);
    }
    for (const std::string location : {"/again", "ftp://x"}) {
        int requests = 0;
        const auto get = [&](const CheckUrl&) -> Result<CheckAnswer> {
            ++requests;
            return CheckAnswer{307, location};
        };
        CHECK(check_http(start, get).health == critical);
        CHECK(requests == (location == "/again" ? 10 : 1));
    }
}

TEST_CASE("a service's own address and weights replace those for all", "[tools][services]") {
    const auto services =
        client_options({"--service=web:80", "--service=db:81", "--service-address=web:w.test",
                        "--service-address=::1", "--service-weights=web:5,0", "--service-weights=3"})
            .services;
    CHECK(services.at(0).address == "w.test");
    CHECK(services.at(1).address == "::1");
    CHECK((services[0].weights.passing == 5 && services[0].weights.warning == 0));
    CHECK((services[1].weights.passing == 3 && services[1].weights.warning == 1));
}

TEST_CASE("only services with a check are registered as critical", "[tools][services]") {
    const auto services =
        client_options({"--service=web:80", "--service=db:81", "--service-check=db:tcp"}).services;
    CHECK_FALSE(services.at(0).health.has_value());
    CHECK(services.at(1).health == critical);
    CHECK(
        client_options({"--service=http:80", "--service=db:81", "--service-check=http://h"}).checks.size() ==
        2);
}

TEST_CASE("pruning and failover need no service", "[tools][services]") {
    CHECK_FALSE(client_options({"--service-prune=false"}).needs_api());
    CHECK(client_options({"--service-prune"}).needs_api());
    CHECK(client_options({}).failover == serf::ConsulFailover::verified);
    CHECK(client_options({"--consul-failover=any"}).failover == serf::ConsulFailover::any);
    CHECK(client_options({"--consul-failover=off"}).failover == serf::ConsulFailover::off);
}

TEST_CASE("a bad option of a service is refused by its name", "[tools][services]") {
    const std::string word =
        GENERATE(as<std::string>(), "--service-check=/bin/true", "--service-check=wbe:tcp",
                 "--service-check=http://", "--service-check=http://h:0", "--service-check=http://h/a b",
                 "--service-check=http://u:secret@h", "--service-check-interval=0s", "--service-weights=0",
                 "--service-weights=1,", "--service-weights=1,65536", "--service-address=h:80",
                 "--service-address=web:8080", "--service-check=http://10.0.0.256/", "--consul-failover=on");
    const test::Captured errors(STDERR_FILENO);
    const auto outcome = parse_client({"--service=web:80", "--service-check=tcp", word});
    finish_errors(patience);
    CHECK(std::holds_alternative<ExitCode>(outcome));
    CHECK_THAT(errors.text(), Catch::Contains(word.substr(0, word.find('='))) && !Catch::Contains("secret"));
}

TEST_CASE("a check writes only changes, and none during maintenance", "[tools][services][loopback]") {
    HealthPage page;
    ServingAgent agent(
        {"--service=web:80", "--service-check=" + page.url() + "?q", "--service-check-interval=1ms"});
    CHECK(agent.services.states().at(0).report().health == critical);
    // The second request shows that the first answer has been handled.
    const auto answer_twice = [&](const std::string& status) {
        page.answer(status);
        CHECK_THAT(page.answer(status), Catch::StartsWith("GET /health?q HTTP/1.1"));
    };
    for (const char* const status : {"200 OK", "200 OK", "503 No", "200 OK"}) answer_twice(status);
    CHECK(agent.catalog.writes() == Lines{"web in", "web out", "web in"});
    REQUIRE(agent.services.set_maintenance({}, "", patience));
    for (const char* const status : {"200 OK", "503 No"}) answer_twice(status);
    CHECK(agent.catalog.writes().size() == 4);
    REQUIRE(agent.services.set_maintenance({}, {}, patience));
    CHECK(agent.services.states().at(0).report() ==
          HealthReport{critical, "GET " + page.url() + ": status 503"});
}

TEST_CASE("a check asks for the page that a server redirects it to", "[tools][services][loopback]") {
    HealthPage page;
    const ServingAgent agent({"--service=web:80", "--service-check=" + page.url()});
    page.answer("302 Found\r\nLocation: /moved");
    CHECK_THAT(page.answer("200 OK"), Catch::StartsWith("GET /moved "));
}

TEST_CASE("the status of a check counts even if its body is broken", "[tools][services][loopback]") {
    HealthPage page;
    ServiceChecker checker("", 0, CheckUrl::parse(page.url()).value());
    auto report = std::async(std::launch::async, [&] { return checker.run({}, patience); });
    page.answer(std::string("200 OK\r\nContent-Length: ") + GENERATE("99", "99999999", "many"));
    CHECK(report.get().health == passing);
}

TEST_CASE("the first check runs at once, even while another hangs", "[tools][services][loopback]") {
    SilentListener hanging;
    const HealthPage open;
    ServingAgent agent({"--service=web:80",
                        "--service=db:" + std::to_string(bound_address(open.listener).port),
                        "--service-check=web:http://" + hanging.address(), "--service-check=db:tcp",
                        "--service-check-interval=1h"});
    hanging.wait_for_request();
    REQUIRE(eventually([&] { return !agent.catalog.writes().empty(); }));
    CHECK(agent.catalog.writes().front() == "db in");
}

TEST_CASE("a check that hangs ends with its timeout or with the agent", "[tools][services][loopback]") {
    SilentListener hanging;
    ServiceChecker checker("", 0, CheckUrl::parse("http://" + hanging.address()).value());
    std::stop_source stop;
    auto report = std::async(std::launch::async, [&] { return checker.run(stop.get_token(), patience); });
    hanging.wait_for_request();
    stop.request_stop();
    CHECK_THAT(report.get().note, Catch::EndsWith(Error(Errc::shutting_down).message()));
    const HealthReport late = checker.run({}, std::chrono::milliseconds(1));
    CHECK(late.health == critical);
    CHECK_THAT(late.note, Catch::Contains("timed out"));
}

TEST_CASE("maintenance is for one service or all, and leaves the others alone", "[tools][services]") {
    ServingAgent agent({"--service=web:80", "--service=db:81"});
    CHECK(agent.services.set_maintenance("web", "disk", patience));
    CHECK(agent.services.set_maintenance({}, {}, patience));
    CHECK(agent.services.set_maintenance({}, "", patience));
    CHECK(agent.services.set_maintenance("db:81", {}, patience));
    for (const char* const unknown : {"", "db:80"})
        CHECK(agent.services.set_maintenance(unknown, "", patience).error().code == Errc::invalid_argument);
    CHECK(agent.catalog.writes() == Lines{"web out", "web in", "web out", "db out", "db in"});
}

TEST_CASE("maintenance succeeds only once Consul has it, and delays no shutdown", "[tools][services]") {
    ServingAgent agent({"--service=web:80"});
    agent.catalog.is_down = true;
    CHECK_THAT(agent.services.set_maintenance({}, "", patience).error().message(),
               Catch::EndsWith("no leader"));
    agent.catalog.was_awaited = false;
    auto waiting = std::async(std::launch::async,
                              [&] { return agent.services.set_maintenance({}, "", Duration::max()); });
    CHECK(eventually([&] { return agent.catalog.was_awaited.load(); }));
    agent.services.stop();
    CHECK(waiting.get().error().code == Errc::shutting_down);
    CHECK(agent.services.set_maintenance({}, {}, patience).error().code == Errc::shutting_down);
}

TEST_CASE("a service in kept maintenance is never offered at a restart", "[tools][services]") {
    const StateFolder folder;
    const Lines words = folder.with_id_file({"--service=web:80", "--service=db:81"});
    REQUIRE(ServingAgent(words).services.set_maintenance("web", "disk", patience, kept));
    CHECK(client_options(words).services.at(0).health == critical);
    CHECK_FALSE(client_options(words).services.at(1).health.has_value());
    ServingAgent restarted(words);
    CHECK(restarted.services.states().at(0).report() == HealthReport{critical, "in maintenance: disk"});
    CHECK(restarted.catalog.writes() == Lines{"web out"});
    REQUIRE(restarted.services.set_maintenance({}, {}, patience));
    CHECK(restarted.catalog.writes() == Lines{"web out", "web in"});
    CHECK_FALSE(client_options(words).services.at(0).health.has_value());
}

TEST_CASE("kept maintenance lasts until it is disabled for that service", "[tools][services]") {
    struct Change {
        std::optional<std::string> service;
        std::optional<std::string> reason;  // absent for `maint disable`
        AgentServices::Lasts lasts = kept;
    };
    struct Row {
        const char* situation;
        std::vector<Change> changes;
        Lines right;
    };
    constexpr auto plain = AgentServices::Lasts::until_restart;
    const Lines words{"--service=web:80", "--service=web:81", "--service=db:82"};
    for (const Row& row : std::initializer_list<Row>{
             {"it is not kept", {{{}, "a", plain}}, {}},
             {"all are kept", {{{}, "a"}}, {"web:80 a", "web:81 a", "db:82 a"}},
             {"an id is kept", {{"web:81", "a"}}, {"web:81 a"}},
             {"a plain one follows", {{"db", "a"}, {{}, "b", plain}}, {"db:82 a"}},
             {"a narrower one follows", {{"web", "a"}, {"web:80", "b"}}, {"web:80 b", "web:81 a"}},
             {"a wider one follows", {{"web:80", "a"}, {"web", "b"}}, {"web:80 b", "web:81 b"}},
             {"all are disabled", {{"web:80", "a"}, {"db", "b"}, {{}, {}}}, {}},
             {"a name is disabled", {{{}, "a"}, {"web:80", "b"}, {"web", {}}}, {"db:82 a"}},
             {"an id is disabled", {{{}, "a"}, {"web", "b"}, {"web:80", {}}}, {"web:81 b", "db:82 a"}},
             {"an id within a name is disabled", {{"web", "a"}, {"web:80", {}}}, {"web:81 a"}},
             {"another is disabled", {{"db", "a"}, {"web", {}}}, {"db:82 a"}},
             {"the reason is odd", {{"db", "\"\r\n\x7f\xef\xbb\xbf"}}, {"db:82 \"\r\n\x7f\xef\xbb\xbf"}}}) {
        INFO(row.situation);
        const StateFolder folder;
        ServingAgent agent(folder.with_id_file(words));
        for (const Change& change : row.changes)
            REQUIRE(agent.services.set_maintenance(change.service, change.reason, patience, change.lasts));
        CHECK(folder.drained_at_start(words) == row.right);
        CHECK(agent.services.is_kept({}) == (row.right.size() == words.size()));
    }
}

TEST_CASE("kept maintenance follows services that change between two starts", "[tools][services]") {
    const StateFolder folder;
    ServingAgent first(folder.with_id_file({"--service=web:80", "--service=db:81"}));
    REQUIRE(first.services.set_maintenance({}, "a", patience, kept));
    CHECK(folder.drained_at_start({"--service=new:82"}) == Lines{"new:82 a"});
    REQUIRE(first.services.set_maintenance("db", {}, patience));
    CHECK(folder.drained_at_start({"--service=web:90", "--service=new:82"}) == Lines{"web:90 a"});

    ServingAgent without_web(folder.with_id_file({"--service=db:81"}));
    REQUIRE(without_web.services.set_maintenance("db", "b", patience, kept));
    CHECK(folder.drained_at_start({"--service=web:80"}) == Lines{"web:80 a"});
    CHECK_FALSE(without_web.services.set_maintenance("web", "b", patience, kept));
    for (const char* const unknown : {"", "*", "new"})
        CHECK_FALSE(without_web.services.set_maintenance(unknown, {}, patience));
    CHECK(without_web.services.set_maintenance("web", {}, patience));
    CHECK(folder.drained_at_start({"--service=web:80", "--service=db:81"}) == Lines{"db:81 b"});
}

TEST_CASE("maintenance is kept even if Consul has not confirmed it", "[tools][services]") {
    const StateFolder folder;
    ServingAgent agent(folder.with_id_file({"--service=web:80"}));
    agent.catalog.is_down = true;
    CHECK(agent.services.set_maintenance({}, "a", {}, kept).error().code == Errc::timed_out);
    CHECK(folder.drained_at_start({"--service=web:80"}) == Lines{"web:80 a"});
}

TEST_CASE("maintenance that cannot be kept changes nothing, and plain one needs no file",
          "[tools][services]") {
    const StateFolder folder;
    Lines words{"--service=web:80"};
    std::string reason;
    std::string cause = "needs an agent that runs with --node-id-file";
    SECTION("there is no file for the id") {}
    SECTION("the folder cannot be written") {
        words.push_back("--node-id-file=" + folder.path("absent/id"));
        cause = "cannot write " + folder.path("absent/id.maint");
    }
    SECTION("the file would be too large to read") {
        words = folder.with_id_file(words);
        reason.assign(std::size_t{1} << 20, 'a');
        cause = "too long";
    }
    ServingAgent agent(words);
    CHECK_THAT(agent.services.set_maintenance({}, reason, patience, kept).error().message(),
               Catch::Contains(cause));
    CHECK(agent.catalog.writes().empty());
    CHECK(agent.services.set_maintenance({}, "", patience));
    CHECK_FALSE(agent.services.is_kept({}));
    CHECK(agent.services.set_maintenance({}, {}, patience));
    CHECK(folder.entries() == 0);
}

TEST_CASE("keeping maintenance again restores a file that was deleted", "[tools][services]") {
    const StateFolder folder;
    ServingAgent agent(folder.with_id_file({"--service=web:80"}));
    REQUIRE(agent.services.set_maintenance({}, "a", patience, kept));
    std::filesystem::remove(folder.path("id.maint"));
    REQUIRE(agent.services.set_maintenance({}, "a", patience, kept));
    CHECK(folder.drained_at_start({"--service=web:80"}) == Lines{"web:80 a"});
}

TEST_CASE("kept maintenance does not end while its file cannot be written", "[tools][services]") {
    const StateFolder folder;
    ServingAgent agent(folder.with_id_file({"--service=web:80"}));
    REQUIRE(agent.services.set_maintenance({}, "", patience, kept));
    std::filesystem::remove(folder.path("id.maint"));
    std::filesystem::create_directory(folder.path("id.maint"));
    CHECK_FALSE(agent.services.set_maintenance({}, {}, patience));
    CHECK(agent.catalog.writes() == Lines{"web out"});
    CHECK(agent.services.is_kept({}));
}

TEST_CASE("a damaged file of kept maintenance stops an agent with services", "[tools][services]") {
    const StateFolder folder;
    const std::string file = folder.write(
        GENERATE(as<std::string>(), "", R"({"services": {"web": ")", "null", "[]", "{}",
                 R"({"services": ["web"]})", R"({"services": {"web": true}})", std::string(8, '\0')),
        "id.maint");
    const test::Captured errors(STDERR_FILENO);
    const auto outcome = parse_client(folder.with_id_file({"--service=web:80"}));
    finish_errors(patience);
    CHECK(std::holds_alternative<ExitCode>(outcome));
    CHECK_THAT(errors.text(), Catch::Contains(file) && Catch::Contains("delete it"));
    CHECK(std::holds_alternative<Options>(parse_client(folder.with_id_file({}))));
}

}  // namespace memberlist::agent::services_test
