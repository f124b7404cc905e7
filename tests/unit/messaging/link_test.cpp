// Paths, evidence and progress: the sending side on a bad day.
#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::link_test {

TEST_CASE("the path of a message follows from facts about it and its link") {
    using enum Kind;
    using enum Reach;
    constexpr Path packet = Path::packet;
    constexpr Path stream = Path::stream;
    constexpr MessageFacts last_answer{.kind = answer, .is_last_copy = true};
    constexpr MessageFacts crowded_request{.kind = request, .overrun = Overrun::their_socket};
    struct Row {
        const char* rule;
        MessageFacts message;
        LinkFacts link;
        Path right;
    };
    for (const Row& row : std::initializer_list<Row>{
             {"a datagram goes to its address, even ours", {datagram}, {self}, packet},
             {"a message to ourselves stays here", {message, SendMode::packet}, {self}, Path::local},
             {"a repeat takes the connection", {repeat}, {packets_only}, stream},
             {"Go would handle a repeat twice", {repeat}, {one_shot_streams}, Path::none},
             {"the author may choose a stream", {message, SendMode::stream}, {packets_only}, stream},
             {"or a packet", {message, SendMode::packet}, {.is_congested = true}, packet},
             {"a large message needs a stream", {.fit = Fit::too_large}, {packets_only}, stream},
             {"a lone request takes a packet", {request}, {}, packet},
             {"and is not worth a dial", {request}, {dialable}, packet},
             {"a crowd of requests is", crowded_request, {dialable}, stream},
             {"a request goes around a stalled link", crowded_request, {stalled}, packet},
             {"a last answer takes the connection", last_answer, {dialable}, stream},
             {"and also goes around a stalled link", last_answer, {stalled}, Path::both},
             {"a small answer is not worth a stream to Go", last_answer, {one_shot_streams}, packet},
             {"a burst waits for the connection", {}, {.reach = stalled, .is_congested = true}, stream},
             {"unless TCP is blocked", {}, {.reach = packets_only, .is_congested = true}, packet},
             {"or no stream is free",
              {},
              {.reach = dialable, .can_have_stream = false, .is_congested = true},
              packet},
             {"our socket must have room", {.overrun = Overrun::our_socket}, {dialable}, stream},
             {"but that closes no other connection",
              {.overrun = Overrun::our_socket},
              {.reach = dialable, .can_have_stream = false},
              packet},
             {"a message does not overtake", {}, {.has_queued_messages = true}, stream},
             {"a request may", {request}, {.has_queued_messages = true}, packet},
             {"a queued message stays queued", {.is_queued = true}, {stalled}, stream},
             {"a packet must have room for its preface",
              {.fit = Fit::without_preface},
              {.reads_prefaces = true},
              stream},
             {"if the member reads that", {.fit = Fit::without_preface}, {}, packet},
             {"tables keep no connections", {.traffic = Traffic::background}, {.is_congested = true}, packet},
             {"but their answers may use one",
              {.kind = answer, .traffic = Traffic::background, .is_last_copy = true},
              {},
              stream}}) {
        INFO(row.rule);
        CHECK(choose_path(row.message, row.link) == row.right);
    }
}

TEST_CASE("what speaks against a member is forgotten when it may have been replaced") {
    Capabilities member;
    member.on_hang_up_confirmed();
    member.on_requests_ignored();
    REQUIRE((member.lacks_connections() && member.ignores_requests()));
    SECTION("a new incarnation") { member.on_renewed(); }
    SECTION("its end") { member.on_gone(); }
    SECTION("a greeting") { member.on_greeting(1); }
    SECTION("a failure, and an answer") {
        member.on_connection_failed();
        member.on_request_or_answer();
    }
    CHECK_FALSE(member.lacks_connections());
    CHECK_FALSE(member.ignores_requests());
}

TEST_CASE("a refused dial keeps bursts in packets for five seconds, and longer only if it recurs") {
    Capabilities member;
    Link link(member, 500ms);
    TimePoint now{1h};
    for (const Duration avoided : {5s, 10s, 20s, 40s, 60s}) {
        link.on_dialed(now);
        link.on_closed(now, std::make_error_code(std::errc::connection_refused));
        now += avoided;
        CHECK(link.reach(now - 1ms) == Reach::packets_only);
        CHECK(link.reach(now) == Reach::dialable);
    }
}

TEST_CASE_METHOD(Bench, "a proxy that hangs up for a dead member is not taken for Go") {
    send(message);
    for (int i = 0; i < 4; ++i) {
        hang_up();
        end_ping(Errc::no_response);
    }
    take_turn();
    CHECK(host.one_shots == 0);
    CHECK(host.finished == std::vector{make_error_code(Errc::no_response)});
}

