// Answers of the agent as text.
#include "agent/commands/answer_text.hpp"

#include "support/catch.hpp"

namespace memberlist::agent {

TEST_CASE("a table has the columns of all its rows, and '-' where a row has no value", "[tools]") {
    const Json answer = Json::parse(
        R"({"members": [{"name": "a", "protocol": 2}, {"name": "b", "protocol": 2, "meta_hex": "ff"}]})");
    CHECK(answer_lines(answer) == std::vector<std::string>{"NAME  PROTOCOL  META HEX",  //
                                                           "a     2         -",         //
                                                           "b     2         ff"});
}

}  // namespace memberlist::agent
