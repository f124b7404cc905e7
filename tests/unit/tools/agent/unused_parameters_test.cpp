// Parameters of a query string that a command does not read.
#include "agent/http/unused_parameters.hpp"

#include "agent/http/routes.hpp"
#include "agent/node/agent_tables.hpp"
#include "http_clients.hpp"

namespace memberlist::agent {

namespace {

HttpRequest post_to(const std::string& target, const std::string& body = "") {
    HttpRequest request{.method = "POST", .body = body};
    request.decode_target(target);
    return request;
}

struct ParameterLog {
    void note(const std::string& target) {
        unused.note(post_to(target), find_command("table set")->arguments);
    }

    std::vector<std::string> warnings;
    UnusedParameters unused{[this](const std::string& warning) { warnings.push_back(warning); }};
};

}  // namespace

TEST_CASE("every POST refuses each of its arguments in the query", "[tools]") {
    test::AgentNode agent;
    Routes routes(agent.node, {});
    for (const Command& command : commands()) {
        if (!command.changes) continue;
        for (const std::string& path : command.paths()) {
            for (const Argument& argument : command.arguments) {
                const std::string name(argument.name);
                const HttpResponse response = routes.answer(post_to(path + "?" + name + "=1"));
                CHECK(response.status == 400);
                CHECK_THAT(response.body, Catch::Contains("'" + name + "' belongs in the JSON body"));
            }
        }
    }
}

TEST_CASE("a POST has an effect only if its query asks for nothing else than its body", "[tools]") {
    test::AgentNode agent;
    AgentTables open_tables({});
    agent.node.tables = &open_tables;
    Routes routes(agent.node, {});
    const auto status_of_set = [&](const std::string& query) {
        return routes.answer(post_to("/v1/table/set?" + query, R"({"table":"t","key":"k","value":"v"})"))
            .status;
    };
    CHECK(status_of_set("ttl=1s") == 400);
    CHECK(status_of_set("key=k&key=other") == 400);
    CHECK(open_tables.all().empty());
    CHECK(status_of_set("key=k") == 200);
    CHECK(status_of_set("trace=7") == 200);
}

TEST_CASE("an unused parameter is logged once per path, as text and without secrets", "[tools]") {
    ParameterLog log;
    log.note("/a?trace=secret&ttl=1s&trace=2");
    log.note("/a?trace=3&x%0a%1b=1");
    log.note("/b?trace=4&AAECAwQFBgcICQoLDA0ODw==");
    CHECK(log.warnings == std::vector<std::string>{R"(/a ignores the query parameter "trace")",
                                                   R"(/a ignores the query parameter "x\x0a\x1b")",
                                                   R"(/b ignores the query parameter "trace")",
                                                   R"(/b ignores the query parameter <a key>)"});
}

TEST_CASE("ever new parameters fill neither the log nor the memory", "[tools]") {
    ParameterLog log;
    for (int i = 0; i < 1'000; ++i) log.note("/a?" + std::to_string(i) + std::string(1'000, 'x'));
    REQUIRE(log.warnings.size() == 65);
    CHECK(log.warnings.front().size() < 200);
    CHECK_THAT(log.warnings.back(), Catch::StartsWith("further query parameters"));
}

}  // namespace memberlist::agent
