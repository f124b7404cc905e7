// How the doctor tells late answers from lost ones.
#include "doctor/ping_log.hpp"

#include <asio/co_spawn.hpp>

#include "doctor/member_pinger.hpp"
#include "node_client/endpoints.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

using Answerer = PingLog::Answerer;
using Time = PingLog::Time;

// The log of a member that has answered a first question in 1 ms.
PingLog log_of_running_member() {
    PingLog log;
    log.on_answer(log.on_sent(log.open(Answerer::member), Time()), Time(1ms));
    return log;
}

// Sends a question at 0 s, 1 s and 2 s, and returns the sequence numbers.
std::vector<std::uint32_t> ask_three_times(PingLog& log, Answerer answerer = Answerer::member) {
    const std::uint32_t question = log.open(answerer);
    return {log.on_sent(question, Time(0s)), log.on_sent(question, Time(1s)),
            log.on_sent(question, Time(2s))};
}

TEST_CASE("late answers are no loss, and only the first is reported", "[tools][doctor]") {
    PingLog log = log_of_running_member();
    const auto attempts = ask_three_times(log);
    CHECK(log.on_answer(attempts[0], Time(5s)) == 2U);
    CHECK(log.count().lost() == 0);
    for (const std::size_t i : {2U, 0U, 1U, 2U}) CHECK_FALSE(log.on_answer(attempts[i], Time(5s)));
    CHECK(log.slowest_answer() == 5s);
    CHECK(log.fastest_answer() == 1ms);
    CHECK(log.count().sent == 3);
    CHECK(log.count().lost() == 0);
    CHECK(log.count().gaps == 0);
}

TEST_CASE("lost attempts do not pass for a delay", "[tools][doctor]") {
    PingLog log = log_of_running_member();
    CHECK(log.on_answer(ask_three_times(log)[2], Time(2002ms)));
    CHECK(log.slowest_answer() == 2ms);
    CHECK(log.count().sent == 3);
    CHECK(log.count().lost() == 2);
    CHECK(log.count().gaps == 1);
    log.on_answer(ask_three_times(log)[1], Time(1001ms));
    CHECK(log.count().gaps == 2);
}

TEST_CASE("the silence of a member that is starting or has stopped is no loss", "[tools][doctor]") {
    PingLog log;
    CHECK(log.on_answer(ask_three_times(log)[2], Time(2001ms)));
    ask_three_times(log);
    CHECK(log.count().sent == 0);
}

TEST_CASE("an answer that needed another node makes the member neither slow nor lossy", "[tools][doctor]") {
    PingLog log = log_of_running_member();
    CHECK(log.on_answer(ask_three_times(log, Answerer::member_and_other)[2], Time(5s)));
    CHECK(log.slowest_answer() == 1ms);
    CHECK(log.count().sent == 0);
}

TEST_CASE("an answer to an attempt that was not sent is ignored", "[tools][doctor]") {
    PingLog log = log_of_running_member();
    const auto attempts = ask_three_times(log);
    for (const std::uint32_t seq_no : {0U, attempts[2] + 1, 0xffff'ffffU})
        CHECK_FALSE(log.on_answer(seq_no, Time(3s)));
    CHECK(log.count().sent == 0);
}

TEST_CASE("the log of pings forgets the oldest of too many questions", "[tools][doctor]") {
    PingLog log;
    std::vector<std::uint32_t> sent(1'025);
    for (std::uint32_t& seq_no : sent) seq_no = log.on_sent(log.open(Answerer::member), {});
    CHECK_FALSE(log.on_answer(sent[0], {}));
    CHECK(log.on_answer(sent[1], {}));
}

TEST_CASE("attempts share the timeout, and the first waits for a round trip", "[tools][doctor]") {
    CHECK(wait_after_attempt(0, 16, 0ms, 2s) == 125ms);
    CHECK(wait_after_attempt(0, 16, 400ms, 2s) == 500ms);
    CHECK(wait_after_attempt(1, 16, 400ms, 2s) == 100ms);
    CHECK(wait_after_attempt(0, 4, 3s, 2s) == 1250ms);
    CHECK(wait_after_attempt(3, 4, 3s, 2s) == 250ms);
}

// A pinger, and a socket in the place of its member.
struct SilentMember {
    explicit SilentMember(Duration timeout, const transports::Route& route = {})
        : pinger(io, {config, timeout, accusations, route}, member) {}

    static SocketAddress address_of(const asio::ip::udp::socket& socket) {
        return socket_address(socket.local_endpoint().address(), socket.local_endpoint().port());
    }

    // Waits for the next ping, and returns its sender.
    asio::ip::udp::endpoint receive() {
        Bytes packet(1'500);
        asio::ip::udp::endpoint sender;
        socket.receive_from(asio::buffer(packet), sender);
        return sender;
    }

    asio::io_context io;
    asio::ip::udp::socket socket{io, {asio::ip::address_v4::loopback(), 0}};
    const ObservedMember member{.name = "a", .address = address_of(socket)};
    const frame::FrameConfig config;
    std::set<Accusation> accusations;
    MemberPinger pinger;
};

TEST_CASE("the doctor hears a member that answers after it has given up", "[tools][doctor][loopback]") {
    SilentMember paused(16ms);
    const auto resume = [&](const std::exception_ptr&, bool is_answered) {
        CHECK_FALSE(is_answered);
        Bytes ack;
        wire::encode(wire::Ack{.seq_no = PingLog::attempts_max, .payload = {}}, ack);
        paused.socket.send_to(asio::buffer(ack), paused.receive());
    };
    asio::co_spawn(paused.io, paused.pinger.ping("a", [&] { paused.io.stop(); }), resume);
    paused.io.run_for(test::patience);
    CHECK(paused.pinger.log().slowest_answer() > 16ms);
}

TEST_CASE("the doctor repeats a ping before it gives up", "[tools][doctor][loopback]") {
    SilentMember silent(16ms);
    asio::co_spawn(silent.io, silent.pinger.ping("a"),
                   [&](const std::exception_ptr&, bool) { silent.io.stop(); });
    silent.io.run_for(test::patience);
    for (int attempt = 0; attempt < 16; ++attempt) {
        REQUIRE(test::eventually([&] { return silent.socket.available() > 0; }));
        silent.receive();
    }
    CHECK(silent.socket.available() == 0);
}

TEST_CASE("the doctor repeats no packet over a transport without UDP", "[tools][doctor][loopback]") {
    SilentMember silent(16ms, {.framing = transports::Framing::dskit});
    asio::co_spawn(silent.io, silent.pinger.ping("a"),
                   [&](const std::exception_ptr&, bool) { silent.io.stop(); });
    silent.io.run_for(test::patience);
    // The log takes answers only to attempts that were sent.
    PingLog log = silent.pinger.log();
    CHECK_FALSE(log.on_answer(PingLog::attempts_max + 1, {}));
    CHECK(log.on_answer(PingLog::attempts_max, {}));
}

}  // namespace
}  // namespace memberlist::tools
