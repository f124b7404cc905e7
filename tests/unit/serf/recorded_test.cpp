// Messages recorded from Serf's agents: we read the same meaning, and write the same bytes.
#include <cstdlib>
#include <fstream>

#include <nlohmann/json.hpp>

#include "serf/core/codec.hpp"
#include "serf/core/coordinates.hpp"
#include "serf/core/state_codec.hpp"
#include "support/catch.hpp"
#include "support/hex.hpp"

using namespace memberlist;
using namespace memberlist::serf;
using test::from_hex;
using test::to_hex;
using Json = nlohmann::json;

namespace {

struct Recorded {
    std::string what;
    std::string from;
    Bytes bytes;
    Json meaning;

    bool is_newest() const { return from == "serf 0.11.0"; }
};

std::vector<Recorded> recorded() {
    // interop/serf-recorder makes more.
    const char* const other = std::getenv("SERF_RECORDED");
    std::ifstream input(other != nullptr ? other : MEMBERLIST_SERF_RECORDED);
    const Json file = Json::parse(input);
    std::vector<Recorded> all;
    for (const Json& vector : file.at("vectors"))
        all.push_back({vector.at("what"), vector.at("from"), from_hex(vector.at("hex").get<std::string>()),
                       vector.at("is")});
    REQUIRE(all.size() >= 7);
    return all;
}

// As the recorder writes it: null, text, or {"hex": "..."} if it cannot be printed.
Json json(const NilableBytes& bytes) {
    if (bytes.is_nil) return nullptr;
    const std::string_view text = as_text(bytes.bytes);
    const bool is_printable =
        std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
    if (is_printable) return text;
    return {{"hex", to_hex(bytes.bytes)}};
}
Json json(const ByteStrings& list) {
    if (list.items.empty()) return nullptr;
    Json all = Json::array();
    for (const NilableBytes& item : list.items) all.push_back(json(item));
    return all;
}
template <class T>
Json json(const T& value) {
    return value;
}

// The fields of a message, by Go's names.
template <class Message>
Json fields_of(const Message& message) {
    Json all = Json::object();
    std::apply([&](const auto&... field) { ((all[std::string(field.key)] = json(field.of(message))), ...); },
               msgpack::Schema<Message>::fields);
    return all;
}

template <class Message>
void check(const Recorded& vector) {
    const BytesView body = BytesView(vector.bytes).subspan(1);
    const auto message = decode_body<Message>(body);
    REQUIRE(message);
    CHECK(fields_of(*message) == vector.meaning);
    if (vector.is_newest())
        CHECK(to_hex(encode_message(static_cast<MessageType>(vector.bytes.front()), *message)) ==
              to_hex(vector.bytes));
}

}  // namespace

TEST_CASE("recorded messages are read and written as by Serf") {
    for (const Recorded& vector : recorded()) {
        INFO(vector.what);
        if (vector.what.starts_with("payload of a memberlist ack")) continue;
        switch (static_cast<MessageType>(vector.bytes.front())) {
            case MessageType::leave_intent: check<LeaveIntent>(vector); break;
            case MessageType::join_intent: check<JoinIntent>(vector); break;
            case MessageType::user_event: check<UserEventMessage>(vector); break;
            case MessageType::query: check<QueryMessage>(vector); break;
            case MessageType::query_response: check<QueryResponse>(vector); break;
            case MessageType::relay:
            case MessageType::push_pull: break;  // below
            default: FAIL("a message without a check");
        }
    }
}

TEST_CASE("a recorded relay is a header and the message to pass on") {
    for (const Recorded& vector : recorded()) {
        if (static_cast<MessageType>(vector.bytes.front()) != MessageType::relay) continue;
        BytesView inner;
        const auto header = decode_body<RelayHeader>(BytesView(vector.bytes).subspan(1), &inner);
        REQUIRE(header);
        CHECK(header->node == vector.meaning["header"]["DestName"].get<std::string>());
        CHECK(fields_of(header->to) == vector.meaning["header"]["DestAddr"]);
        REQUIRE(inner.front() == vector.meaning["inner_type"]);
        const auto response = decode_body<QueryResponse>(inner.subspan(1));
        REQUIRE(response);
        CHECK(fields_of(*response) == vector.meaning["inner"]);
        CHECK(to_hex(encode_relay(*header, inner)) == to_hex(vector.bytes));
    }
}

