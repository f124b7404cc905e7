// What load balancers, proxies and scripts send to the agent's HTTP interface.
#include <list>

#include "agent/http/http_server.hpp"
#include "agent/http/routes.hpp"
#include "agent/options/metrics_prefix.hpp"
#include "http_clients.hpp"
#include "serf/testing.hpp"
#include "virtual_client.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Catch::StartsWith;

struct CheckedAgent : test::AgentNode {
    // Asks on TCP, where the guard applies.
    std::string ask(const std::string& request, HttpOptions options = {}) const {
        options.address = "127.0.0.1:0";
        const auto server = HttpServer::open(options, node, test::patient).value();
        const int client = test::connect_to(server->address());
        test::send_text(client, request);
        return test::read_answer(client);
    }
    std::string status_for(const std::string& head) const { return ask(head + "\r\n\r\n").substr(9, 3); }
    // Asks in virtual time.
    std::string serve(const std::string& request) const {
        Routes routes(node, {});
        test::VirtualServer server([&](const HttpRequest& asked) { return routes.answer(asked); });
        return test::VirtualClient(server, request).read_all();
    }
};

std::string post_request(const std::string& path, const std::string& body) {
    return "POST " + path + " HTTP/1.0\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

}  // namespace

TEST_CASE("only HTTP/1.0 may leave out Host, and the other rules still apply", "[tools][loopback]") {
    const CheckedAgent agent;
    CHECK(agent.status_for("GET /readyz HTTP/1.0") == "200");
    CHECK(agent.status_for("GET /readyz HTTP/1.1") == "400");
    CHECK(agent.status_for("GET /readyz HTTP/1.0\r\nHost:") == "200");
    CHECK(agent.status_for("GET /readyz HTTP/1.1\r\nHost:") == "200");
    for (const std::string fields : {"Host: evil.example", "Host: localhost\r\nHost: localhost",
                                     "Host:\r\nHost:", "Origin: http://evil.example", "Origin: http://",
                                     "Host:\r\nOrigin: http://", "Sec-Fetch-Site: cross-site"}) {
        INFO(fields);
        CHECK(agent.status_for("GET /readyz HTTP/1.0\r\n" + fields) == "403");
    }
    CHECK_THAT(agent.ask(post_request("/v1/leave", "{}"), {.token = "0123456789abcdef"}),
               StartsWith("HTTP/1.1 401"));
}

TEST_CASE("a whole URL as the target names the host, instead of Host", "[tools][loopback]") {
    const CheckedAgent agent;
    CHECK_THAT(agent.ask("GET http://localhost:80/v1/members?name=a HTTP/1.1\r\nHost: proxy.example\r\n\r\n"),
               StartsWith("HTTP/1.1 200") && Contains(R"("name":"a")"));
    CHECK_THAT(agent.ask("GET HTTPS://[::1]?x HTTP/1.0\r\n\r\n"), Contains("text/html"));
    for (const std::string host : {"evil.example", "localhost@evil.example", "evil.example@localhost", ""}) {
        INFO(host);
        CHECK(agent.status_for("GET http://" + host + "/readyz HTTP/1.1\r\nHost: localhost") == "403");
        CHECK(agent.status_for("GET http://" + host + "/readyz HTTP/1.0") == "403");
    }
    CHECK(agent.status_for("GET /readyz?from=http://evil.example/ HTTP/1.0") == "200");
    CHECK_THAT(agent.ask("GET http://localhost/v1/keys HTTP/1.0\r\n\r\n", {.token = "0123456789abcdef"}),
               StartsWith("HTTP/1.1 401"));
}

TEST_CASE("OPTIONS lists the methods, runs nothing, and tells whether the agent is ready",
          "[tools][loopback]") {
    CheckedAgent agent;
    for (const std::string path : {"/", "*", "/healthz", "/readyz", "/v1/members/a"})
        CHECK(agent.status_for("OPTIONS " + path + " HTTP/1.0") == "200");
    CHECK_THAT(agent.ask("OPTIONS /v1/leave HTTP/1.0\r\n\r\n"),
               Contains("Allow: POST, OPTIONS\r\n") && Catch::EndsWith("\r\n{}\n"));
    CHECK(agent.status_for("OPTIONS /nothing HTTP/1.0") == "404");
    CHECK(agent.status_for("OPTIONS /v1/leave HTTP/1.1\r\nHost: localhost\r\nOrigin: http://evil.example") ==
          "403");
    agent.node.why_not_ready = [] { return "it has not joined"; };
    CHECK(agent.status_for("OPTIONS /readyz HTTP/1.0") == "503");
}

