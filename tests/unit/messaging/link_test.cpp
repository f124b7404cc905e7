// Paths, evidence and progress: the sending side on a bad day.
#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::link_test {

// One letter for each Reach: self, connected, dialable, stalled, packets_only, single_streams.
std::string paths(Kind kind, SendMode mode, Pressure pressure) {
    std::string letters;
    for (int reach = 0; reach < 6; ++reach)
        letters += std::string_view("lpsb-").at(
            static_cast<std::size_t>(choose_path(kind, mode, pressure, static_cast<Reach>(reach))));
    return letters;
}

TEST_CASE("the path of a message follows from its kind, its mode, the pressure and the link") {
    using enum SendMode;
    CHECK(paths(Kind::datagram, packet, Pressure::high) == "pppppp");
    CHECK(paths(Kind::repeat, stream, Pressure::none) == "lssss-");
    for (const Kind kind : {Kind::message, Kind::request, Kind::answer}) {
        CHECK(paths(kind, packet, Pressure::high) == "lppppp");
        CHECK(paths(kind, stream, Pressure::none) == "lsssss");
        CHECK(paths(kind, automatic, Pressure::none) == "lppppp");
        CHECK(paths(kind, automatic, Pressure::some) == "lspppp");
    }
    CHECK(paths(Kind::message, automatic, Pressure::high) == "lssspp");
    CHECK(paths(Kind::request, automatic, Pressure::high) == "lssppp");
    CHECK(paths(Kind::answer, automatic, Pressure::high) == "lssbpp");
}

TEST_CASE_METHOD(Bench, "a proxy that hangs up for a dead member is not taken for Go") {
    send(message);
    for (int i = 0; i < 4; ++i) {
        hang_up();
        end_ping(Errc::no_response);
    }
    take_turn();
    CHECK(host.singles == 0);
    CHECK(host.finished == std::vector{make_error_code(Errc::no_response)});
}

TEST_CASE_METHOD(Bench, "a member lacks connections if it answers between hang-ups, also after a rollback") {
    const bool is_rollback = GENERATE(false, true);
    if (is_rollback) {
        send(message);
        greet();
        confirm(Verdict::accepted);
        node.outbox().on_closed(now, StreamId{host.streams}, Errc::stream_closed);
    }
    send(message);
    for (int i = 0; i < (is_rollback ? 4 : 1); ++i) {
        hang_up();
        CHECK(host.singles == 0);
        end_ping(Errc::ok);
    }
    hang_up();
    CHECK(host.singles == 1);
}

TEST_CASE_METHOD(Bench, "a single stream is wanted until the deadline that its caller has told") {
    send(message);
    hang_up();
    end_ping(Errc::ok);
    hang_up();
    REQUIRE(host.singles == 1);
    CHECK_FALSE(host.last_wanted_until);

    const auto timeout = GENERATE(std::optional<Duration>(2s), std::optional<Duration>());
    const TimePoint asked = now;
    receive_request(1, timeout);
    take_turn();
    Outgoing reply{member("b"), message, SendMode::stream, Kind::answer};
    reply.share = context.stream_quota.take("b", message.size());
    node.responder().answer(now, host.requests.at(0), std::move(reply));
    take_turn();
    REQUIRE(host.singles == 2);
    CHECK(host.last_wanted_until == (timeout ? std::optional(asked + *timeout) : std::nullopt));
}

TEST_CASE_METHOD(Bench, "only a member that has shown that it reads prefaces gets them") {
    const bool is_extended = GENERATE(false, true);
    const auto ask = [&](OpId id) {
        REQUIRE(node.request(now, {.to = member("b"),
                                   .message = envelope({CallPart::request, 1}),
                                   .mode = SendMode::automatic,
                                   .kind = Kind::request,
                                   .deadline = now + 3s,
                                   .operation = id}));
        take_turn();
        return decode_preface(host.last_preface).value_or(Preface{});
    };
    CHECK(ask(OpId{1}).addressee.empty());
    greet(is_extended ? extended_run(1) : 1);
    const Preface preface = ask(OpId{2});
    CHECK(preface.addressee == (is_extended ? "b" : ""));
    CHECK(preface.time_left.value_or(0s) == (is_extended ? 3s : 0s));
    CHECK(stats().requests_open == 2);
    if (is_extended) CHECK(decode_topic_envelope(host.last_preface).value().part.role == CallPart::reply);
}