TEST_CASE_METHOD(Bench, "a member lacks connections if it answers between hang-ups, also after a rollback") {
    const bool is_rollback = GENERATE(false, true);
    if (is_rollback) {
        send(message);
        greet();
        confirm(StatusCode::accepted);
        node.outbox().on_closed(now, StreamId{host.streams}, Errc::stream_closed);
    }
    send(message);
    for (int i = 0; i < (is_rollback ? 4 : 1); ++i) {
        hang_up();
        CHECK(host.one_shots == 0);
        end_ping(Errc::ok);
    }
    hang_up();
    CHECK(host.one_shots == 1);
}

TEST_CASE_METHOD(Bench, "a one-shot stream is wanted until the deadline that its caller has told") {
    send(message);
    hang_up();
    end_ping(Errc::ok);
    hang_up();
    REQUIRE(host.one_shots == 1);
    CHECK_FALSE(host.last_wanted_until);

    const auto timeout = GENERATE(std::optional<Duration>(2s), std::optional<Duration>());
    const TimePoint asked = now;
    receive_request(1, timeout);
    take_turn();
    Outgoing reply{member("b"), message, SendMode::stream, Kind::answer};
    reply.share = context.stream_quota.take("b", message.size());
    node.responder().answer(now, host.requests.at(0), std::move(reply));
    take_turn();
    REQUIRE(host.one_shots == 2);
    CHECK(host.last_wanted_until == (timeout ? std::optional(asked + *timeout) : std::nullopt));
}

TEST_CASE_METHOD(Bench, "only a member that has shown that it reads prefaces gets them") {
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
    greet();
    const Preface preface = ask(OpId{2});
    CHECK(preface.addressee == "b");
    CHECK(preface.time_left.value_or(0s) == 3s);
    CHECK(stats().requests_open == 2);
    CHECK(decode_topic_envelope(host.last_preface).value().part.role == CallPart::reply);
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
    confirm(StatusCode::accepted);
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
        confirm(record.bytes_after > 0 ? StatusCode::piece : StatusCode::accepted);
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
        confirm(StatusCode::piece);
        node.outbox().on_closed(now, StreamId{host.streams}, Errc::stream_closed);
        now += 100ms;
    }
    take_turn();
    CHECK(host.finished == std::vector{make_error_code(Errc::stream_closed)});
}

TEST_CASE_METHOD(Bench, "a greeting without the mark of the format gets no batch") {
    send(message);
    greet(1);
    CHECK_FALSE(decode_batch(host.last_frame, 1));
    CHECK(host.closed == 1);
}

TEST_CASE_METHOD(Bench, "a send outlasts a full queue and a long wait for its handler") {
    send(message);
    greet();
    for (int i = 0; i < 40; ++i) {
        confirm(i < 20 ? StatusCode::full : StatusCode::held);
        now += 1s;
        take_turn();
        CHECK(batch().records.at(0).envelope.empty() == (i >= 20));
    }
    CHECK(host.finished.empty());
    confirm(StatusCode::accepted);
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
        confirm(StatusCode::full);
        now += 1s;
        take_turn();
    }
    if (!is_answer_queued) {
        confirm(StatusCode::accepted);
        now += AnswerMemory::period;
    }
    const StatusCode status = is_answer_queued ? StatusCode::accepted : StatusCode::forgotten;
    CHECK(receive({{1, 2min, envelope({CallPart::request, 2})}}) == Bytes{static_cast<std::uint8_t>(status)});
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
        confirm(StatusCode::piece);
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
    CHECK(host.one_shots == 0);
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

TEST_CASE_METHOD(Bench, "one-shot streams to dead Go members leave places for live ones") {
    for (int i = 0; i < 10; ++i) {
        for (int k = 0; k < 20; ++k) node.send(now, {member(std::to_string(i)), message, SendMode::stream});
        hang_up();
        end_ping(Errc::ok);
        hang_up();
    }
    CHECK(host.one_shots == PeerCommons::doubtful_streams_max + 7);
}

TEST_CASE_METHOD(Bench, "dials of dead members leave places for a live one") {
    for (int i = 0; i < 200; ++i) node.send(now, {member(std::to_string(i)), message, SendMode::stream});
    for (int i = 0; i < 200; ++i, now += 10ms) take_turn();
    CHECK(host.streams - host.closed == PeerCommons::doubtful_streams_max);
    while (node.next_deadline() <= now) take_turn();
    send(message);
    greet();
    confirm(StatusCode::accepted);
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
