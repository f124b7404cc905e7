// docs/openapi.json describes the agent's HTTP interface. tests/interop/agent_http.py compares it
// with the answers of running agents.
#include <fstream>
#include <set>

#include "agent/commands/commands.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

Json read_description() {
    std::ifstream file(MEMBERLIST_OPENAPI_FILE);
    return Json::parse(file);
}

std::set<std::string> names_in(const Json& operation, bool changes) {
    std::set<std::string> found;
    if (changes && operation.contains("requestBody")) {
        const Json& schema = operation["requestBody"]["content"]["application/json"]["schema"];
        for (const auto& [name, property] : schema["properties"].items()) found.insert(name);
    }
    if (!changes && operation.contains("parameters")) {
        for (const Json& parameter : operation["parameters"]) found.insert(parameter["name"]);
    }
    return found;
}

}  // namespace

TEST_CASE("the OpenAPI file has every command, with its help and its arguments", "[tools]") {
    const Json paths = read_description().at("paths");
    for (const Command& command : commands()) {
        INFO(command.name);
        const Json operation = paths.at(command.path()).at(command.changes ? "post" : "get");
        CHECK(operation.at("summary") == command.help);
        std::set<std::string> arguments;
        for (const Argument& argument : command.arguments) arguments.insert(std::string(argument.name));
        CHECK(names_in(operation, command.changes) == arguments);
    }
}

TEST_CASE("the OpenAPI file says of every request that it can be refused", "[tools]") {
    const Json paths = read_description().at("paths");
    for (const auto& [path, operations] : paths.items()) {
        INFO(path);
        for (const Json& operation : operations) CHECK(operation.at("responses").contains("default"));
    }
}

}  // namespace memberlist::agent
