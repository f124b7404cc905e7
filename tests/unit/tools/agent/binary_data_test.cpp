// Bytes that are not UTF-8 keep their values and their number, in answers and in events.
#include "agent/commands/command_table.hpp"
#include "agent/commands/table_follower.hpp"
#include "agent/events/event_fields.hpp"
#include "status/json.hpp"
#include "support/catch.hpp"
#include "text/json_output.hpp"

namespace memberlist::agent {

namespace {

// The last line that the client prints, after the answer has traveled as JSON.
std::string last_printed_line(const Json& answer) {
    return answer_lines(parse_answer(tools::json_text(answer)).value()).back();
}

std::string printed_member(const std::string& name, const Bytes& meta) {
    Node node;
    node.name = name;
    node.meta = meta;
    return last_printed_line({{"members", Json::array({status::to_json(node)})}});
}

Json as_sent(const Json& fields) { return Json::parse(tools::json_text(fields)); }

}  // namespace

TEST_CASE("members shows binary metadata as it is, and its size if it is cut", "[tools]") {
    CHECK_THAT(printed_member("a", {0x01, 0xff}), Catch::EndsWith(R"("\x01\xff"  01ff)"));
    CHECK_THAT(printed_member("a", Bytes(100, 0xff)),
               Catch::Contains(R"(\xff… 100 bytes")") && Catch::EndsWith(R"(ff… 100 bytes")"));
    CHECK_THAT(printed_member("a\xfe", {}), Catch::StartsWith(R"("a\xfe")"));
}

TEST_CASE("an entry with a binary value is shown as it is, and with its size if it is cut", "[tools]") {
    const auto printed = [](const std::string& value) {
        tools::JsonWriter entry;
        write_entry("a", "k", value, entry);
        return last_printed_line({{"entries", Json::array({Json::parse(entry.take())})}});
    };
    CHECK_THAT(printed("\xff\x80"), Catch::Contains(R"("\xff\x80")"));
    CHECK_THAT(printed(std::string(90, '\xff')),
               Catch::Contains(R"(\xff… 90 bytes")") && Catch::EndsWith(R"(/… 90 bytes")"));
}

TEST_CASE("binary tags are exact in events, and are printed as they are", "[tools]") {
    serf::Member member;
    member.tags = {{"id", "\xff"}};
    const serf::MemberEvent event{.change = serf::MemberChange::join, .members = {member}};
    const Json fields = as_sent(serf_fields(event, 1, {.format = OutputFormat::json}).at(0).second);
    REQUIRE(fields.value("tags_hex", Json()) == Json{{"6964", "ff"}});
    const Json tags{{"tags", fields.at("tags")}, {"tags_hex", fields.at("tags_hex")}};
    CHECK(last_printed_line(tags) == R"(tags.id: "\xff")");
    CHECK(last_printed_line({{"members", Json::array({tags})}}) == R"(id="\xff")");
}

TEST_CASE("events in JSON have the exact bytes of binary metadata and payloads", "[tools]") {
    const EventStyle json{.format = OutputFormat::json};
    const auto payload_hex = [](const Bytes& payload, const EventStyle& style) {
        return message_fields(TopicMessage{.sender = {}, .topic = "t", .payload = payload}, style)
            .value("payload_hex", "none");
    };
    CHECK(payload_hex({0xff, 0}, json) == "ff00");
    CHECK(payload_hex({'o', 'k'}, json) == "none");
    CHECK(payload_hex(Bytes(json.payload_bytes + 1, 0xff), json) == "none");
    CHECK(payload_hex({0xff}, {.format = OutputFormat::text}) == "none");
    Node node;
    node.meta = {0xff};
    CHECK_THAT(event_lines(NodeJoined{node}, 1, json, {}), Catch::Contains(R"("meta_hex":"ff")"));
}

TEST_CASE("an encoding that is malformed is printed as any other field", "[tools]") {
    CHECK(last_printed_line(
              Json::parse(R"({"rows": [{"meta": "m", "meta_hex": "?", "tags_hex": {"z": 1}}]})")) ==
          "m     ?         z=1");
}

}  // namespace memberlist::agent
