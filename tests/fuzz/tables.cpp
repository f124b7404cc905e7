// The payloads of tables. Input: a payload, which arrives as news, as a request and as each reply.
#include "fuzz_target.hpp"
#include "tables/replicator.hpp"

namespace memberlist::fuzz {
namespace {

using namespace tables;

void check_map(const WriterMap& map) {
    Bytes news = begin_message(Message::news);
    map.append_since(0, SIZE_MAX, news);
    FUZZ_CHECK(decode_message(news).has_value());
    std::size_t entries = 0;
    map.visit_changes_since({}, [&](std::string_view key, std::optional<std::string_view> value) {
        FUZZ_CHECK(value && map.find(key) == value);
        ++entries;
    });
    FUZZ_CHECK(entries == map.entries());
}

void check_node(BytesView payload, bool is_valid) {
    const Duration second = std::chrono::seconds(1);
    Replicator node({"a", {.total_bytes = 8'192}, {second, second, second, second}, 1'000, Rng(1)});
    TimePoint now(second);
    node.syncs().on_node_ready();
    node.on_joined(now, "b");
    node.on_joined(now, "c");
    FUZZ_CHECK(node.write("own", "value").has_value());
    const auto before = node.view();
    node.on_news(now, "b", payload);
    if (const auto answer = node.on_request(now, "b", payload))
        FUZZ_CHECK(decode_message(*answer).has_value());
    for (int turn = 0; turn < 3; ++turn) {
        for (const auto& sent : node.advance(now += second).sends) {
            if (sent.kind == Outputs::Send::ping) {
                node.on_ping_over(now, sent.member, sent.request, Presence::acks);
                continue;
            }
            FUZZ_CHECK(decode_message(sent.payload).has_value());
            if (sent.request != 0) node.on_reply(now, sent.member, sent.request, {}, payload);
        }
    }
    FUZZ_CHECK(is_valid || node.view() == before);
    FUZZ_CHECK(node.view()->find("a") == before->find("a"));
    for (const auto& map : node.view()->maps) check_map(*map);
}

}  // namespace

void fuzz_one(BytesView input) {
    const auto message = decode_message(input);
    if (message) {
        Bytes encoded = begin_message(message->type, message->digests);
        for (const Section& section : message->sections) append_section(section, encoded);
        FUZZ_CHECK(are_equal(encoded, input));
    }
    check_node(input, message.has_value());
}

}  // namespace memberlist::fuzz
