// Messages and states that are cut off, changed or made up.
#include <algorithm>

#include "serf/core/internal_queries.hpp"
#include "serf/core/own_queries.hpp"
#include "support/catch.hpp"
#include "support/hex.hpp"
#include "unit/serf/core_fixture.hpp"

using namespace memberlist::serf;
using namespace std::chrono_literals;
using memberlist::as_bytes;
using memberlist::Bytes;
using memberlist::BytesView;

namespace {

// Calls `use` with the beginnings of `message`, and with messages of which one byte was changed.
template <class Use>
void damage(const Bytes& message, const Use& use) {
    for (std::size_t i = 0; i < message.size(); ++i) {
        use(BytesView(message).first(i));
        for (const std::uint8_t flipped : Bytes{0x00, 0x7f, 0x80, 0xc0, 0xdf, 0xff}) {
            Bytes changed = message;
            changed[i] = flipped;
            use(changed);
        }
    }
}

// Replaces the small time after the last `key` by one that no clock may reach.
void forge_time(Bytes& state, std::string_view key) {
    const auto found = std::find_end(state.begin(), state.end(), key.begin(), key.end());
    const auto time = found + static_cast<std::ptrdiff_t>(key.size());
    *time = 0xcf;  // a number of eight bytes
    state.insert(time + 1, 8, 0xff);
}

}  // namespace

TEST_CASE("messages that are cut off or changed never do harm") {
    Fixture f;
    f.join("a");
    const Bytes address{10, 0, 0, 1};
    QueryMessage query{.time = 3,
                       .id = 1,
                       .address = BytesView(address),
                       .source = "a",
                       .filters = {},
                       .name = "_serf_install-key",
                       .payload = {}};
    const std::vector<Bytes> messages{
        encode_message(MessageType::query, query),
        encode_message(MessageType::leave_intent, LeaveIntent{.time = 3, .node = "a", .prune = true}),
        encode_message(MessageType::join_intent, JoinIntent{.time = 4, .node = "a"}),
        encode_message(MessageType::user_event,
                       UserEventMessage{.time = 3, .name = "e", .payload = as_bytes("x")}),
        encode_relay({.to = {.ip = BytesView(address), .port = 1, .zone = {}}, .node = "a"}, as_bytes("x")),
        encode_message(MessageType::query_response,
                       QueryResponse{.time = 1, .id = 1, .from = "a", .payload = {}}),
    };
    for (const Bytes& message : messages)
        damage(message, [&](BytesView damaged) { f.core->on_message(f.now, damaged); });
    f.core->on_message(f.now, Bytes(70'000, 3));
    CHECK(f.core->context().counters.excess_messages == 1);
    CHECK(f.status("us") == MemberStatus::alive);
}

TEST_CASE("answers about names and keys that are cut off or changed never do harm") {
    const auto us = Fixture::node("us").address;
    const Bytes about_name =
        encode_message(MessageType::conflict_response, ConflictResponse{.name = "us",
                                                                        .address = us.ip.wire_bytes(),
                                                                        .port = us.port,
                                                                        .tags = {{{"role", "web"}}},
                                                                        .status = 1});
    REQUIRE(read_name_answer(about_name, us)->is_alive);
    damage(about_name, [&](BytesView damaged) {
        const auto answer = read_name_answer(damaged, us);
        if (damaged.size() < about_name.size()) CHECK_FALSE(answer);
    });
    const Bytes about_keys = key_response(false, "key size must be 16, 24 or 32 bytes");
    REQUIRE(decode_body<KeyResponse>(BytesView(about_keys).subspan(1)));
    damage(about_keys, [&](BytesView damaged) {
        if (damaged.empty()) return;
        const auto answer = decode_body<KeyResponse>(damaged.subspan(1));
        if (damaged.size() < about_keys.size()) CHECK_FALSE(answer);
    });
}

TEST_CASE("a state with one forged time still says who left, and the time is counted as implausible") {
    Fixture theirs;
    theirs.join("gone");
    theirs.leave_intent(8, "gone");
    theirs.lose("gone");
    for (const char* const key : {"EventLTime", "QueryLTime", "gone"}) {
        INFO(key);
        Bytes state = theirs.core->state();
        forge_time(state, key);
        Fixture f;
        f.join("gone");
        f.lose("gone");
        f.core->merge_state(f.now, state, OldEvents::skip);
        f.pass(0s);
        CHECK(f.status("gone") == MemberStatus::left);
        CHECK(f.core->context().counters.implausible_messages == 1);
        CHECK(f.core->context().counters.malformed_messages == 0);
    }
}

TEST_CASE("a state that lies or is cut off does no harm") {
    Fixture theirs;
    theirs.join("a");
    CHECK(theirs.core->send_event(theirs.now, "deploy", as_bytes("v1"), true));
    const Bytes state = theirs.core->state();
    Fixture f;
    for (std::size_t i = 0; i < state.size(); ++i)
        f.core->merge_state(f.now, BytesView(state).first(i), OldEvents::report);
    // A list of a million names of one byte each.
    Bytes lie = memberlist::test::from_hex("0281ab4c6566744d656d62657273dd000f4240");
    lie.resize(lie.size() + 1'000'000, 0xa0);
    f.core->merge_state(f.now, lie, OldEvents::report);
    std::size_t steps = 0;
    while (*f.core->next_deadline() <= f.now) {
        f.core->on_deadline(f.now);
        ++steps;
    }
    CHECK(steps >= 1'000);
    CHECK(f.status("us") == MemberStatus::alive);
}
