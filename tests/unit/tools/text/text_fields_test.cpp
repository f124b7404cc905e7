#include "text/text_fields.hpp"

#include <nlohmann/json.hpp>
#include <set>

#include "support/catch.hpp"

namespace memberlist::tools {
namespace {

using Json = nlohmann::ordered_json;

std::string name_json(std::string_view name) {
    Json fields;
    add_name("node", name, TextForm::utf8, fields);
    return fields.dump();
}

std::string payload_json(std::string_view payload, std::size_t limit) {
    Json fields;
    add_payload(as_bytes(payload), limit, TextForm::utf8, fields);
    return fields.dump();
}

TEST_CASE("a name of up to 128 bytes of UTF-8 is one field", "[tools]") {
    CHECK(name_json("node-1") == R"({"node":"node-1"})");
    CHECK(name_json("a\nb\xc3\xa4") == "{\"node\":\"a\\nb\xc3\xa4\"}");
    const std::string longest(128, 'x');
    CHECK(name_json(longest) == "{\"node\":\"" + longest + "\"}");
}

TEST_CASE("a name that is cut or not UTF-8 comes with its bytes and its digest", "[tools]") {
    CHECK(name_json("a\xff") ==
          "{\"node\":\"a\xef\xbf\xbd\",\"name_bytes\":\"61ff\",\"name_sha256\":"
          "\"8dd06b5ab6b594257e41b7d8dd440a4062eddc67fdab5c13b4dc300176896f6e\"}");
    const Json cut = Json::parse(name_json(std::string(129, 'x')));
    CHECK(cut["node"] == std::string(128, 'x') + "… 129 bytes");
    CHECK(cut["name_bytes"].get<std::string>().size() == 2 * 129);
}

TEST_CASE("different names never give the same fields", "[tools]") {
    const std::string long_name(600, 'x');
    const std::vector<std::string> names{
        "a\xff", "a\xfe", "a\xef\xbf\xbd", long_name, long_name.substr(1) + "y",
        // These look like names that were cut or replaced.
        std::string(128, 'x') + "… 600 bytes", "a\\xff", std::string("a\0", 2), "a"};
    std::set<std::string> seen;
    for (const std::string& name : names) CHECK(seen.insert(name_json(name)).second);
}

TEST_CASE("each name in an object has its own fields for bytes and digest", "[tools]") {
    Json fields;
    add_name("node", "n1", TextForm::utf8, fields);
    add_name("accuser", "\xff", TextForm::field, fields);
    CHECK(fields["accuser"] == "\"\\xff\"");
    CHECK(fields["accuser_bytes"] == "ff");
    CHECK(fields.contains("accuser_sha256"));
    CHECK_FALSE(fields.contains("name_bytes"));
}

TEST_CASE("a payload above the limit is cut, and comes with its size and checksum", "[tools]") {
    CHECK(payload_json("123456789", 9) == R"({"payload":"123456789"})");
    CHECK(payload_json("123456789", 4) == R"({"payload":"1234… 9 bytes","bytes":9,"crc32":"cbf43926"})");
    CHECK(payload_json("", 4) == R"({"payload":""})");
}

}  // namespace
}  // namespace memberlist::tools
