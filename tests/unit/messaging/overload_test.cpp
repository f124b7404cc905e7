// The queue of deliveries, deadlines and addressees: the receiving side on a bad day.
#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::overload_test {

Delivery from(const std::string& sender, CallPart::Role role = CallPart::none, std::size_t bytes = 0) {
    return {{Bench::member(sender), "t", Bytes(bytes)}, {role, 2}};
}

TEST_CASE("senders take turns, and answers overtake all but their own sender's messages") {
    Deliveries queue(1'000);
    for (const char* const sender : {"b", "b", "c", "c"}) queue.add(from(sender));
    queue.add(from("d", CallPart::request));
    for (const char* const sender : {"b", "d", "e", "e"}) queue.add(from(sender, CallPart::reply));
    std::string order;
    TimePoint now;
    while (const auto next = queue.take(now)) {
        order += next->message.sender.name + (next->part.is_answer() ? "! " : " ");
        now += next->part.is_answer() ? 1ms : 10ms;
    }
    CHECK(order == "d! b e! e! c d b c b! ");
}

TEST_CASE("packets do not wait behind their sender's batch") {
    Deliveries queue(1'000);
    for (std::uint64_t number = 1; number <= 3; ++number) {
        Delivery held = from("b");
        held.record = {7, number};
        queue.add(std::move(held));
    }
    queue.add(from("b", CallPart::request));
    queue.add(from("b", CallPart::reply));
    for (const auto role : {CallPart::reply, CallPart::none, CallPart::request})
        CHECK(queue.take({}).value().part.role == role);
}

TEST_CASE("what one sender has sent can be taken out of turn, in its order") {
    Deliveries queue(1'000);
    Delivery background = from("c");
    background.traffic = Traffic::background;
    queue.add(std::move(background));
    for (const auto role : {CallPart::reply, CallPart::none, CallPart::request}) {
        for (const char* const sender : {"b", "c", "d"}) queue.add(from(sender, role));
    }
    for (const auto role : {CallPart::reply, CallPart::none, CallPart::request}) {
        const Delivery next = queue.take_of("c").value();
        CHECK((next.message.sender.name == "c" && next.part.role == role));
    }
    CHECK_FALSE(queue.take_of("c"));
    CHECK(queue.size() == 7);
}

TEST_CASE("slow handlers need more of a request's time for its way back") {
    Deliveries queue(1'000);
    queue.add(from("b"));
    CHECK_FALSE(queue.is_too_late(700ms, 2s));
    for (int i = 0; i < 9; ++i) queue.note_handler(TimePoint(i * 200ms));
    CHECK(queue.is_too_late(700ms, 2s));
    queue.take({});
    CHECK_FALSE(queue.is_too_late(1ms, 2s));
    queue.add(from("b"));
    CHECK_FALSE(queue.is_too_late(700ms, 2s));
}

TEST_CASE("background traffic does not wait behind the application's") {
    Deliveries queue(1'000);
    queue.add(from("b"));
    Delivery background = from("b");
    background.traffic = Traffic::background;
    queue.add(std::move(background));
    CHECK(queue.take({}).value().traffic == Traffic::background);
}

TEST_CASE_METHOD(Bench, "a preface says nothing about the packet of another sender") {
    UserMessage preface{encode_preface({"b", "former", message.size()}),
                        SocketAddress::parse("10.0.0.9:1").value()};
    UserMessage packet{message, {}};
    node.receiver().on_user_message(now, preface);
    node.receiver().on_user_message(now, packet);
    take_turn();
    CHECK(host.messages == 1);
}

TEST_CASE_METHOD(Bench, "a repeat brings the deadline that its packet lacked") {
    receive_request(2, std::nullopt);
    accept();
    receive_next({{1, 1ms, envelope({CallPart::request, 2}), 1s}});
    now += 1s;
    take_turn();
    CHECK(host.requests.empty());
}

TEST_CASE("a sender that fills the queue of deliveries does not block the others") {
    Deliveries queue(1'000);
    queue.add(from("b", CallPart::none, 500));
    for (int round = 0; round < 2; ++round) {
        REQUIRE(queue.has_room(from("b", CallPart::none, 500)));
        queue.add(from("b", CallPart::none, 500));
        CHECK_FALSE(queue.has_room(from("b", CallPart::none, 1)));
        CHECK(queue.has_room(from("c", CallPart::none, 1)));
        queue.take({});
    }
}

TEST_CASE_METHOD(Bench, "a batch is confirmed only after its handlers, and outlives its connection") {
    accept();
    CHECK(receive_next({{1, {}, message}, {2, {}, message}}).empty());
    node.deliver_next(now);
    CHECK(flush_verdicts().empty());
    now += Inbox::confirm_within;
    CHECK(flush_verdicts() == Bytes{0, 7});
    CHECK(receive_next({{2, {}, {}}}).empty());
    node.inbox().on_closed(now, StreamId{1});
    take_turn();
    CHECK(host.messages == 2);
}

TEST_CASE_METHOD(Bench, "a message on a connection waits at its sender while the queue is full") {
    Bytes large = message;
    large.resize(600'000);
    accept();
    receive_next({{1, {}, large}, {2, {}, large}, {3, {}, message}});
    take_turn();
    CHECK(flush_verdicts() == Bytes{0, 9});
    receive_next({{2, {}, large}, {3, {}, message}});
    take_turn();
    CHECK(host.messages == 3);
}

TEST_CASE_METHOD(Bench, "pieces must fit together") {
    const BytesView whole = message;
    accept();
    CHECK(receive_next({{1, {}, whole.first(5), {}, 0, whole.size() - 5}}) == Bytes{8});
    const std::size_t offset = GENERATE(5U, 6U);
    receive_next({{1, {}, whole.subspan(offset), {}, offset, 0}});
    take_turn();
    CHECK(host.messages == 6 - offset);
    CHECK(host.closed == offset - 5);
}

TEST_CASE_METHOD(Bench, "the room for pieces is bounded, and returns when a message is given up") {
    const Record first{1, {}, message, {}, 0, 600'000};
    accept();
    CHECK(receive_next({first}) == Bytes{8});
    const bool is_given_up = GENERATE(false, true);
    if (is_given_up) receive_next({});
    accept();
    CHECK(receive_next({first}).at(0) == (is_given_up ? 8 : 9));
}

TEST_CASE_METHOD(Bench, "a request for the former node at our address is not handled") {
    receive_request(2, 1s, "former");
    UserMessage unaddressed{envelope({CallPart::request, 4}), {}};
    node.receiver().on_user_message(now, unaddressed);
    take_turn();
    REQUIRE(host.requests.size() == 1);
    CHECK(host.requests[0].call == 4);
}

TEST_CASE_METHOD(Bench, "a request past its deadline is not handled, answered or drained") {
    receive_request(2, 1s);
    take_turn();
    CHECK(node.next_deadline() == now + 1s);
    accept();
    receive_next({{1, {}, envelope({CallPart::request, 4}), 1s}});
    node.begin_drain(now, now + 1h, now + 1h);
    CHECK_FALSE(node.is_drained(now));
    CHECK(stats().requests_unanswered == 2);
    now += 1s;
    node.responder().fail(now, host.requests.at(0), StatusCode::failed);
    take_turn();
    CHECK((host.requests.size() == 1 && host.packets == 0 && host.streams == 1));
    CHECK((stats().requests_expired == 2 && stats().requests_unanswered == 0));
    CHECK(stats().posts_failed == 0);
    CHECK(node.is_drained(now));
}

TEST_CASE_METHOD(Bench, "a leave waits for the handlers of what has arrived") {
    UserMessage packet{message, {}};
    node.receiver().on_user_message(now, packet);
    node.begin_drain(now, now + 1h, now + 1h);
    CHECK_FALSE(node.is_drained(now));
    take_turn();
    CHECK(node.is_drained(now));
}

TEST_CASE_METHOD(Bench, "a request at its last moment makes way, and so do those of a member that is gone") {
    receive_request(2, 1s);
    receive_request(4, 1min);
    now += 950ms;
    node.deliver_next(now);
    CHECK(stats().requests_refused == 1);
    node.on_gone(now, NodeLeft{member("b")});
    take_turn();
    CHECK(host.requests.empty());
}

TEST_CASE_METHOD(Bench, "a request in the name of a member that has left waits for its return") {
    NodeLeft left{member("b")};
    left.graceful = true;
    host.unlisted = "b";
    node.on_gone(now, left);
    UserMessage last_message{message, {}};
    node.receiver().on_user_message(now, last_message);
    receive_request(2, 1min);
    take_turn();
    CHECK(host.messages == 1);
    CHECK(host.requests.empty());
    host.unlisted.clear();
    node.receiver().on_joined(now, "b");
    take_turn();
    CHECK(host.requests.size() == 1);
}

TEST_CASE_METHOD(Bench,
                 "a leave gives up a post that is on its way, but not one that waits for its handler") {
    const bool has_arrived = GENERATE(false, true);
    node.send(now, {.to = member("b"), .message = message, .mode = SendMode::stream});
    greet();
    if (has_arrived) confirm(StatusCode::held);
    node.begin_drain(now, now, now);
    node.end_drain(now);
    CHECK(node.lost_posts() == (has_arrived ? 0 : 1));
    CHECK(stats().posts_failed == (has_arrived ? 0 : 1));
}

TEST_CASE_METHOD(Bench, "a leave that runs out of time still sends the answers that it has") {
    receive_request(2, 1min);
    take_turn();
    send(message);
    node.begin_drain(now, now, now);
    Outgoing reply{member("b"), envelope({CallPart::reply, 2}), SendMode::stream, Kind::answer};
    reply.share = context.stream_quota.take("b", reply.message.size());
    node.responder().answer(now, host.requests.at(0), std::move(reply));
    node.end_drain(now);
    CHECK(host.finished == std::vector{make_error_code(Errc::shutting_down)});
    greet();
    REQUIRE(batch().records.size() == 1);
    CHECK(decode_topic_envelope(batch().records[0].envelope).value().part.role == CallPart::reply);
}

TEST_CASE_METHOD(Bench, "a pool of workers that tell no timeout is served, although each waits for seconds") {
    std::uint64_t call = 0;
    for (int worker = 0; worker < 100; ++worker) receive_request(call += 2, std::nullopt);
    for (int answered = 0; answered < 500; ++answered) {
        node.deliver_next(now);
        now += 30ms;
        receive_request(call += 2, std::nullopt);
    }
    CHECK((host.requests.size() == 500 && stats().requests_refused == 0));
}

TEST_CASE_METHOD(Bench, "only a request that was never sent ends with unknown_node when its member is gone") {
    const auto ask = [&](std::uint64_t operation) {
        REQUIRE(node.request(now, {.to = member("b"),
                                   .message = envelope({CallPart::stream_request, 1}),
                                   .mode = SendMode::stream,
                                   .kind = Kind::request,
                                   .deadline = now + 1min,
                                   .operation = OpId{operation}}));
    };
    ask(1);
    greet();
    ask(2);
    take_turn();
    NodeLeft event{member("b")};
    event.graceful = GENERATE(true, false);
    node.on_gone(now, event);
    now += 1s;
    take_turn();
    CHECK(host.finished == std::vector<std::error_code>{Errc::unknown_node, Errc::no_response});
}

TEST_CASE_METHOD(Bench, "at twice the capacity, the excess is refused at once, and never handled") {
    const auto timeout = GENERATE(std::optional<Duration>(2s), std::optional<Duration>());
    std::map<std::uint64_t, TimePoint> accepted;
    std::uint64_t refused = 0;
    for (std::uint64_t call = 2; call <= 8'000; call += 2) {
        const auto before = stats().requests_refused;
        receive_request(call, timeout);
        if (stats().requests_refused == before) accepted[call] = now;
        if (stats().requests_refused > before) refused = call;
        if (call % 4 != 0) continue;
        node.deliver_next(now);
        now += 10ms;
        REQUIRE(host.requests.size() == call / 4);
        REQUIRE(now - accepted.at(host.requests.back().call) <= timeout.value_or(30s) / 2 + 20ms);
    }
    take_turn();
    REQUIRE(refused != 0);
    receive_request(refused, timeout);
    take_turn();
    CHECK(host.requests.size() == accepted.size());
    receive_request(9'000, 1ms);
    receive_request(9'002, 1ms);
    take_turn();
    CHECK(host.requests.size() == accepted.size() + 2);
}

TEST_CASE("a cleared queue of deliveries has all of its room again") {
    Deliveries queue(1'000);
    queue.add(from("b", CallPart::none, 900));
    queue.add(from("c", CallPart::reply));
    REQUIRE_FALSE(queue.has_room(from("d", CallPart::none, 200)));
    CHECK(queue.clear() == 1);
    CHECK(queue.size() == 0);
    queue.add(from("b"));
    CHECK(queue.has_room(from("d", CallPart::none, 200)));
}

}  // namespace memberlist::messaging::overload_test
