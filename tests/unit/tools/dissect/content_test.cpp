// The content of messages: Serf's, and our topics, requests and tables.
#include <fstream>

#include "captured_output.hpp"
#include "dissect/arrival_printer.hpp"
#include "dissect/topic_content.hpp"
#include "dissect/tree_text.hpp"
#include "serf/core/codec.hpp"
#include "support/catch.hpp"
#include "support/traffic.hpp"
#include "wire/keep_request.hpp"

namespace memberlist::tools::content_test {
namespace {

using namespace test::traffic;
using Catch::Matchers::Contains;
using messaging::CallPart;

std::string outline_of_whole(const Layer& tree) {
    CHECK(is_whole(tree));
    return content_outline(tree);
}

std::string of_payload(BytesView payload) {
    return outline_of_whole(TreeReader({}, TreeDepth::content).packet(in_packet(payload)));
}

std::string of_stream(BytesView message, StreamPosition position = StreamPosition::later) {
    return outline_of_whole(TreeReader({}, TreeDepth::content).stream(message, {}, position));
}

// The first vector of real Serf agents whose description begins like this.
Bytes recorded(std::string_view what) {
    const auto file = nlohmann::json::parse(std::ifstream(MEMBERLIST_SERF_RECORDED));
    for (const auto& vector : file.at("vectors")) {
        if (vector.at("what").get<std::string>().starts_with(what))
            return test::from_hex(vector.at("hex").get<std::string>());
    }
    throw std::runtime_error("no such vector");
}

TEST_CASE("the messages of real Serf agents are decoded, and are no guess", "[tools][content]") {
    const auto [what, shown] = GENERATE(table<const char*, const char*>({
        {"join intent", R"(serf-join Node="n2" LTime=1)"},
        {"leave intent of `", R"(serf-leave Node="n4" LTime=7 Prune=true)"},
        {"user event", R"(serf-event Name="bare" LTime=1 CC=false Payload=nil)"},
        {"query;", R"(Timeout=700000000 Payload="now")"},
        {"query of", "node-filter Node=\"n2\"\n    tag-filter Tag=\"role\" Expr=\"w.*\""},
        {"ack of", "LTime=51 Ack=true"},
        {"answer to _serf_conflict", "Port=7946 Status=1\n      serf-tags a=\"1\" b=\"2\""},
        {"answer to _serf_list-keys", R"(serf-key-response Result=true Message="" KeyCount=2)"},
        {"relay", "Addr=127.166.76.101 Port=7946\n    serf-response From=\"n1\""},
    }));
    CHECK_THAT(of_payload(recorded(what)), Contains(shown) && !Contains("guess"));
}

TEST_CASE("a push/pull shows Serf's state and the tags of its members", "[tools][content]") {
    const Bytes state = recorded("user state");
    const Bytes tags = serf::encode_tags({{"role", "web"}});
    const Bytes versions{1, 5, 2, 2, 5, 4};
    Bytes message;
    wire::encode(wire::PushPull{true, {{"n", {}, 1, BytesView(tags), 1, 0, BytesView(versions)}}, state},
                 message);
    CHECK_THAT(of_stream(message), Contains("status Node=") && Contains("left Node=") &&
                                       Contains(R"(past-event Name="deploy" LTime=1 Payload="v1")") &&
                                       Contains("bare"));
    CHECK_THAT(to_text(TreeReader({}, TreeDepth::content).stream(message)),
               Contains("role = \"web\"") && !Contains("guess"));
}

TEST_CASE("bytes that resemble Serf's are a guess, and never broken", "[tools][content]") {
    CHECK_THAT(of_payload(test::from_hex("0181a54c54696d6501")), Contains("serf-join (a guess)"));
    CHECK_THAT(of_payload(concat({recorded("join intent"), Bytes{1}})), Contains("serf-join (a guess)"));
    for (const char* other :
         {"", "01", "01c0", "0180", "0181a17801", "0382a54c54696d65", "0980", "68656c6c6f"})
        CHECK(of_payload(test::from_hex(other)).empty());
}

// Adds the entry "Reason": "drain" to the map of a Serf message.
Bytes with_new_field(Bytes message) {
    ++message.at(1);
    return concat({message, as_bytes("\xa6Reason\xa5"), as_bytes("drain")});
}

TEST_CASE("an unknown field of Serf is named, without its value if that may be a key", "[tools][content]") {
    const Bytes leave = in_packet(with_new_field(recorded("leave intent of `")));
    const std::string tree = to_text(TreeReader({}, TreeDepth::content).packet(leave));
    CHECK_THAT(tree, Contains("Reason = a5647261696e (6 bytes)  (unknown, skipped)"));
    CHECK_THAT(tree, Contains("Prune = true\n") && !Contains("Prune = c3"));
    for (const char* what : {"query;", "ack of"})
        CHECK_THAT(of_payload(with_new_field(recorded(what))), Contains(R"(Reason="hidden")"));
}

TEST_CASE("tags are escaped, and are a guess without Serf's versions", "[tools][content]") {
    const Bytes tags = serf::encode_tags({{"\x1b[2J", "a\nb"}});
    Bytes alive;
    wire::encode(wire::Alive{1, "n", {}, 1, BytesView(tags), {}}, alive);
    const Layer tree = TreeReader({}, TreeDepth::content).packet(alive);
    for (const std::string& text : {content_outline(tree), to_text(tree)})
        CHECK_THAT(text, Contains("serf-tags (a guess)") && Contains("[2J") && !Contains("\x1b") &&
                             !Contains("a\nb"));
}

TEST_CASE("key queries and their responses show no key, even if they are damaged", "[tools][content]") {
    using serf::MessageType;
    const std::string_view key = "SECRETSECRETSECR";
    const auto check_hidden = [](BytesView message) {
        CHECK_THAT(of_payload(message),
                   Contains("hidden") && !Contains("SECRET") && !Contains(to_hex(as_bytes("SECRET"))));
    };
    Bytes request = serf::encode_message(MessageType::key_request, serf::KeyRequest{as_bytes(key)});
    Bytes keys =
        serf::encode_message(MessageType::key_response, serf::KeyResponse{true, "", {{as_bytes(key)}}, key});
    if (GENERATE(false, true)) {
        request.front() = 0;
        keys.pop_back();
    }
    serf::QueryMessage query;
    query.payload = BytesView(request);
    for (const char* name : {"_serf_install-key", "_serf_use-key", "_serf_remove-key"}) {
        query.name = name;
        check_hidden(serf::encode_message(MessageType::query, query));
    }
    const Bytes response =
        serf::encode_message(MessageType::query_response, serf::QueryResponse{1, 2, "n", 0, BytesView(keys)});
    check_hidden(response);
    check_hidden(serf::encode_relay({}, response));
}

TEST_CASE("each kind of envelope is decoded", "[tools][content]") {
    const auto [message, shown] = GENERATE(table<Bytes, const char*>({
        {on_topic("t", as_bytes("hi")), R"(message Topic="t" Sender="a" Payload="hi")"},
        {on_topic("t", {}, {CallPart::request, 4}), R"(request Topic="t" Sender="a" Call=4)"},
        {on_topic("t", {}, {CallPart::stream_request, 4}), "Call=4 ReplyOnStream=true"},
        {on_topic("t", {}, {CallPart::reply, 4}), "reply Topic="},
        {on_topic("t", {}, {CallPart::failure, 4}), R"(Verdict="no-handler")"},
        {on_topic("t", as_bytes("\4no"), {CallPart::failure, 4}), R"(Verdict="failed" Error="no")"},
        {messaging::encode_topic_envelope({"t", "a", 9, "k", {}}),
         R"(broadcast Topic="t" Sender="a" Number=9 Key="k")"},
        {messaging::encode_preface({"a", "b", 20, Duration(5)}), R"(preface Sender="a" To="b" TimeLeftNs=5)"},
        {messaging::encode_number_message({"a", {}}), "number-question"},
        {messaging::encode_number_message({"a", 3}), R"(number-answer Sender="a" Highest=3)"},
        {table_news(), "table-news Table=\"services\"\n      delta Writer=\"a\" Epoch=7 Version=3 Base=1"},
        {table_news(), "tombstone Key=\"old\" Version=2\n        entry Key=\"web\" Version=3 Value=\"up\""},
        {on_topic("$table/t", as_bytes("odd")), R"(Payload="odd")"},
        {test::from_hex("894d4c5402"), "malformed-envelope (a guess)"},
    }));
    CHECK_THAT(of_payload(message), Contains(shown));
    CHECK_THAT(of_stream(in_stream(message), StreamPosition::opening), Contains(shown));
}

TEST_CASE("content beyond the budget is counted", "[tools][content]") {
    TreeBudget budget(wire::Limits{});
    budget.contents = 2;
    const Content section = topic_content(table_news(), budget).value().inner.at(0).inner.at(0);
    CHECK(section.inner.size() == 1);
    CHECK(section.omitted == 1);
}

TEST_CASE("frames are told apart by their form and position", "[tools][content]") {
    CHECK(of_stream(wire::keep_request) == "\n  keep-request");
    CHECK(of_stream(greeting_of_b(), StreamPosition::answer) == "\n  greeting Node=\"b\" BootId=5065778");
    CHECK(of_stream(confirmation_of({0, 9, 0})) == "\n  confirmation accepted=2 full=1");
    CHECK(of_stream(batch_of({})) == "\n  batch Channel=77");
    CHECK_THAT(of_stream(confirmation_of({0}), StreamPosition::unknown), Contains("(a guess)"));
    CHECK(of_stream(confirmation_of({0}), StreamPosition::opening).empty());

    const Bytes message = on_topic("t");
    std::vector<messaging::Record> records;
    for (std::uint64_t number = 1; number <= 60; ++number) records.push_back({number, {}, message});
    CHECK_THAT(of_stream(batch_of(records)), Contains("Number=60 Bytes=20\n      message Topic=\"t\""));
}

TEST_CASE("a message in pieces is decoded with its last piece, if all have come", "[tools][content]") {
    const Bytes news = table_news();
    TreeReader reader({}, TreeDepth::content);
    const auto read = [&](std::size_t begin, std::size_t end, std::uint64_t number = 1) {
        return content_outline(reader.stream(piece_of(news, begin, end, number), {}, StreamPosition::later));
    };
    CHECK_THAT(read(0, 40), Contains("message-beginning Topic=\"$table/services\""));
    SECTION("also after a new start") {
        read(0, 50);
        read(50, 60);
        CHECK_THAT(read(60, news.size()), Contains("entry Key=\"web\""));
    }
    SECTION("the next is of another message") {
        CHECK_THAT(read(40, news.size(), 2), Contains("piece") && !Contains("Topic"));
    }
    SECTION("one is missing") { CHECK_THAT(read(60, news.size()), Contains("piece") && !Contains("Topic")); }
}

TEST_CASE("content appears on a terminal, with -v and in JSON, but not in a plain pipe", "[tools][content]") {
    const Arrival packet{Carrier::udp, {}, {}, {}, in_packet(on_topic("chat")), {}};
    const auto printed = [&](PrintOptions options) {
        return test::printed_by([&] { ArrivalPrinter({}, options).print(packet); });
    };
    const std::string line = printed({.is_terminal = false});
    CHECK_THAT(line, Catch::EndsWith("24 bytes: user Payload=23 bytes\n"));
    CHECK(printed({.is_terminal = true}) ==
          line + "  message Topic=\"chat\" Sender=\"a\" Payload=(0 bytes)\n");
    CHECK_THAT(printed({.verbose = true, .is_terminal = false}),
               Catch::StartsWith(line) && Contains("Topic = \"chat\""));
    CHECK_THAT(printed({.json = true, .is_terminal = false}),
               Contains(R"("content":{"kind":"message","fields":{"Topic":"chat")"));
    CHECK_THAT(test::run_codec({"decode", to_hex(packet.bytes)}).out, !Contains("chat"));
    CHECK_THAT(test::run_codec({"decode", "-v", to_hex(packet.bytes)}).out, Contains("chat"));
}

TEST_CASE("decode --stream shows every message of a connection", "[tools][content]") {
    Bytes stream = concat({wire::keep_request, batch_of({}), batch_of({{1, {}, on_topic("chat")}})});
    CHECK_THAT(test::run_codec({"decode", "--stream", "-v", to_hex(stream)}).out, Contains("chat"));
    stream.pop_back();
    const auto json =
        nlohmann::json::parse(test::run_codec({"decode", "--stream", "--json", to_hex(stream)}).out);
    CHECK(json.at("ok") == false);
    CHECK(json.at("more").size() == 2);
}

}  // namespace
}  // namespace memberlist::tools::content_test
