// What a peer that lies can make one core do, and what it cannot.
#include <algorithm>
#include <set>

#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

using namespace memberlist::serf;
using namespace std::chrono_literals;
using memberlist::append;
using memberlist::as_bytes;
using memberlist::Bytes;
using memberlist::BytesView;
using memberlist::Node;
using memberlist::SocketAddress;
using memberlist::to_bytes;

namespace {

const SocketAddress elsewhere = SocketAddress::parse("192.0.2.1:53").value();

void ask(Fixture& f, std::uint32_t id, std::string_view source, std::uint32_t flags,
         std::uint8_t relay_factor = 0) {
    const Bytes address{10, 0, 0, 1};
    f.receive(MessageType::query, QueryMessage{.time = 5,
                                               .id = id,
                                               .address = BytesView(address),
                                               .port = 9,
                                               .source = source,
                                               .filters = {},
                                               .flags = flags,
                                               .relay_factor = relay_factor,
                                               .name = "q",
                                               .payload = {}});
}

// Calls on_deadline() until nothing is due any more. Returns how often.
std::size_t steps_now(Fixture& f) {
    std::size_t steps = 0;
    for (; f.core->next_deadline() && *f.core->next_deadline() <= f.now; ++steps) f.core->on_deadline(f.now);
    return steps;
}

}  // namespace

// --- queries -------------------------------------------------------------------------------------

TEST_CASE("one packet of queries causes a limited number of answers, however many members relay them") {
    Fixture f;
    for (int i = 0; i < 300; ++i) f.join("m" + std::to_string(i));
    f.sent();
    ask(f, 0, "x", QueryMessage::wants_ack, 255);
    CHECK(f.sent().size() == 1 + CoreLimits::relays_per_answer);
    for (std::uint32_t id = 1; id < 255; ++id) ask(f, id, "x", QueryMessage::wants_ack, 255);
    CHECK(f.sent().size() < CoreLimits::answers_per_second + CoreLimits::relays_per_second);
    CHECK(f.core->context().counters.excess_messages > 0);
    f.pass(1s);
    ask(f, 255, "x", QueryMessage::wants_ack, 3);
    CHECK(f.sent().size() == 4);
}

TEST_CASE("an answer is relayed by different members, in turn by all") {
    Fixture f;
    std::set<std::string> used;
    for (int i = 0; i < 9; ++i) f.join("m" + std::to_string(i));
    for (std::uint32_t id = 0; id < 40; ++id) {
        f.sent();
        ask(f, id, "x", QueryMessage::wants_ack, 3);
        std::set<std::string> relays;
        for (const SendMessage& message : f.sent()) relays.insert(message.node);
        CHECK(relays.size() == 4);  // with the one that asked
        used.merge(relays);
    }
    CHECK(used.size() == 10);
}

