#include "agent/http/http_server.hpp"

#include <atomic>
#include <future>
#include <memory>
#include <vector>

#include "http_clients.hpp"
#include "serf/testing.hpp"

namespace memberlist::agent {

namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Catch::StartsWith;
using test::SlowReader;

const HttpOptions guarded{.address = "127.0.0.1:0", .token = "0123456789abcdef"};
const std::string bearer = "Authorization: Bearer 0123456789abcdef\r\n";

struct HttpAgent : test::AgentNode {
    explicit HttpAgent(HttpOptions options = {}, HttpTimeouts timeouts = test::patient) {
        options.address = "127.0.0.1:0";
        server = HttpServer::open(options, node, timeouts).value();
    }
    int connect() const { return test::connect_to(server->address()); }
    std::string answer_to(const std::string& request) const {
        const int client = connect();
        test::send_text(client, request);
        return test::read_answer(client);
    }
    std::string get(const std::string& path, const std::string& fields = "") const {
        return answer_to("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n" + fields + "\r\n");
    }
    std::string post(const std::string& path, const std::string& body, const std::string& fields = "") const {
        return answer_to("POST " + path + " HTTP/1.1\r\nHost: localhost\r\n" + fields +
                         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
    }

    std::unique_ptr<HttpServer> server;
};

// Answers as an agent with --serf does.
struct SerfHttpAgent : HttpAgent {
    SerfHttpAgent() {
        serf::Config config = serf::Config::lan();
        config.node.name = "serf";
        config.node.log = nullptr;
        node.serf = serf::create_in(network, std::move(config)).value();
        server = HttpServer::open({.address = "127.0.0.1:0", .clients_max = 16}, node, test::patient).value();
    }
};

// Its filters are within the limits, but RE2 takes long to parse their Unicode classes.
std::string costly_request() {
    std::string expression = "(?i)[";
    for (int i = 0; i < 150; ++i) expression += "%5CpL%5CPL";
    expression += "]";
    return "GET /v1/members?tag=a%3D" + expression + "&tag=b%3D" + expression +
           " HTTP/1.1\r\nHost: localhost\r\n\r\n";
}

const std::string broadcast = R"({"topic":"news","text":"hello"})";

}  // namespace

TEST_CASE("the members, the metrics and the state of an agent can be read on TCP", "[tools][loopback]") {
    HttpAgent agent;
    agent.metrics.counter("memberlist.udp.sent", 7, {});
    CHECK_THAT(agent.get("/v1/members"), StartsWith("HTTP/1.1 200") && Contains(R"("name":"a")"));
    CHECK_THAT(agent.get("/v1/members/a"), StartsWith("HTTP/1.1 200") && Contains(R"("name":"a")"));
    CHECK_THAT(agent.get("/v1/members/b"), StartsWith("HTTP/1.1 404") && Contains("no member is called 'b'"));
    CHECK_THAT(agent.get("/metrics"), Contains("memberlist_node_instances{node_state=\"alive\"} 1") &&
                                          Contains("memberlist_udp_sent 7"));
    CHECK_THAT(agent.get("/healthz"), StartsWith("HTTP/1.1 200"));
    CHECK_THAT(agent.get("/nothing"), StartsWith("HTTP/1.1 404"));
}

TEST_CASE("an agent is ready until it says why it is not", "[tools][loopback]") {
    test::AgentNode node;
    std::string obstacle;
    node.node.why_not_ready = [&] { return obstacle; };
    const auto server = HttpServer::open({.address = "127.0.0.1:0"}, node.node, test::patient).value();
    const auto ask = [&] {
        const int client = test::connect_to(server->address());
        test::send_text(client, "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n");
        return test::read_answer(client);
    };
    CHECK_THAT(ask(), StartsWith("HTTP/1.1 200"));
    obstacle = "the agent is leaving the cluster";
    CHECK_THAT(ask(), StartsWith("HTTP/1.1 503") && Contains(obstacle));
}

TEST_CASE("clients that wait for lists of members cannot take all threads", "[tools][loopback]") {
    const SerfHttpAgent agent;
    const std::string request = costly_request();
    std::string answers;
    // If this thread is starved, the agent may answer each client before the next one asks.
    CHECK(test::eventually([&] {
        std::vector<int> clients(24);
        for (int& client : clients) {
            client = agent.connect();
            test::send_text(client, request);
        }
        CHECK_THAT(agent.get("/healthz"), StartsWith("HTTP/1.1 200"));
        answers.clear();
        for (const int client : clients) answers += test::read_answer(client);
        return answers.find("HTTP/1.1 503") != std::string::npos;
    }));
    CHECK_THAT(answers, Contains("HTTP/1.1 200") && Contains("too many clients"));
    CHECK_THAT(agent.get("/v1/members"), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("commands that block delay neither monitoring nor other commands, and are answered at the end",
          "[tools][loopback]") {
    HttpAgent agent;
    std::atomic<std::size_t> blocked = 0;
    std::promise<void> release;
    agent.node.why_no_topics = [&blocked, released = release.get_future().share()] {
        ++blocked;
        released.wait();
        return std::string("released");  // a refusal, because the node is not thread-safe
    };
    agent.server = HttpServer::open(guarded, agent.node, test::patient).value();
    const int follower = agent.connect();
    test::send_text(follower, "GET /v1/events HTTP/1.1\r\nHost: localhost\r\n" + bearer + "\r\n");
    REQUIRE(test::is_answered(follower));
    std::vector<int> clients(40);
    for (int& client : clients) {
        client = agent.connect();
        test::send_text(
            client, "POST /v1/broadcast HTTP/1.0\r\n" + bearer + "Content-Length: 31\r\n\r\n" + broadcast);
    }
    CHECK(test::eventually([&] { return blocked == clients.size(); }));
    for (const char* const path : {"/healthz", "/readyz", "/metrics", "/v1/stats"})
        CHECK_THAT(agent.get(path), StartsWith("HTTP/1.1 200"));

    const std::jthread stopping([&] { agent.server.reset(); });
    CHECK_THAT(test::read_answer(follower), Catch::EndsWith("\r\n0\r\n\r\n"));
    release.set_value();
    for (const int client : clients) CHECK_THAT(test::read_answer(client), Contains("released"));
}

TEST_CASE("commands need the token before their body is read", "[tools][loopback]") {
    const HttpAgent agent(guarded);
    CHECK_THAT(agent.post("/v1/broadcast", broadcast), StartsWith("HTTP/1.1 401") &&
                                                           Contains("WWW-Authenticate: Bearer") &&
                                                           Contains("WWW-Authenticate: Basic realm="));
    CHECK_THAT(agent.post("/v1/broadcast", broadcast, bearer),
               StartsWith("HTTP/1.1 200") && Contains(R"("queued":true)"));
    const std::string half = "POST /v1/broadcast HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99\r\n\r\n{";
    CHECK_THAT(agent.answer_to(half), StartsWith("HTTP/1.1 401"));
    CHECK_THAT(agent.get("/v1/stats"), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("listing the keys needs the token, too, because it may ask all members", "[tools][loopback]") {
    const HttpAgent agent(guarded);
    CHECK_THAT(agent.get("/v1/keys"), StartsWith("HTTP/1.1 401"));
    CHECK_THAT(agent.get("/v1/%6beys"), StartsWith("HTTP/1.1 401"));
    CHECK_THAT(agent.get("/v1/keys", bearer), StartsWith("HTTP/1.1 200"));
    CHECK_THAT(HttpAgent().get("/v1/keys"), StartsWith("HTTP/1.1 403"));
}

TEST_CASE("requests for unknown hosts are refused, and so are those of other sites' pages",
          "[tools][loopback]") {
    const HttpAgent agent;
    CHECK_THAT(agent.answer_to("GET /v1/stats HTTP/1.1\r\nHost: evil.example\r\n\r\n"),
               StartsWith("HTTP/1.1 403") && Contains("--http-host"));
    CHECK_THAT(agent.answer_to("GET /v1/stats HTTP/1.1\r\nHost: localhost\r\nHost: evil.example\r\n\r\n"),
               StartsWith("HTTP/1.1 403"));
    CHECK_THAT(agent.post("/v1/broadcast", broadcast, "Origin: http://evil.example\r\n"),
               StartsWith("HTTP/1.1 403"));
    CHECK_THAT(agent.get("/v1/events", "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: image\r\n"),
               StartsWith("HTTP/1.1 403"));
    const std::string link = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Dest: document\r\n";
    CHECK_THAT(agent.get("/", link), StartsWith("HTTP/1.1 200"));
    CHECK_THAT(agent.get("/v1/members", link), StartsWith("HTTP/1.1 403"));
}

TEST_CASE("a command may have a body in chunks, or none", "[tools][loopback]") {
    const HttpAgent agent(guarded);
    const std::string head = "POST /v1/broadcast HTTP/1.1\r\nHost: localhost\r\n" + bearer;
    CHECK_THAT(
        agent.answer_to(head + "Transfer-Encoding: chunked\r\n\r\n1f\r\n" + broadcast + "\r\n0\r\n\r\n"),
        StartsWith("HTTP/1.1 200"));
    CHECK_THAT(agent.answer_to(head + "\r\n"), Contains("argument 'topic' is missing"));
}

TEST_CASE("a body that is too large is refused, and its sender told why", "[tools][loopback]") {
    const HttpAgent agent(guarded);
    CHECK_THAT(agent.post("/v1/broadcast", std::string(2'000'000, ' '), bearer),
               StartsWith("HTTP/1.1 413") && Contains("the request is too large"));
}

TEST_CASE("a malformed request is refused, and its sender told so", "[tools][loopback]") {
    const HttpAgent agent;
    CHECK_THAT(agent.answer_to("GET /v1/stats\r\n\r\n"),
               StartsWith("HTTP/1.1 400") && Contains("the request cannot be handled"));
    CHECK_THAT(agent.get("/v1/stats", "no field\r\n"), StartsWith("HTTP/1.1 400"));
    CHECK_THAT(agent.post("/v1/broadcast", broadcast, "Content-Length: 1\r\n"), StartsWith("HTTP/1.1 400"));
}

TEST_CASE("arguments that are nested deeply are refused and do not exhaust the stack", "[tools][loopback]") {
    const HttpAgent agent(guarded);
    const std::string deep = std::string(400'000, '[') + std::string(400'000, ']');
    CHECK_THAT(agent.post("/v1/broadcast", R"({"topic":)" + deep + R"(,"text":"hello"})", bearer),
               StartsWith("HTTP/1.1 400") && Contains("must be a JSON object"));
    CHECK_THAT(agent.get("/v1/stats"), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("a request whose head does not end is cut off", "[tools][loopback]") {
    const HttpAgent agent;
    const int talker = agent.connect();
    const std::string field = "X: " + std::string(1'000, 'x') + "\r\n";
    test::send_text(talker, "GET /v1/stats HTTP/1.1\r\n");
    for (int i = 0; i < 40 && ::send(talker, field.data(), field.size(), MSG_NOSIGNAL) > 0; ++i) {
    }
    CHECK_THAT(test::read_answer(talker), StartsWith("HTTP/1.1 431"));
}

TEST_CASE("a request may arrive one byte at a time", "[tools][loopback]") {
    const HttpAgent agent(guarded);
    const int client = agent.connect();
    const std::string head = "POST /v1/broadcast HTTP/1.1\r\nHost: localhost\r\n" + bearer;
    const std::string length = "Content-Length: " + std::to_string(broadcast.size()) + "\r\n\r\n";
    for (const char byte : head + length + broadcast) test::send_text(client, {byte});
    CHECK_THAT(test::read_answer(client), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("a body that never ends is refused, and its sender told why", "[tools][loopback]") {
    const HttpAgent agent(guarded);
    std::string chunks;
    while (chunks.size() < 1'200'000) chunks += "1\r\nx\r\n";  // which hold 200,000 bytes
    CHECK_THAT(agent.answer_to("POST /v1/broadcast HTTP/1.1\r\nHost: localhost\r\n" + bearer +
                               "Transfer-Encoding: chunked\r\n\r\n" + chunks),
               StartsWith("HTTP/1.1 413") && Contains("the request is too large"));
}

TEST_CASE("a client that never stops sending is cut off after its answer", "[tools][loopback]") {
    const HttpAgent agent({}, {.head = 1h, .request = 1h, .linger = 50ms});
    const int talker = agent.connect();
    test::send_text(talker, "POST /nothing HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n");
    const std::string more(1'000'000, 'x');
    CHECK(test::eventually([&] { return ::send(talker, more.data(), more.size(), MSG_NOSIGNAL) < 0; }));
    ::close(talker);
    CHECK_THAT(agent.get("/v1/stats"), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("a client that never stops sending is cut off within eight seconds", "[tools][slow]") {
    const HttpAgent agent({}, HttpTimeouts{});
    const int talker = agent.connect();
    test::send_text(talker, "POST /nothing HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n");
    const std::string more(1'000'000, 'x');
    const auto limit = std::chrono::steady_clock::now() + 8s;
    while (std::chrono::steady_clock::now() < limit &&
           ::send(talker, more.data(), more.size(), MSG_NOSIGNAL) > 0) {
    }
    CHECK(std::chrono::steady_clock::now() < limit);
    ::close(talker);
}

TEST_CASE("a slow client keeps its connection while there is room for others", "[tools][slow]") {
    const HttpAgent agent;
    const int client = agent.connect();
    test::send_text(client, "GET /v1/stats HTTP/1.1\r\n");
    // Longer than a client may be slow if others wait. A busy machine only makes it longer still.
    const auto end = std::chrono::steady_clock::now() + 400ms;
    while (std::chrono::steady_clock::now() < end)
        REQUIRE_THAT(agent.get("/healthz"), StartsWith("HTTP/1.1 200"));
    test::send_text(client, "Host: localhost\r\n\r\n");
    CHECK_THAT(test::read_answer(client), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("HEAD has the status of GET, also for one member", "[tools][loopback]") {
    const HttpAgent agent;
    const auto head = [&](const std::string& path) {
        return agent.answer_to("HEAD " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n");
    };
    CHECK_THAT(head("/v1/members/a"), StartsWith("HTTP/1.1 200") && !Contains("\"name\""));
    CHECK_THAT(head("/v1/members/b"), StartsWith("HTTP/1.1 404"));
}

TEST_CASE("the status page may use only its own files, and no other page may frame it", "[tools][loopback]") {
    const HttpAgent agent;
    CHECK_THAT(agent.get("/"), StartsWith("HTTP/1.1 200") && Contains("Content-Type: text/html") &&
                                   Contains("Content-Security-Policy: default-src 'self';") &&
                                   Contains("frame-ancestors 'none'") &&
                                   Contains("Cross-Origin-Resource-Policy: same-origin") &&
                                   Contains("X-Content-Type-Options: nosniff"));
}

TEST_CASE("ranges are ignored, and the whole answer is sent", "[tools][loopback]") {
    const HttpAgent agent;
    CHECK_THAT(agent.get("/v1/members", "Range: bytes=0-1\r\n"),
               StartsWith("HTTP/1.1 200") && Contains(R"("name":"a")"));
}

TEST_CASE("a client on TCP that reads late is told how many events it has missed", "[tools][loopback]") {
    HttpAgent agent;
    SlowReader client(agent.connect());
    constexpr std::size_t times = 40;  // more than the system's buffers hold
    for (std::size_t i = 0; i < times; ++i) agent.report_many();
    CHECK(client.count_events(times * HttpAgent::many) == times * HttpAgent::many);
    CHECK(client.has_missed_events());
}

TEST_CASE("however many clients follow events, others are answered", "[tools][loopback]") {
    const HttpAgent agent;
    std::vector<std::unique_ptr<SlowReader>> followers;
    do {
        followers.push_back(std::make_unique<SlowReader>(agent.connect()));
    } while (followers.back()->is_accepted());
    CHECK(followers.size() > 10);
    CHECK_THAT(agent.get("/v1/stats"), StartsWith("HTTP/1.1 200"));
}

TEST_CASE("only an agent with a token shows payloads on TCP", "[tools][loopback]") {
    const bool has_token = GENERATE(false, true);
    HttpAgent agent(has_token ? guarded : HttpOptions());
    SlowReader client(agent.connect(), bearer);
    agent.feed.on_message(agent.message);
    CHECK(client.next_event().contains("payload") == has_token);
}

TEST_CASE("a client that comes back receives the events that it has missed", "[tools][loopback]") {
    HttpAgent agent(guarded);
    agent.feed.keep_history();
    agent.message.topic = "first";
    agent.feed.on_message(agent.message);
    SlowReader client(agent.connect(), bearer + "Last-Event-ID: 0\r\n");
    CHECK(client.next_event().at("topic") == "first");
    CHECK_THAT(agent.get("/v1/events?after=yesterday", bearer),
               StartsWith("HTTP/1.1 400") && Contains("'yesterday' is not the id of an event"));
}

}  // namespace memberlist::agent
