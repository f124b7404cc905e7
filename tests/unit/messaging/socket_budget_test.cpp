// All members share the budget for packets.
#include "messaging/socket_budget.hpp"

#include "unit/messaging/bench.hpp"

namespace memberlist::messaging::socket_budget_test {

struct Sender : Bench {
    // Sends `each` messages of this size to each of the members, and returns how many were packets.
    std::size_t packets_of(Kind kind, int members, int each, std::size_t bytes) {
        const Bytes payload(bytes);
        const CallPart part = kind == Kind::request ? CallPart{CallPart::request, 2} : CallPart();
        for (int i = 0; i < members * each; ++i) {
            Outgoing next{
                member("m" + std::to_string(first_member + i % members)),
                encode_topic_envelope(
                    {.topic = "t", .sender = "a", .number = {}, .key = {}, .payload = payload, .part = part}),
                SendMode::automatic, kind};
            next.deadline = now + 1min;
            if (kind == Kind::request) {
                next.operation = OpId{++operations};
                node.request(now, std::move(next)).value();
            } else {
                node.send(now, std::move(next));
            }
        }
        for (int turn = 0; turn < 20; ++turn) take_turn();  // each sends only some
        return std::exchange(host.packets, 0);
    }

    int first_member = 0;
    std::uint64_t operations = 0;
};

TEST_CASE_METHOD(Sender, "a burst to many members fills at most half of a stock send buffer") {
    const std::size_t packets = packets_of(Kind::message, 30, 10, 1'000);
    CHECK(packets >= 60);
    CHECK(packets * 2'304 <= 212'992);  // what Linux charges for each
    now += socket_budget::drain_time;
    first_member = 30;
    CHECK(packets_of(Kind::message, 30, 5, 50) == 150);
}

TEST_CASE_METHOD(Sender, "a lone message stays a packet beside a burst to another member") {
    CHECK(packets_of(Kind::message, 1, 500, 1'000) == Peer::burst_packets);
    first_member = 1;
    CHECK(packets_of(Kind::message, 1, 1, 1'000) == 1);
}

TEST_CASE_METHOD(Sender, "the replies of all members share our socket, until their calls end or are late") {
    CHECK(packets_of(Kind::request, 10, 50, 16) == 70);
    SECTION("they end") {
        for (std::uint64_t id = 1; id <= operations; ++id) REQUIRE(node.cancel(OpId{id}));
    }
    SECTION("they are late") {
        now += 200ms;
        take_turn();
    }
    first_member = 10;
    CHECK(packets_of(Kind::request, 10, 50, 16) == 70);
}

TEST_CASE_METHOD(Sender, "a member's only request stays a packet, however many members are asked") {
    CHECK(packets_of(Kind::request, 120, 1, 16) == 120);
    CHECK(packets_of(Kind::request, 120, 1, 16) == 0);
}

TEST_CASE_METHOD(Sender, "large requests fill a member's socket sooner than small ones") {
    CHECK(packets_of(Kind::request, 1, 100, 1'050) == 15);
    for (std::uint64_t id = 2; id <= operations; ++id) REQUIRE(node.cancel(OpId{id}));
    CHECK(packets_of(Kind::request, 1, 100, 16) == 59);
}

}  // namespace memberlist::messaging::socket_budget_test
