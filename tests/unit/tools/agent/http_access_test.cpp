// Which client may use which path of --http.
#include <set>

#include "agent/http/routes.hpp"
#include "agent/page/page_files.hpp"
#include "http_clients.hpp"
#include "memberlist/encoding.hpp"
#include "serf/consul.hpp"

namespace memberlist::agent::http_access_test {

namespace {

using Paths = std::set<std::string>;

// A path that is in neither list must be closed, so a new one has to be named here to be open.
const Paths for_everybody{"/healthz", "/readyz", "/metrics", "/v1/stats"};
const Paths behind_page{"/v1/members", "/v1/members/a",  "/v1/details",      "/v1/events",
                        "/v1/compare", "/v1/table",      "/v1/table/search", "/v1/tags",
                        "/v1/rtt",     "/v1/coordinate", "/v1/coordinates"};

Paths with_page_files(Paths paths) {
    for (const PageFile& file : page_files()) paths.emplace(file.path);
    return paths;
}

Paths joined(Paths paths, const Paths& more) {
    paths.insert(more.begin(), more.end());
    return paths;
}

Paths paths_of_commands(bool changes) {
    Paths paths;
    for (const Command& command : commands()) {
        for (const std::string& path :
             command.changes == changes ? command.paths() : std::vector<std::string>())
            paths.insert(path.ends_with("{name}") ? path.substr(0, path.find('{')) + 'a' : path);
    }
    return paths;
}

Paths all_readable() { return with_page_files(joined(for_everybody, paths_of_commands(false))); }

struct Client {
    std::optional<IpAddress> address;
    std::string authorization = {};
};

Client client_at(const char* ip, std::string authorization = {}) {
    return {IpAddress::parse(ip).value(), std::move(authorization)};
}

// Expects that the client may read exactly `readable`, and may post everywhere or nowhere.
void check_access(const std::string& token, const Client& client, const Paths& readable, bool may_post) {
    const test::AgentNode agent;
    const Routes routes(agent.node, {.access = AccessRules{.token = token}});
    const auto allowed = [&](const char* method, const Paths& paths) {
        Paths passed;
        for (const std::string& path : paths) {
            const auto refusal = routes.check({.client = client.address,
                                               .method = method,
                                               .authority = "localhost",
                                               .path = path,
                                               .fields = {{"Authorization", client.authorization}}});
            if (!refusal) passed.insert(path);
            if (refusal) CHECK(refusal->status == (token.empty() ? 403 : 401));
        }
        return passed;
    };
    for (const char* const method : {"GET", "HEAD", "OPTIONS"})
        CHECK(allowed(method, all_readable()) == readable);
    const Paths all = joined(all_readable(), paths_of_commands(true));
    for (const char* const method : {"POST", "PUT", "DELETE"})
        CHECK(allowed(method, all) == (may_post ? all : Paths()));
}

std::string password(const std::string& text) { return "Basic " + to_base64(as_bytes("user:" + text)); }

}  // namespace

TEST_CASE("without a token, this host reads what the page shows, and others only probes", "[tools]") {
    const Paths local = with_page_files(joined(for_everybody, behind_page));
    for (const char* const ip : {"127.0.0.1", "::1", "::ffff:127.0.0.1"}) {
        INFO(ip);
        check_access("", client_at(ip), local, false);
        check_access("", client_at(ip, "Bearer "), local, false);
        check_access("", client_at(ip, password("")), local, false);
    }
    for (const char* const ip : {"127.0.0.6", "10.0.0.2", "fd00::1"}) {
        INFO(ip);
        check_access("", client_at(ip), for_everybody, false);
        check_access("", client_at(ip, "Bearer "), for_everybody, false);
    }
    check_access("", Client{.address = std::nullopt}, for_everybody, false);
}

TEST_CASE("with a token, all but the probes need it, and as a password it only reads", "[tools]") {
    for (const char* const ip : {"127.0.0.1", "::1", "127.0.0.6", "10.0.0.2"}) {
        INFO(ip);
        check_access("secret", client_at(ip), for_everybody, false);
        check_access("secret", client_at(ip, "Bearer guess"), for_everybody, false);
        check_access("secret", client_at(ip, password("guess")), for_everybody, false);
        check_access("secret", client_at(ip, password("secret")), all_readable(), false);
        check_access("secret", client_at(ip, "Bearer secret"), all_readable(), true);
    }
}

TEST_CASE("the page's events keep their names, but no trace of their payloads", "[tools]") {
    test::AgentNode agent;
    agent.feed.keep_history();
    agent.node.shows_payloads = false;
    agent.message.payload = to_bytes("private" + std::string(1'000, '!'));
    const serf::UserEvent deploy{.name = "deploy", .payload = to_bytes("private\xff")};
    agent.feed.on_message(agent.message);
    const Command& events = *find_command("events");
    const NextMessages next = events.follow(agent.node, {{"after", "0"}}).value();
    agent.feed.on_event(serf::Event(deploy), 1);

    // Consul's envelope, with the fields ID and p.
    const serf::UserEvent of_consul{.name = "consul:event:deploy",
                                    .payload = to_bytes("\x82\xa2ID\xa1i\xa1p\xa7private")};
    REQUIRE(serf::decode_consul_event(of_consul));
    agent.feed.on_event(serf::Event(of_consul), 1);

    std::string text = next();
    text += next();
    CHECK_THAT(text, Catch::Contains(R"("event":"topic","node":"a","withheld")") &&
                         Catch::Contains(R"("event":"user","name":"deploy","withheld")"));
    CHECK_THAT(text, Catch::StartsWith("id: ") && Catch::EndsWith("}\n\n"));
    for (const char* const trace : {"private", "crc32", "_hex", "news"})
        CHECK_THAT(text, !Catch::Contains(trace));
    CHECK_FALSE(events.follow(agent.node, {{"payloads", "whole"}}));
}

}  // namespace memberlist::agent::http_access_test
