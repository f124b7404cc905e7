// How the doctor tells late answers from lost ones.
#include "doctor/ping_log.hpp"

#include <asio/co_spawn.hpp>

#include "doctor/member_pinger.hpp"
#include "probe/endpoints.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

// Question 1 was sent at 0 s, 1 s and 2 s.
PingLog log_of_three_attempts(PingLog::Answerer answerer = PingLog::Answerer::member) {
    PingLog log;
    for (const auto time : {0s, 1s, 2s}) log.on_sent(1, answerer, PingLog::Time(time));
    return log;
}

TEST_CASE("an answer after the timeout is late, and is reported once", "[tools][doctor]") {
    PingLog log = log_of_three_attempts();
    log.on_timeout(1);
    CHECK_FALSE(log.has_late_answer());
    CHECK(log.on_answer(1, PingLog::Time(5s)));
    for (int copy = 0; copy < 4; ++copy) CHECK_FALSE(log.on_answer(1, PingLog::Time(6s)));
    CHECK(log.has_late_answer());
    CHECK(log.slowest_answer() == 5s);
}

TEST_CASE("lost attempts do not pass for a delay", "[tools][doctor]") {
    PingLog log = log_of_three_attempts();
    CHECK_FALSE(log.on_answer(1, PingLog::Time(2001ms)));
    CHECK(log.slowest_answer() == 1ms);
    CHECK_FALSE(log.has_late_answer());
}

TEST_CASE("a late answer that waited for another node does not make the member slow", "[tools][doctor]") {
    PingLog log = log_of_three_attempts(PingLog::Answerer::member_and_other);
    log.on_timeout(1);
    CHECK(log.on_answer(1, PingLog::Time(5s)));
    CHECK_FALSE(log.has_late_answer());
    CHECK(log.slowest_answer() == 0s);
}

TEST_CASE("the log of pings forgets the oldest of too many questions", "[tools][doctor]") {
    PingLog log;
    for (std::uint32_t seq_no = 1; seq_no <= 1'025; ++seq_no) {
        log.on_sent(seq_no, PingLog::Answerer::member, {});
        log.on_timeout(seq_no);
    }
    CHECK_FALSE(log.on_answer(1, {}));
    CHECK(log.on_answer(2, {}));
}

TEST_CASE("the doctor hears a member that answers after it has given up", "[tools][doctor][loopback]") {
    asio::io_context io;
    asio::ip::udp::socket paused(io, {asio::ip::address_v4::loopback(), 0});
    const auto address = paused.local_endpoint();
    const ObservedMember member{.name = "a", .address = socket_address(address.address(), address.port())};
    const frame::FrameConfig config;
    std::set<Accusation> accusations;
    MemberPinger pinger(io, {config, 3ms, accusations}, member);
    const auto resume = [&](const std::exception_ptr&, bool is_answered) {
        CHECK_FALSE(is_answered);
        Bytes packet(1'500);
        asio::ip::udp::endpoint sender;
        paused.receive_from(asio::buffer(packet), sender);
        Bytes ack;
        wire::encode(wire::Ack{.seq_no = 1, .payload = {}}, ack);
        paused.send_to(asio::buffer(ack), sender);
    };
    asio::co_spawn(io, pinger.ping("a", [&] { io.stop(); }), resume);
    io.run_for(test::patience);
    CHECK(pinger.log().has_late_answer());
}

}  // namespace
}  // namespace memberlist::tools