TEST_CASE("a recorded state has the same meaning to us") {
    for (const Recorded& vector : recorded()) {
        if (static_cast<MessageType>(vector.bytes.front()) != MessageType::push_pull) continue;
        FieldScan scan = scan_state(BytesView(vector.bytes).subspan(1));
        std::size_t values = vector.bytes.size();
        REQUIRE(scan.advance(values));
        const auto state = read_state(scan);
        REQUIRE(state);
        CHECK(state->time == vector.meaning["LTime"]);
        CHECK(state->event_time == vector.meaning["EventLTime"]);
        CHECK(state->query_time == vector.meaning["QueryLTime"]);
        const auto list = [](BytesView value) { return msgpack::Reader(value, 0); };
        auto left = list(state->left_members);
        CHECK(left.read_array_head() == vector.meaning["LeftMembers"].size());
        auto times = list(state->status_times);
        REQUIRE(times.read_map_head() == vector.meaning["StatusLTimes"].size());
        for (std::size_t i = 0; i < vector.meaning["StatusLTimes"].size(); ++i) {
            std::string_view name;
            LamportTime time = 0;
            times.read(name);
            times.read(time);
            CHECK(time == vector.meaning["StatusLTimes"][std::string(name)]);
        }
        auto slots = list(state->events);
        CHECK(slots.read_array_head() == vector.meaning["Events"].size());
        CHECK(slots.rest().size() > 0);
    }
}

TEST_CASE("recorded answers to Serf's own queries are written as by Serf") {
    unsigned answers = 0;
    for (const Recorded& vector : recorded()) {
        if (static_cast<MessageType>(vector.bytes.front()) != MessageType::query_response) continue;
        const auto response = decode_body<QueryResponse>(BytesView(vector.bytes).subspan(1));
        const BytesView payload = response->payload.bytes;
        if (payload.empty()) continue;
        const BytesView body = payload.subspan(1);
        switch (static_cast<MessageType>(payload.front())) {
            case MessageType::conflict_response:
                CHECK(to_hex(encode_message(MessageType::conflict_response,
                                            *decode_body<ConflictResponse>(body))) == to_hex(payload));
                ++answers;
                break;
            case MessageType::key_response:
                CHECK(to_hex(encode_message(MessageType::key_response, *decode_body<KeyResponse>(body))) ==
                      to_hex(payload));
                ++answers;
                break;
            default: break;
        }
    }
    CHECK(answers >= 2);
}

TEST_CASE("a recorded coordinate is read and written as by Serf") {
    for (const Recorded& vector : recorded()) {
        if (!vector.what.starts_with("payload of a memberlist ack")) continue;
        const auto coordinate = decode_coordinate(vector.bytes);
        REQUIRE(coordinate);
        CHECK(Json(coordinate->position) == vector.meaning["Vec"]);
        CHECK(coordinate->error == vector.meaning["Error"]);
        CHECK(to_hex(encode_coordinate(*coordinate)) == to_hex(vector.bytes));
    }
}

TEST_CASE("tags are written as Serf's metadata, and other metadata is the tag role") {
    CHECK(to_hex(encode_tags({})) == "ff80");
    CHECK(to_hex(encode_tags({{"dc", "east"}, {"role", "web"}})) == "ff82a26463a465617374a4726f6c65a3776562");
    CHECK(decode_tags(from_hex("ff82a4726f6c65a3776562a26463a465617374")) ==
          Tags{{"dc", "east"}, {"role", "web"}});
    CHECK(decode_tags({}) == Tags{{"role", ""}});
    CHECK(decode_tags(as_bytes("db")) == Tags{{"role", "db"}});
    CHECK(decode_tags(from_hex("ff82a1")) == Tags{});
}

TEST_CASE("filters are written as by Serf") {
    CHECK(to_hex(encode_node_filter({"cpp"})) == "0091a3637070");
    CHECK(to_hex(encode_tag_filter({.tag = "role", .expression = "c.."})) ==
          "0182a445787072a3632e2ea3546167a4726f6c65");
}
