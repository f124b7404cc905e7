// Answers that travel in the confirmation of their request.
#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::enclosed_answers_test {

Bytes envelope_of(std::string_view sender, CallPart part, std::size_t bytes = 2'000) {
    return encode_topic_envelope(
        {.topic = "t", .sender = sender, .number = {}, .key = {}, .payload = Bytes(bytes), .part = part});
}

Outgoing to_b(Kind kind, Bytes message) {
    return {.to = Bench::member("b"), .message = std::move(message), .mode = SendMode::stream, .kind = kind};
}

// "b" asks us on a connection of its own.
struct Asked : Bench {
    Asked() { dial(); }

    void dial() {
        connection = StreamId{++host.streams};
        node.inbox().on_frame(now, connection, from, {});
        node.flush(now, host);
        token = decode_greeting(host.last_frame).value().token;
    }
    void send_batch(const std::vector<Record>& records, std::uint64_t fresh) {
        host.last_frame.clear();
        node.inbox().on_frame(now, connection, from, encode_frame(Batch{{token, fresh}, channel, records}));
        take_turn();
    }
    void ask(std::uint64_t fresh = token_inviting(small_answer_bytes, 1)) {
        send_batch({{1, {}, envelope({CallPart::request, 2}), 60s}}, fresh);
    }
    void reply(std::size_t bytes = 2'000) {
        Outgoing answer = to_b(Kind::answer, envelope_of("a", {CallPart::reply, 2}, bytes));
        answer.share = context.stream_quota.take("b", bytes);
        node.responder().answer(now, host.requests.back(), std::move(answer));
    }
    // Takes a turn, and returns whether its confirmation encloses an answer.
    bool encloses() {
        take_turn();
        const Confirmation confirmation = decode_confirmation(host.last_frame).value();
        CHECK(to_bytes(confirmation.statuses) == Bytes{0});
        token = confirmation.tokens.fresh;
        return !confirmation.answer.empty();
    }
    bool has_queued() { return node.outbox().has_any_up_to(every_message); }

    SocketAddress from;
    StreamId connection;
    std::uint64_t token = 0;
    std::uint64_t channel = 7;
};

TEST_CASE_METHOD(Asked, "a prompt answer travels in the confirmation, and needs no connection of ours") {
    ask();
    reply();
    CHECK(encloses());
    CHECK(host.streams == 1);
    CHECK(stats().user_messages_sent == 1);
    CHECK_FALSE(has_queued());
}

TEST_CASE_METHOD(Asked, "a confirmation does not wait for a late answer") {
    ask();
    CHECK_FALSE(encloses());
    CHECK(node.next_deadline() > now);
}

TEST_CASE_METHOD(Asked, "a caller that has not invited its answer gets none in the confirmation") {
    ask(1);
    reply();
    CHECK_FALSE(encloses());
    CHECK(has_queued());
}

TEST_CASE_METHOD(Asked, "an answer that must not be enclosed stays in the outbox") {
    std::size_t bytes = 2'000;
    SECTION("it is too large") { bytes = small_answer_bytes; }
    SECTION("the request came from another host") {
        from = SocketAddress::parse("192.0.2.1:1").value();
        dial();
    }
    SECTION("the node is about to leave") { ask(), node.begin_drain(now, now + 5s, now + 5s); }
    SECTION("the handler has posted before it") { ask(), node.send(now, to_b(Kind::message, message)); }
    SECTION("a packet waits") {
        ask();
        node.send(now, {.to = member("b"), .message = message, .mode = SendMode::packet});
    }
    if (host.requests.empty()) ask();
    reply(bytes);
    CHECK_FALSE(encloses());
    CHECK(has_queued());
}

TEST_CASE_METHOD(Asked, "a caller with the key gets its answer enclosed at any address") {
    REQUIRE(keys->add(Bytes(16, 1)));
    from = SocketAddress::parse("192.0.2.1:1").value();
    dial();
    ask();
    reply();
    CHECK(encloses());
}

TEST_CASE_METHOD(Asked, "a confirmation encloses no answer to another request") {
    ask();
    node.send(now, to_b(Kind::answer, envelope_of("a", {CallPart::reply, 4})));
    CHECK_FALSE(encloses());
}

TEST_CASE_METHOD(Asked, "an enclosed answer is sent again if it may have been lost") {
    ask();
    reply();
    REQUIRE(encloses());
    SECTION("the connection breaks") { node.inbox().on_closed(now, connection); }
    SECTION("the caller dials again") { dial(), ask(); }
    SECTION("the node begins to leave, however much later") {
        now += 25s;
        node.begin_drain(now, now + 5s, now + 5s);
    }
    take_turn();
    greet();
    CHECK(to_bytes(batch().tail()) == envelope_of("a", {CallPart::reply, 2}));
    CHECK(host.requests.size() == 1);
}

TEST_CASE_METHOD(Asked, "an enclosed answer is not sent again if nobody can be waiting for it") {
    ask();
    reply();
    REQUIRE(encloses());
    SECTION("the next batch has come") { send_batch({}, 1); }
    SECTION("its deadline has passed") { now += 60s; }
    SECTION("the caller is gone") { host.unlisted = "b"; }
    node.inbox().on_closed(now, connection);
    CHECK_FALSE(has_queued());
}

