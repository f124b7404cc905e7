// Generates docs/openapi.json from the table of commands and from openapi_parts.json, which has
// what the table does not know: the paths that are no commands, and the schemas of answers.
// tests/agent/agent_http.py compares the result with the answers of running agents.
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "agent/commands/command_table.hpp"
#include "serf/core/counter_rows.hpp"
#include "status/json.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

Json read_description(const std::filesystem::path& path = MEMBERLIST_OPENAPI_FILE) {
    std::ifstream file(path);
    return Json::parse(file);
}

// `parts`: the command's entry in openapi_parts.json.
Json argument_schema(const Argument& argument, const Json& parts) {
    Json schema{{"type", argument.form == Arg::flag ? "boolean" : "string"}};
    if (argument.is_list()) schema = {{"type", "array"}, {"items", schema}};
    schema.update(
        parts.value(Json::json_pointer("/arguments/" + std::string(argument.name)), Json::object()));
    return schema;
}

Json parameters_of(const Command& command, const std::string& path, const Json& parts) {
    Json parameters = Json::array();
    for (const Argument& argument : command.arguments) {
        const bool is_in_path = path.ends_with('{' + std::string(argument.name) + '}');
        parameters.push_back({{"name", argument.name},
                              {"in", is_in_path ? "path" : "query"},
                              {"required", is_in_path || argument.is_required()},
                              {"description", help_with(argument.needs, argument.help)},
                              {"schema", argument_schema(argument, parts)}});
    }
    for (const Json& header : parts.value("headers", Json::array())) parameters.push_back(header);
    return parameters;
}

Json json_content(const Json& schema) { return {{"application/json", {{"schema", schema}}}}; }

Json request_body_of(const Command& command, const Json& parts) {
    Json schema{{"type", "object"}};
    for (const Argument& argument : command.arguments) {
        if (argument.is_required()) schema["required"].push_back(argument.name);
        Json property = argument_schema(argument, parts);
        property["description"] = help_with(argument.needs, argument.help);
        schema["properties"][argument.name] = std::move(property);
    }
    schema["additionalProperties"] = false;
    return {{"required", schema.contains("required")}, {"content", json_content(schema)}};
}

Json responses_of(const Command& command, const Json& parts) {
    const Json error{{"$ref", "#/components/responses/Error"}};
    Json responses;
    if (command.follow != nullptr) {
        responses["200"] = {{"description", parts.value("stream", "Server-sent events")},
                            {"content", {{"text/event-stream", {{"schema", {{"type", "string"}}}}}}}};
    } else {
        responses["200"] = {{"description", command.changes ? "Done" : "The requested data"},
                            {"content", json_content(parts.value("answer", Json{{"type", "object"}}))}};
    }
    if (command.cost == Command::Cost::per_member) responses["503"] = error;
    responses["default"] = error;
    return responses;
}

Json operation_of(const Command& command, const std::string& path, const Json& parts) {
    Json operation{{"summary", help_with(command.needs, command.help)}};
    if (parts.contains("description")) operation["description"] = parts.at("description");
    if (command.changes) operation["security"] = Json::parse(R"([{"token": []}])");
    if (!command.changes && command.open_to != Readers::everybody) {
        operation["security"] = Json::parse(R"([{"token": []}, {"password": []}])");
        if (command.open_to == Readers::this_host) operation["security"].push_back(Json::object());
    }
    if (!command.arguments.empty() && command.changes)
        operation["requestBody"] = request_body_of(command, parts);
    if (!command.arguments.empty() && !command.changes)
        operation["parameters"] = parameters_of(command, path, parts);
    operation["responses"] = responses_of(command, parts);
    return operation;
}

// The parts have only the fields that need more than "integer".
void add_counters(Json& schema) {
    const Json counters = status::to_json(Stats());
    for (const auto& counter : counters.items()) {
        schema["required"].push_back(counter.key());
        schema["properties"].emplace(counter.key(), Json{{"type", "integer"}});
    }
    for (const serf::CounterRow& row : serf::counter_rows)
        schema["properties"][row.json_name()] = {{"type", "integer"}, {"description", "With --serf"}};
}

Json generate_description() {
    const auto root = std::filesystem::path(MEMBERLIST_OPENAPI_FILE).parent_path().parent_path();
    const Json parts = read_description(root / "tests/unit/tools/openapi_parts.json");
    for (const auto& entry : parts.at("commands").items()) {
        INFO(entry.key());
        CHECK(find_command(entry.key()) != nullptr);
    }
    Json document = parts.at("document");
    for (const Command& command : commands()) {
        const Json own = parts.at("commands").value(std::string(command.name), Json::object());
        for (const std::string& path : command.paths())
            document["paths"][path][command.changes ? "post" : "get"] = operation_of(command, path, own);
    }
    add_counters(document["components"]["schemas"]["Stats"]);
    return document;
}

// Values that are short enough stay on one line.
std::string laid_out(const Json& value, const std::string& indent = "") {
    constexpr std::size_t line_max = 130;
    if (!value.is_structured() || indent.size() + value.dump().size() <= line_max) return value.dump();
    const std::string inner = indent + "  ";
    std::string text;
    for (const auto& entry : value.items()) {
        text += (text.empty() ? "\n" : ",\n") + inner;
        if (value.is_object()) text += Json(entry.key()).dump() + ": ";
        text += laid_out(entry.value(), inner);
    }
    return value.is_object() ? '{' + text + '\n' + indent + '}' : '[' + text + '\n' + indent + ']';
}

}  // namespace

TEST_CASE("the OpenAPI file has every command, with its help and its arguments", "[tools]") {
    const Json generated = generate_description();
    if (std::getenv("MEMBERLIST_WRITE_OPENAPI") != nullptr)
        std::ofstream(MEMBERLIST_OPENAPI_FILE) << laid_out(generated) << '\n';
    INFO("To update the file, run: MEMBERLIST_WRITE_OPENAPI=1 build/dev/bin/unit_tools 'the OpenAPI file*'");
    CHECK(Json::diff(read_description(), generated).dump() == "[]");
}

TEST_CASE("the OpenAPI file allows additional fields in every answer", "[tools]") {
    const Json values = read_description().flatten();
    for (const auto& entry : values.items()) {
        if (entry.key().ends_with("/additionalProperties") && entry.value() == false)
            CHECK_THAT(entry.key(), Catch::Contains("/requestBody/"));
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
