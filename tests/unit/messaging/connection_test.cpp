// What the two ends of a connection do with peers that a cluster of our nodes does not have.
#include "memberlist/encoding.hpp"
#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::connection_test {

TEST_CASE_METHOD(Bench, "a batch that does not return our token is not delivered") {
    receive({{1, {}, message}}, false);
    CHECK(host.messages == 0);
    CHECK(host.closed == 1);
}

TEST_CASE("a batch returns its token with all bits inverted") {
    const Bytes frame = encode_frame(Batch{{5, 1}, 7, {}});
    CHECK(to_hex(BytesView(frame).first(8)) == "fffffffffffffffa");
    CHECK(decode_batch(frame, 5));
    CHECK_FALSE(decode_batch(frame, ~std::uint64_t{5}));
}

TEST_CASE_METHOD(Bench, "slow handlers confirm a message as waiting, and what comes again is skipped") {
    const std::vector<Record> records{{1, {}, message}, {2, {}, message}, {3, {}, message}};
    handler_time = 1s;
    CHECK(receive(records) == Bytes{0, 0, 7});
    handler_time = 0s;
    CHECK(receive(records) == Bytes{0, 0, 0});
    CHECK(host.messages == 3);
}

TEST_CASE_METHOD(Bench, "a message that found no handler is not confirmed when its sender repeats it") {
    const Bytes no_handler{static_cast<std::uint8_t>(StatusCode::no_handler)};
    host.has_handler = false;
    CHECK(receive({{1, {}, message}}) == no_handler);
    host.has_handler = true;
    CHECK(receive({{1, {}, message}}) == no_handler);
    CHECK(host.messages == 0);
}

TEST_CASE_METHOD(Bench, "a repeat is refused if its request may have been forgotten") {
    for (std::uint64_t call = 1; call <= 2'000; ++call) {
        UserMessage packet{envelope({CallPart::request, call}), {}};
        node.receiver().on_message(now, packet);
        node.deliver_next(now);
        node.responder().fail(now, host.requests.back(), StatusCode::failed);
        now += 1ms;
    }
    const Bytes forgotten = envelope({CallPart::request, 1});
    const Bytes known = envelope({CallPart::request, 2'000});
    const Bytes lost = envelope({CallPart::request, 2'001});
    CHECK(receive({{1, 2s, forgotten}, {2, 1ms, known}, {3, 200ms, lost}}) == Bytes{3, 0, 0});
    CHECK(host.requests.size() == 2'001);
}

TEST_CASE_METHOD(Bench, "more members than streams take turns") {
    const std::uint64_t count = 2 * host.streams_max();
    for (std::uint64_t i = 1; i <= count; ++i)
        node.send(now, {.to = member(std::to_string(i)),
                        .message = message,
                        .mode = SendMode::stream,
                        .operation = OpId{i}});
    const auto settle = [&] {
        for (int i = 0; i < 8; ++i) take_turn();
        REQUIRE(node.next_deadline() > now);
        REQUIRE(host.streams - host.closed <= host.streams_max());
    };
    settle();
    for (std::uint64_t i = 1; i <= count; ++i) {
        node.outbox().on_frame(now, StreamId{i}, {});
        node.outbox().on_frame(now, StreamId{i},
                               encode_frame(Greeting{1, marked_boot_id(1), std::to_string(i)}));
        settle();
        const Tokens tokens{decode_batch(host.last_frame, 1).value().tokens.fresh, 1};
        node.outbox().on_frame(now, StreamId{i}, encode_frame(Confirmation{tokens, Bytes{0}}));
        settle();
    }
    CHECK(host.finished == std::vector(count, make_error_code(Errc::ok)));
}

TEST_CASE_METHOD(Bench, "a burst waits for a member that is slow to greet, but not for blocked TCP") {
    const bool is_connected = GENERATE(true, false);
    for (int i = 0; i < 100; ++i) node.send(now, {member("b"), message, SendMode::automatic});
    take_turn();
    if (is_connected) node.outbox().on_frame(now, StreamId{1}, {});
    now += 3s;
    for (int turn = 0; turn < 5; ++turn, now += PacedPackets::ping_delay) {
        take_turn();  // each sends only some
        for (const OpId ping : std::exchange(host.pings, {}))
            node.outbox().on_one_shot_over(now, ping, Errc::ok);
    }
    CHECK(host.packets == (is_connected ? Peer::burst_packets : 100));
}

TEST_CASE_METHOD(Bench, "requests and answers take packets while the connection stalls") {
    for (const auto role : {CallPart::request, CallPart::reply})
        node.send(now, {member("b"),
                        envelope({role, 2}),
                        SendMode::automatic,
                        role == CallPart::reply ? Kind::answer : Kind::request,
                        {},
                        true});
    take_turn();
    node.outbox().on_frame(now, StreamId{1}, {});
    CHECK(host.packets == 0);
    now += 1s;
    take_turn();
    take_turn();
    CHECK(host.packets == 2);
}

TEST_CASE_METHOD(Bench, "an answer outlasts refused connections, and reaches its restarted caller") {
    const auto records_for = [&](std::uint64_t boot_id) {
        take_turn();
        host.last_frame.clear();
        node.outbox().on_frame(now, StreamId{host.streams}, {});
        node.outbox().on_frame(now, StreamId{host.streams},
                               encode_frame(Greeting{1, marked_boot_id(boot_id << 24), "b"}));
        take_turn();
        return decode_batch(host.last_frame, 1).value_or(Batch{}).records.size();
    };
    node.send(now, {member("b"), envelope({CallPart::reply, 2}), SendMode::stream, Kind::answer});
    node.send(now, {member("b"), message, SendMode::stream});
    REQUIRE(records_for(1) == 2);
    for (int i = 0; i < 8; ++i) {
        take_turn();
        node.outbox().on_closed(now, StreamId{host.streams},
                                std::make_error_code(std::errc::connection_refused));
        now += 1s;
    }
    CHECK(records_for(GENERATE(1U, 2U)) == 1);
}

TEST_CASE_METHOD(Bench, "a request whose packet may be lost is repeated to a member that has just left") {
    node.request(now, {.to = member("b"),
                       .message = envelope({CallPart::request, 2}),
                       .mode = SendMode::automatic,
                       .kind = Kind::request,
                       .deadline = now + 5s,
                       .operation = OpId{1}})
        .value();
    take_turn();
    REQUIRE(host.packets == 1);
    NodeLeft left{member("b")};
    left.graceful = true;
    node.on_gone(now, left);
    greet();
    REQUIRE(batch().records.size() == 1);
    CHECK(batch().records.front().age.has_value());
    confirm(StatusCode::leaving);
    CHECK(host.finished == std::vector<std::error_code>{Errc::unknown_node});
}

TEST_CASE_METHOD(Bench, "a caller is told that we are leaving") {
    node.begin_drain(now, now + 1s, now + 1s);
    UserMessage packet{envelope({CallPart::request, 2}), {}};
    CHECK(node.receiver().on_message(now, packet) == StatusCode::leaving);
    take_turn();
    CHECK(host.packets == 1);
}

TEST_CASE("a receiver that fills the quota does not block the others") {
    const Quota quota({.messages = 64, .bytes = 1 << 20});
    std::vector<Quota::Share> shares(64);
    for (Quota::Share& share : shares) share = quota.take("slow", 1);
    CHECK_FALSE(quota.take("slow", 1));
    CHECK(quota.take("other", 1));
    shares.pop_back();
    CHECK(quota.take("slow", 1));
}

}  // namespace memberlist::messaging::connection_test