TEST_CASE("the client's own mistakes get a status of 4xx that says what is allowed", "[tools][loopback]") {
    CheckedAgent agent;
    serf::Config config = serf::Config::lan();
    config.node.name = "serf";
    config.node.log = nullptr;
    agent.node.serf = serf::create_in(agent.network, std::move(config)).value();
    const auto answer_to = [&](const std::string& request) { return agent.serve(request); };
    CHECK_THAT(answer_to(post_request("/v1/respond", R"({"id":"7-1","answer":"x"})")),
               StartsWith("HTTP/1.1 404"));
    CHECK_THAT(answer_to(post_request("/v1/event", R"({"name":")" + std::string(600, 'x') + R"("})")),
               StartsWith("HTTP/1.1 413"));
    CHECK_THAT(answer_to("GET /v1/leave HTTP/1.0\r\n\r\n"),
               StartsWith("HTTP/1.1 405") && Contains("Allow: POST"));
    CHECK_THAT(answer_to("DELETE /v1/events HTTP/1.0\r\n\r\n"), Contains("Allow: GET, HEAD, POST, OPTIONS"));
    CHECK_THAT(answer_to("GET /" + std::string(9'000, 'x') + " HTTP/1.0\r\n\r\n"),
               StartsWith("HTTP/1.1 414") && Contains("at most 8192 bytes"));
    CHECK_THAT(answer_to("GET / HTTP/1.0\r\nCookie: " + std::string(40'000, 'x') + "\r\n\r\n"),
               StartsWith("HTTP/1.1 431") && Contains("at most 32768 bytes"));
}

TEST_CASE("a stream has no chunks for a client of HTTP/1.0", "[tools][loopback]") {
    CheckedAgent agent;
    agent.feed.keep_history();
    for (int i = 0; i < 1'000; ++i) agent.feed.on_message(agent.message);
    const std::string answer = agent.serve("GET /v1/events?after=0 HTTP/1.0\r\n\r\n");
    const std::size_t body = answer.find("\r\n\r\n") + 4;
    CHECK_THAT(answer.substr(0, body), !Contains("Transfer-Encoding") && !Contains("Content-Length"));
    CHECK(answer.substr(body, 4) == "id: ");
    CHECK(answer.find('\r', body) == std::string::npos);
}

TEST_CASE("a client that expects 100-continue is invited only if its body will be read",
          "[tools][loopback]") {
    const CheckedAgent agent;
    const std::string body = R"({"topic":"news","text":"hello"})";
    const auto head = [](const std::string& version, const std::string& expected, std::size_t bytes) {
        return "POST /v1/broadcast HTTP/" + version +
               "\r\nHost: localhost\r\nAuthorization: Bearer right\r\nExpect: " + expected +
               "\r\nContent-Length: " + std::to_string(bytes) + "\r\n\r\n";
    };
    Routes routes(agent.node, {});
    test::VirtualServer server([&](const HttpRequest& request) { return routes.answer(request); });
    test::VirtualClient client(server, head("1.1", "100-Continue", body.size()));
    CHECK(client.read_all() == "HTTP/1.1 100 Continue\r\n\r\n");
    client.say(body);
    CHECK_THAT(client.read_all(), StartsWith("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200"));
    const HttpOptions guarded{.token = "right"};
    CHECK_THAT(agent.ask(head("1.1", "100-continue", 2'000'000), guarded), StartsWith("HTTP/1.1 413"));
    CHECK_THAT(agent.ask(head("1.1", "100-continue", 5), {.token = "0123456789abcdef"}),
               StartsWith("HTTP/1.1 401"));
    CHECK_THAT(agent.ask(head("1.1", "a-miracle", 5), guarded), StartsWith("HTTP/1.1 417"));
    CHECK_THAT(agent.ask(head("1.0", "100-continue", body.size()) + body, guarded),
               StartsWith("HTTP/1.1 200"));
}

TEST_CASE("64 clients may follow events, and the next is told which option allows more",
          "[tools][loopback]") {
    const test::AgentNode agent;
    const auto server = HttpServer::open({.address = "127.0.0.1:0"}, agent.node, test::patient).value();
    std::list<test::SlowReader> followers;
    while (followers.size() < 64)
        REQUIRE(followers.emplace_back(test::connect_to(server->address())).is_accepted());
    const int client = test::connect_to(server->address());
    test::send_text(client, "GET /v1/events HTTP/1.0\r\n\r\n");
    CHECK_THAT(test::read_answer(client),
               StartsWith("HTTP/1.1 503") && Contains("the limit is 64") && Contains("--http-clients"));
}

TEST_CASE("a metric with colons has Go's name, and one with underscores", "[tools]") {
    test::AgentNode agent;
    agent.metrics.counter("serf.events.consul:new-leader", 2, {});
    agent.metrics.counter("serf.events.consul:new-leader", 1, {});
    CHECK_THAT(
        prometheus_text(agent.node.list, &agent.metrics),
        Contains("\nserf_events_consul:new_leader 3\n") && Contains("\nserf_events_consul_new_leader 3\n"));
    CHECK(agent.metrics.total("serf.events.consul:new-leader") == 3);
}

TEST_CASE("the prefix stands before the name of every metric", "[tools][loopback]") {
    CHECK(parse_metrics_prefix("").value().empty());
    CHECK(parse_metrics_prefix("consul_").value() == "consul_");
    CHECK(parse_metrics_prefix("serf-agent").value() == "serf_agent_");
    for (const char* const text : {"1st", "a b", "a\n", "a{"}) CHECK_FALSE(parse_metrics_prefix(text));
    CHECK(with_metrics_prefix("# HELP a b\n# TYPE a summary\na{quantile=\"0.5\"} 1\na_sum 2\n", "c_") ==
          "# HELP c_a b\n# TYPE c_a summary\nc_a{quantile=\"0.5\"} 1\nc_a_sum 2\n");
    CheckedAgent agent;
    agent.node.metrics_prefix = parse_metrics_prefix("consul").value();
    CHECK_THAT(agent.serve("GET /metrics HTTP/1.0\r\n\r\n"),
               Contains("\nconsul_memberlist_health_score 0\n") && !Contains("\nmemberlist_"));
}

}  // namespace memberlist::agent