TEST_CASE_METHOD(Bench, "a silent connection is dialed again, with growing patience, and then given up") {
    send(message);
    for (const Duration patience : {2s, 4s, 8s, 16s}) {
        greet();
        CHECK(batch().records.size() == 1);
        now += patience;
        take_turn();
        CHECK(host.closed == host.streams - 1);
        CHECK(host.finished.empty());
        REQUIRE(node.next_deadline() < now + 10ms);
        now += 10ms;
        take_turn();
        now += 100ms;
    }
    CHECK(host.closed == 4);
    CHECK(host.finished == std::vector{make_error_code(Errc::timed_out)});
}

TEST_CASE_METHOD(Bench, "a connection that goes silent before its greeting is dialed again") {
    const bool has_stream_timed_out = GENERATE(false, true);
    send(message);
    take_turn();
    node.outbox().on_frame(now, StreamId{host.streams}, {});
    now += 1s;
    take_turn();
    CHECK(node.next_deadline() == now + 1s);
    if (has_stream_timed_out) node.outbox().on_closed(now, StreamId{host.streams}, Errc::timed_out);
    now += 1s;
    take_turn();
    REQUIRE(host.streams == 2);
    greet();
    confirm(Verdict::accepted);
    CHECK(host.finished == std::vector{make_error_code(Errc::ok)});
}

TEST_CASE_METHOD(Bench, "a large message goes in pieces that fit the speed of the link") {
    const Duration per_byte = GENERATE(Duration(1ns), Duration(20us));
    send(Bytes(15 << 20));
    greet();
    std::size_t pieces = 0;
    for (std::size_t sent = 0; sent < 15 << 20; ++pieces) {
        const Record record = batch().records.at(0);
        REQUIRE(record.bytes_before == sent);
        sent += record.envelope.size();
        now += per_byte * static_cast<int>(record.envelope.size());
        take_turn();
        confirm(record.bytes_after > 0 ? Verdict::piece : Verdict::accepted);
    }
    CHECK(pieces == (per_byte == 1ns ? 7 : 957));
    CHECK(host.streams == 1);
    CHECK(host.finished == std::vector{make_error_code(Errc::ok)});
}

TEST_CASE_METHOD(Bench, "pieces begin anew on each connection, but not forever") {
    send(Bytes(1 << 20));
    for (int i = 0; i < 4; ++i) {
        greet();
        CHECK(batch().records.at(0).bytes_before == 0);
        confirm(Verdict::piece);
        node.outbox().on_closed(now, StreamId{host.streams}, Errc::stream_closed);
        now += 100ms;
    }
    take_turn();
    CHECK(host.finished == std::vector{make_error_code(Errc::stream_closed)});
}

TEST_CASE_METHOD(Bench, "release 0.3 gets a large message whole") {
    send(Bytes(1 << 20));
    greet(1);
    CHECK(batch().dialect == Dialect::basic);
    CHECK(batch().records.at(0).envelope.size() == 1 << 20);
    now += 20s;
    take_turn();
    CHECK(host.closed == 0);
}

TEST_CASE_METHOD(Bench, "a send outlasts a full queue and a long wait for its handler") {
    send(message);
    greet();
    for (int i = 0; i < 40; ++i) {
        confirm(i < 20 ? Verdict::full : Verdict::held);
        now += 1s;
        take_turn();
        CHECK(batch().records.at(0).envelope.empty() == (i >= 20));
    }
    CHECK(host.finished.empty());
    confirm(Verdict::accepted);
    CHECK(host.finished == std::vector{make_error_code(Errc::ok)});
}

TEST_CASE_METHOD(Bench, "a request is remembered for as long as its answer waits for the link") {
    const bool is_answer_queued = GENERATE(false, true);
    receive_request(2, 10min);
    take_turn();
    Outgoing reply{member("b"), message, SendMode::stream, Kind::answer};
    reply.share = context.stream_quota.take("b", message.size());
    node.responder().answer(now, {context.hash("b"), 2}, std::move(reply));
    greet();
    for (int i = 0; i < 60; ++i) {
        confirm(Verdict::full);
        now += 1s;
        take_turn();
    }
    if (!is_answer_queued) {
        confirm(Verdict::accepted);
        now += AnswerMemory::period;
    }
    const Verdict verdict = is_answer_queued ? Verdict::accepted : Verdict::forgotten;
    CHECK(receive({{1, 2min, envelope({CallPart::request, 2})}}) ==
          Bytes{static_cast<std::uint8_t>(verdict)});
}