TEST_CASE("a relay passes on nothing but answers, and not too many") {
    Fixture f;
    f.join("a");
    const Node a = Fixture::node("a");
    const auto relay = [&](BytesView message) {
        return encode_relay(
            {.to = {.ip = a.address.ip.wire_bytes(), .port = a.address.port, .zone = {}}, .node = "a"},
            message);
    };
    const Bytes answer = encode_message(MessageType::query_response,
                                        QueryResponse{.time = 1, .id = 1, .from = "b", .payload = {}});
    f.sent();
    f.core->on_message(f.now, relay(relay(answer)));
    CHECK(f.sent().empty());
    for (int i = 0; i < 1'000; ++i) f.core->on_message(f.now, relay(answer));
    CHECK(f.sent().size() == CoreLimits::relays_per_second);
}

TEST_CASE("one packet of queries that change our keys has them written to a file a few times only") {
    CoreConfig config;
    config.keyring = memberlist::Keyring::create(Bytes(16, 1)).value();
    config.saves_keys = true;
    Fixture f(config);
    const Bytes address{10, 0, 0, 1};
    for (std::uint32_t id = 0; id < 100; ++id) {
        const Bytes key(16, static_cast<std::uint8_t>(id));
        const Bytes request = encode_message(MessageType::key_request, KeyRequest{.key = BytesView(key)});
        f.receive(MessageType::query, QueryMessage{.time = 5,
                                                   .id = id,
                                                   .address = BytesView(address),
                                                   .source = "a",
                                                   .filters = {},
                                                   .name = query_install_key,
                                                   .payload = BytesView(request)});
    }
    const Outputs outputs = f.core->take_outputs();
    const auto changes = std::count_if(outputs.begin(), outputs.end(), [](const Output& output) {
        return std::holds_alternative<SaveKeys>(output);
    });
    CHECK(static_cast<std::size_t>(changes) == CoreLimits::key_saves_per_second);
}

TEST_CASE("however many keys somebody installs, the keyring stays within its limit") {
    CoreConfig config;
    config.keyring = memberlist::Keyring::create(Bytes(32, 0)).value();
    Fixture f(config);
    const Bytes address{10, 0, 0, 1};
    const auto install = [&](std::uint8_t number) {
        f.pass(1s);
        f.sent();
        const Bytes key(32, number);
        const Bytes request = encode_message(MessageType::key_request, KeyRequest{.key = BytesView(key)});
        f.receive(MessageType::query, QueryMessage{.time = 1U + number,
                                                   .id = number,
                                                   .address = BytesView(address),
                                                   .source = "a",
                                                   .filters = {},
                                                   .timeout = memberlist::Duration(1s).count(),
                                                   .name = query_install_key,
                                                   .payload = BytesView(request)});
        const Bytes answer = f.sent().at(0).message;
        return std::string(memberlist::as_text(answer)).find("remove those that are not in use") ==
               std::string::npos;
    };
    for (std::uint8_t number = 1; number < CoreLimits::keys; ++number) CHECK(install(number));
    CHECK_FALSE(install(200));
    CHECK(config.keyring->keys().size() == CoreLimits::keys);
}

TEST_CASE("a query with a long name, source or payload is dropped") {
    Fixture f;
    const std::string long_name(CoreLimits::name_bytes + 1, 'x');
    ask(f, 1, long_name, 0);
    const Bytes payload(CoreLimits::event_bytes);
    const Bytes address{10, 0, 0, 1};
    f.receive(MessageType::query, QueryMessage{.time = 5,
                                               .id = 2,
                                               .address = BytesView(address),
                                               .source = "a",
                                               .filters = {},
                                               .name = "q",
                                               .payload = BytesView(payload)});
    CHECK(f.told().empty());
    CHECK(f.gossip() == 0);
    CHECK(f.core->context().counters.excess_messages == 2);
}

TEST_CASE("replies to our queries come from members only, and take bounded memory") {
    Fixture f;
    for (int i = 0; i < 600; ++i) f.join("m" + std::to_string(i));
    REQUIRE(f.core->ask(f.now, "load", {}, {}));
    Bytes gossip = f.core->broadcasts(f.now, 2, 1'400).at(0);
    auto question = decode_body<QueryMessage>(BytesView(gossip).subspan(1)).value();
    const Bytes payload(64'000);
    std::size_t bytes = 0;
    const auto reply = [&](const std::string& from) {
        f.core->take_outputs();
        f.receive(MessageType::query_response,
                  QueryResponse{
                      .time = question.time, .id = question.id, .from = from, .payload = BytesView(payload)});
        for (const Output& output : f.core->take_outputs()) {
            if (const auto* told = std::get_if<DeliverReply>(&output)) bytes += told->reply.payload.size();
        }
    };
    reply("nobody");
    reply(std::string(10'000, 'x'));
    CHECK(bytes == 0);
    for (int i = 0; i < 600; ++i) reply("m" + std::to_string(i));
    CHECK(bytes > CoreLimits::reply_bytes * 9 / 10);
    CHECK(bytes <= CoreLimits::reply_bytes);
    // When the query is over, the memory is free for the next.
    f.pass(1min);
    REQUIRE(f.core->ask(f.now, "load", {}, {}));
    gossip = f.core->broadcasts(f.now, 2, 1'400).at(0);
    question = decode_body<QueryMessage>(BytesView(gossip).subspan(1)).value();
    bytes = 0;
    reply("m1");
    CHECK(bytes == payload.size());
}

// --- members -------------------------------------------------------------------------------------

TEST_CASE("however many members are invented and die, those that have answered us are remembered") {
    Fixture f;
    f.join_and_answer("real");
    f.lose("real");
    for (std::size_t i = 0; i < CoreLimits::gone_members + 10; ++i) {
        f.now += 1ms;
        f.join("m" + std::to_string(i));
        f.lose("m" + std::to_string(i));
    }
    CHECK(f.status("real") == MemberStatus::failed);
    CHECK(f.core->context().members.size() == CoreLimits::gone_members + 1);
}

TEST_CASE("however long the names of those that are gone, our state is small enough for a peer") {
    Fixture f;
    const auto name = [](std::size_t i) { return std::to_string(i) + std::string(500, 'x'); };
    constexpr std::size_t count = 20'000;
    for (std::size_t i = 0; i < count; ++i) {
        f.now += 1ms;
        f.join(name(i));
        f.leave_intent(i + 1, name(i));
        f.lose(name(i));
        f.core->take_outputs();
    }
    CHECK(f.core->context().members.gone_name_bytes() <= CoreLimits::gone_name_bytes);
    const Bytes state = f.core->state();
    CHECK(state.size() > CoreLimits::state_member_bytes / 2);
    CHECK(state.size() < CoreLimits::state_member_bytes + 1'000);
    Fixture newcomer;
    newcomer.join(name(count - 1));
    newcomer.join(name(0));
    newcomer.core->merge_state(newcomer.now, state, OldEvents::report);
    newcomer.pass(1s);
    CHECK(newcomer.status(name(count - 1)) == MemberStatus::leaving);
    CHECK(newcomer.status(name(0)) == MemberStatus::alive);  // forgotten
}

TEST_CASE("members that are due to be forgotten at the same time are forgotten in several steps") {
    Fixture f;
    for (int i = 0; i < 5'000; ++i) f.join("m" + std::to_string(i));
    for (int i = 0; i < 5'000; ++i) f.lose("m" + std::to_string(i));
    f.told();
    f.now += 24h + 1s;
    CHECK(steps_now(f) >= 5);
    CHECK(f.told().size() == 5'000);
    CHECK(f.core->context().members.size() == 1);
}

TEST_CASE("a member that is said to leave, and to be forgotten then, stays in the list until it is gone") {
    Fixture f;
    f.join("a");
    f.leave_intent(5, "a", true);
    f.pass(30s);
    CHECK(f.status("a") == MemberStatus::leaving);
    f.pass(1min);
    CHECK(f.status("a") == MemberStatus::alive);
    f.lose("a");
    CHECK(f.status("a") == MemberStatus::failed);
}

TEST_CASE("members are copied in pieces, each once and in order") {
    Fixture f;
    for (int i = 0; i < 25; ++i) f.join("m" + std::to_string(i));
    Names names;
    std::vector<KnownMember> piece;
    do {
        piece = f.core->context().members.after(names.empty() ? "" : names.back(), 13);
        for (const KnownMember& member : piece) names.push_back(member.name);
    } while (piece.size() == 13);
    CHECK(names.size() == 26);
    CHECK(std::is_sorted(names.begin(), names.end()));
    CHECK(std::adjacent_find(names.begin(), names.end()) == names.end());
}

// --- events --------------------------------------------------------------------------------------

TEST_CASE("coalesced news about many members is reported in pieces, each member once") {
    CoreConfig config;
    config.coalesce_period = 3s;
    config.quiescent_period = 1s;
    Fixture f(config);
    f.pass(5s);
    f.told();
    constexpr std::size_t count = 10'000;
    for (std::size_t i = 0; i < count; ++i) f.join("m" + std::to_string(i));
    f.now += 1s;
    std::set<std::string> all;
    std::size_t most = 0;
    while (*f.core->next_deadline() <= f.now) {
        f.core->on_deadline(f.now);
        const Names told = f.told();
        most = std::max(most, told.size());
        all.insert(told.begin(), told.end());
        f.join("m1");  // meanwhile, something else happens
    }
    CHECK(all.size() == count);
    CHECK(most < 2'000);
    f.lose("m2");
    f.pass(5s);
    CHECK(f.told() == Names{"member-failed m2"});
}

TEST_CASE("user events that do not fit into the memory for coalescing are reported at once") {
    CoreConfig config;
    config.coalesce_period = 3s;
    config.quiescent_period = 1s;
    Fixture f(config);
    f.pass(5s);
    f.told();
    const std::string payload(9'000, 'x');
    constexpr std::size_t count = 1'500;
    for (std::size_t i = 0; i < count; ++i)
        f.receive(MessageType::user_event, UserEventMessage{.time = 1 + i / 10,
                                                            .name = std::to_string(i),
                                                            .payload = as_bytes(payload),
                                                            .coalesce = true});
    const std::size_t at_once = f.told().size();
    CHECK(at_once > 0);
    f.pass(5s);
    CHECK(at_once + f.told().size() == count);
}

// --- states --------------------------------------------------------------------------------------

TEST_CASE("a state with millions of values is read in many steps") {
    const Bytes million_nils = [] {
        Bytes list{0xdd, 0x00, 0x0f, 0x42, 0x40};
        list.resize(list.size() + 1'000'000, 0xc0);
        return list;
    }();
    const auto add_field = [](Bytes& out, std::string_view name) {
        out.push_back(static_cast<std::uint8_t>(0xa0 + name.size()));
        append(out, as_bytes(name));
        out.push_back(0x91);  // a list of one
    };
    Fixture f;
    Bytes state{2, 0x83};
    for (const std::string_view name : {"Events", "LeftMembers", "Unknown"}) {
        add_field(state, name);
        append(state, million_nils);
    }
    f.core->merge_state(f.now, state, OldEvents::report);
    CHECK(steps_now(f) >= 25);

    // The same within the events of one time.
    Bytes events{2, 0x81};
    add_field(events, "Events");
    events.push_back(0x81);
    add_field(events, "Events");
    append(events, million_nils);
    f.core->merge_state(f.now, events, OldEvents::report);
    CHECK(steps_now(f) >= 15);
    CHECK(f.told().empty());
}

TEST_CASE("an oversized name, event or state is dropped and counted") {
    Fixture f;
    const std::string name(CoreLimits::name_bytes + 1, 'n');
    SECTION("a join") { f.join_intent(5, name); }
    SECTION("a leave") { f.leave_intent(5, name); }
    SECTION("an event") {
        const Bytes payload(CoreLimits::event_bytes);
        f.receive(MessageType::user_event,
                  UserEventMessage{.time = 5, .name = "e", .payload = BytesView(payload)});
    }
    SECTION("a state") { f.core->merge_state(f.now, Bytes(32 << 20), {}); }
    CHECK(f.core->context().counters.excess_messages == 1);
    CHECK(f.gossip() == 0);
}
