#include "text/json_output.hpp"

#include <nlohmann/json.hpp>

#include "agent/events/event_lines.hpp"
#include "support/catch.hpp"

namespace memberlist::tools {

namespace {

// Made from its code, because compilers and linters refuse such characters in a literal.
std::string character(const std::string& code) {
    return nlohmann::json::parse("\"\\u" + code + '"').get<std::string>();
}

}  // namespace

TEST_CASE("JSON escapes what steers a terminal or reorders a line", "[tools]") {
    for (const std::string code : {"001b", "007f", "0080", "009b", "009f", "061c", "200e", "200f", "2028",
                                   "202a", "202e", "2066", "2069"}) {
        const std::string text = "ü" + character(code) + "z";
        const std::string escaped = "\"ü\\u" + code + "z\"";
        CHECK(json_text(text) == escaped);
        CHECK(json_text({{text, 1}}) == '{' + escaped + ":1}");
        CHECK(json_text(character(code)) == "\"\\u" + code + '"');
    }
}

TEST_CASE("JSON keeps other characters, and replaces bytes that are none", "[tools]") {
    for (const std::string& text : {std::string("Zürich ~ Москва 東京 🙂"), character("00a0"),
                                    character("2027"), character("202f")})
        CHECK(json_text(text) == '"' + text + '"');
    CHECK(json_text("a\x9b") == "\"a" + character("fffd") + '"');
}

TEST_CASE("an event in JSON escapes such characters in a name and in metadata", "[tools]") {
    Node node;
    node.name = "a" + character("202e");
    node.meta = to_bytes(character("009b"));
    const std::string line =
        agent::event_lines(NodeJoined{node}, 2, {.format = agent::OutputFormat::json}, {});
    CHECK_THAT(line, Catch::Contains("\"node\":\"a\\u202e\"") && Catch::Contains("\"meta\":\"\\u009b\""));
}

}  // namespace memberlist::tools