TEST_CASE_METHOD(Bench,
                 "the answer to a first request outlasts a slow link, but not a deadline that was told") {
    const bool is_told = GENERATE(false, true);
    receive_request(2, is_told ? std::optional<Duration>(40s) : std::nullopt);
    take_turn();
    node.responder().answer(now, host.requests.at(0),
                            {.to = member("b"),
                             .message = Bytes(4 << 20),
                             .mode = SendMode::stream,
                             .kind = Kind::answer,
                             .share = context.stream_quota.take("b", 1)});
    greet();
    for (int i = 0; i < 60 && !batch().records.empty(); ++i) {
        now += 1s;
        confirm(Verdict::piece);
    }
    CHECK(batch().records.empty() == is_told);
    CHECK(stats().requests_expired == (is_told ? 1 : 0));
}

TEST_CASE_METHOD(Bench, "an ack from before a failed dial is no evidence") {
    send(message);
    hang_up();
    end_ping(Errc::ok);
    take_turn();
    node.outbox().on_closed(now, StreamId{host.streams}, std::make_error_code(std::errc::connection_reset));
    hang_up();
    CHECK(host.singles == 0);
}

TEST_CASE_METHOD(Bench,
                 "pieces are small after a silence, and keep their connection while others wait for one") {
    send(Bytes(1 << 20));
    greet();
    now += 3s;
    greet();
    CHECK(batch().records.at(0).envelope.size() == Batches::bytes_min);
    for (int i = 0; i < 200; ++i) node.send(now, {member(std::to_string(i)), message, SendMode::stream});
    while (node.next_deadline() <= now) take_turn();
    node.outbox().on_frame(now, StreamId{2}, encode_frame(Confirmation{{batch().tokens.fresh, 1}, Bytes{8}}));
    take_turn();
    CHECK(batch().records.at(0).bytes_before == Batches::bytes_min);
}

TEST_CASE_METHOD(Bench, "a request that may have arrived does not fail as one that was not handled") {
    REQUIRE(node.request(now, {.to = member("b"),
                               .message = envelope({CallPart::request, 1}),
                               .mode = SendMode::stream,
                               .kind = Kind::request,
                               .deadline = now + 3s,
                               .operation = OpId{1}}));
    greet();
    node.outbox().on_closed(now, StreamId{1}, Errc::limit_exceeded);
    take_turn();
    CHECK(host.finished == std::vector{make_error_code(Errc::no_response)});
}

TEST_CASE_METHOD(Bench, "single streams to dead Go members leave places for live ones") {
    for (int i = 0; i < 10; ++i) {
        for (int k = 0; k < 20; ++k) node.send(now, {member(std::to_string(i)), message, SendMode::stream});
        hang_up();
        end_ping(Errc::ok);
        hang_up();
    }
    CHECK(host.singles == PeerCommons::doubtful_streams_max + 7);
}

TEST_CASE_METHOD(Bench, "dials of dead members leave places for a live one") {
    for (int i = 0; i < 200; ++i) node.send(now, {member(std::to_string(i)), message, SendMode::stream});
    for (int i = 0; i < 200; ++i, now += 10ms) take_turn();
    CHECK(host.streams - host.closed == PeerCommons::doubtful_streams_max);
    while (node.next_deadline() <= now) take_turn();
    send(message);
    greet();
    confirm(Verdict::accepted);
    CHECK(host.finished == std::vector{make_error_code(Errc::ok)});
}

TEST_CASE_METHOD(Bench, "a message to ourselves touches no network, and its send ends after the handler") {
    node.send(now, {.to = member("a"),
                    .message = message,
                    .mode = GENERATE(SendMode::packet, SendMode::stream, SendMode::automatic),
                    .operation = OpId{1}});
    take_turn();
    CHECK(host.finished.empty());
    take_turn();
    CHECK((host.messages == 1 && host.finished.size() == 1));
    CHECK((host.packets == 0 && host.streams == 0));
    CHECK(node.next_deadline() > now);
}

}  // namespace memberlist::messaging::link_test