TEST_CASE_METHOD(Asked, "the answer for a caller that has dialed again does not take our old connection") {
    send(message);
    greet();
    confirm(StatusCode::accepted);
    ask();
    reply();
    REQUIRE(encloses());
    dial();
    ask();
    CHECK(host.closed == 1);
    greet();
    CHECK(to_bytes(batch().tail()) == envelope_of("a", {CallPart::reply, 2}));
}

TEST_CASE_METHOD(Asked, "the connection of another caller makes us send no answer again") {
    ask();
    reply();
    REQUIRE(encloses());
    channel = 8;
    dial();
    send_batch({}, 1);
    CHECK_FALSE(has_queued());
}

TEST_CASE_METHOD(Asked, "the failure of an enclosed answer's second copy is not counted") {
    ask();
    reply();
    REQUIRE(encloses());
    node.inbox().on_closed(now, connection);
    node.outbox().on_gone(now, "b", false);
    take_turn();
    CHECK(stats().posts_failed == 0);
}

// We ask "b".
struct Asking : Bench {
    void ask(std::size_t bytes = 2'000) {
        Outgoing request = to_b(Kind::request, envelope_of("a", {CallPart::request, 1}, bytes));
        request.operation = OpId{++calls};
        request.deadline = now + 60s;
        const Result<void> started = node.request(now, std::move(request));
        REQUIRE(started);
        take_turn();
    }
    Bytes answer(std::size_t bytes = 100) const {
        return envelope_of("b", {CallPart::reply, decode_topic_envelope(batch().tail()).value().part.call},
                           bytes);
    }
    void refuse() { confirm_with({}, StatusCode::no_handler); }
    void confirm_with(const Bytes& enclosed, StatusCode status = StatusCode::accepted) {
        const Bytes statuses{static_cast<std::uint8_t>(status)};
        const Bytes frame = encode_frame(Confirmation{{batch().tokens.fresh, 1}, statuses, enclosed});
        node.on_dialed_frame(now, StreamId{host.streams}, {}, frame, host.last_frame.size());
        take_turn();
    }
    std::size_t invited() const { return invited_bytes(batch().tokens.fresh); }

    std::uint64_t calls = 0;
};

TEST_CASE_METHOD(Asking, "an enclosed answer ends its call") {
    ask();
    greet();
    confirm_with(answer());
    CHECK(host.finished == std::vector<std::error_code>{Errc::ok});
    CHECK(host.closed == 0);
}

TEST_CASE_METHOD(Asking, "a request that is not alone invites no answer") {
    ask();
    greet();
    CHECK(invited() == small_answer_bytes);
    confirm_with({});
    ask();
    CHECK(invited() == 0);
}

TEST_CASE_METHOD(Asking, "a request invites no answer while its connection has other traffic") {
    node.send(now, to_b(Kind::answer, message));
    greet();
    confirm(StatusCode::accepted);
    ask();
    CHECK(invited() == 0);
    refuse();
    now += 1s;
    ask();
    CHECK(invited() == small_answer_bytes);
}

TEST_CASE_METHOD(Asking, "a connection that may have to make room invites no answer") {
    host.streams_allowed = 1;
    ask();
    greet();
    CHECK(invited() == 0);
}

TEST_CASE_METHOD(Asking, "a long request invites no answer") {
    ask(60'000);
    greet();
    for (int i = 0; i < 4; ++i) {
        now += host.last_method == CompressionMethod::none ? 100us : 1ms;
        refuse();
        ask(200'000);
    }
    CHECK(host.last_method == CompressionMethod::none);
    CHECK(batch().records.front().bytes_after == 0);
    CHECK(invited() == 0);
}

TEST_CASE_METHOD(Asking, "a confirmation that encloses anything but the invited answer is malformed") {
    ask();
    greet();
    confirm_with(GENERATE(true, false) ? answer(small_answer_bytes) : message);
    CHECK(host.finished == std::vector<std::error_code>{Errc::malformed_message});
    CHECK(host.messages == 0);
}

TEST_CASE_METHOD(Asking, "an enclosed answer that finds no room is asked for again by closing") {
    ask();
    greet();
    const Bytes flood = envelope_of("b", {}, context.limits.held_bytes);
    node.receiver().on_record(now, flood, {}, {.record = RecordId{1, 1}});
    confirm_with(answer());
    CHECK(host.finished.empty());
    CHECK(host.closed == 1);
}

TEST_CASE_METHOD(Asking, "only a swift link without compression invites a large answer") {
    const auto exchange = [&](Duration took) {
        now += took;
        refuse();
        ask(50'000);
    };
    ask(50'000);
    greet();
    exchange(1ms);
    CHECK(host.last_method == CompressionMethod::lzw);
    exchange(1ms);
    CHECK(host.last_method == CompressionMethod::none);
    CHECK(invited() == 0);
    exchange(100us);
    CHECK(invited() == large_answer_bytes);
    exchange(400us);
    CHECK(host.last_method == CompressionMethod::none);
    CHECK(invited() == 0);
}

TEST_CASE("the invitations have the documented bytes") {
    CHECK(token_inviting(16 << 10, 0x1122334455667789) == 0x1122334455665230);
    CHECK(token_inviting(128 << 10, 0x1122334455667789) == 0x1122334455665232);
    CHECK(invited_bytes(0x5231) == 0);
}

}  // namespace memberlist::messaging::enclosed_answers_test
