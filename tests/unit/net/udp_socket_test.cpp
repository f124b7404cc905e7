// Packets that a node cannot send, and packets that its socket loses.
#include "net/udp_socket.hpp"

#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>

#include "os/sockets.hpp"
#include "support/catch.hpp"
#include "support/log_recorder.hpp"
#include "unit/net/asio_sockets.hpp"

using namespace memberlist;
using namespace memberlist::net;

namespace {

std::vector<std::string> warnings_in(const test::LogRecorder& log) {
    std::vector<std::string> lines = log.lines;
    std::erase_if(lines, [](const std::string& line) { return !line.starts_with("[WARN]"); });
    return lines;
}

struct CountedDatagrams final : UdpSocket::Observer {
    void on_datagrams(std::span<const InboundDatagram> datagrams) override { count += datagrams.size(); }
    std::size_t count = 0;
};

}  // namespace

TEST_CASE("a node bound to one IP version is told to bind to ::, and one bound to :: is not") {
    const auto explained = [](const char* bound, const char* to, std::errc error) {
        return explain_other_family(*IpAddress::parse(bound), *IpAddress::parse(to),
                                    std::make_error_code(error));
    };
    const std::string advice = " address; bind it to :: to reach both IPv4 and IPv6";
    for (const char* bound : {"10.0.0.1", "0.0.0.0"})
        CHECK(explained(bound, "fd00::2", std::errc::address_family_not_supported) ==
              "this node is bound to an IPv4" + advice);
    CHECK(explained("fd00::1", "10.0.0.2", std::errc::invalid_argument) ==
          "this node is bound to an IPv6" + advice);

    CHECK(explained("::", "10.0.0.2", std::errc::network_unreachable) ==
          "this node is bound to ::, but its host has no route to this IPv4 address");
    CHECK(explained("::", "10.0.0.2", std::errc::operation_not_permitted).empty());
    CHECK(explained("::", "fd00::2", std::errc::network_unreachable).empty());
    CHECK(explained("10.0.0.1", "10.0.0.2", std::errc::network_unreachable).empty());
}

TEST_CASE("a node asks for a larger send buffer than a socket gets by itself") {
    struct Nobody final : UdpSocket::Observer {
        void on_datagrams(std::span<const InboundDatagram>) override {}
    } nobody;
    asio::io_context context;
    Socket bound = bind_to_loopback(strand_of(context)).udp;
    const auto handle = bound.handle();
    REQUIRE_FALSE(os::set_option(handle, SOL_SOCKET, SO_SNDBUF, 8'192));
    const UdpSocket socket(std::move(bound), nobody, Logger());
    int bytes = 0;
    socklen_t size = sizeof bytes;
    REQUIRE(::getsockopt(handle, SOL_SOCKET, SO_SNDBUF, reinterpret_cast<char*>(&bytes), &size) == 0);
    CHECK(bytes >= 212'992);
}

TEST_CASE("a node that cannot reach IPv6 addresses warns once") {
    struct Nobody final : UdpSocket::Observer {
        void on_datagrams(std::span<const InboundDatagram>) override {}
    } nobody;
    test::LogRecorder log;
    asio::io_context context;
    Socket bound = bind_to_loopback(strand_of(context)).udp;
    const auto socket = std::make_shared<UdpSocket>(std::move(bound), nobody, log.logger());
    const Bytes payload(10);
    const std::vector<OutboundDatagram> datagrams(2, {*SocketAddress::parse("[::1]:7946"), payload});
    std::vector<SocketAddress> refused;
    Counters counters;
    socket->send(datagrams, refused, counters);
    socket->close();
    CHECK(refused.size() == 2);
    CHECK(warnings_in(log).size() == 1);
    CHECK(log.count("[WARN] memberlist: cannot send packets to [::1]:7946: this node is bound to an IPv4 "
                    "address; bind it to :: to reach both IPv4 and IPv6") == 1);
}

TEST_CASE("a closed port is reported, and costs no datagram to an open one") {
    struct Reports final : UdpSocket::Observer {
        std::size_t received = 0;
        std::vector<SocketAddress> closed;
        void on_datagrams(std::span<const InboundDatagram> datagrams) override {
            received += datagrams.size();
        }
        void on_refused(const SocketAddress& to) override { closed.push_back(to); }
    } reports;
    test::LogRecorder log;
    asio::io_context context;
    const asio::ip::udp::endpoint any_port(asio::ip::address_v4::loopback(), 0);
    Socket bound = bind_to_loopback(strand_of(context)).udp;
    asio::ip::udp::socket deaf(context, any_port);
    deaf.connect(deaf.local_endpoint());  // keeps its port, but refuses all others
    const SocketAddress own = bound.local_address();
    const SocketAddress closed{own.ip, deaf.local_endpoint().port()};
    const auto socket = std::make_shared<UdpSocket>(std::move(bound), reports, log.logger());
    socket->report_refusals();
    const std::size_t expected =
        log.count("[WARN] memberlist: detect_closed_ports has no effect on this system") ? 0 : 2;
    socket->start();
    const Bytes payload(10);
    std::vector<SocketAddress> refused;
    Counters counters;
    for (const SocketAddress& to : {closed, own, closed, own})
        socket->send(std::vector<OutboundDatagram>{{to, payload}}, refused, counters);
    while (reports.received < 2 || reports.closed.size() < expected)
        REQUIRE(context.run_one_for(std::chrono::minutes(1)) == 1);
    socket->close();
    CHECK(refused.empty());
    CHECK(reports.closed == std::vector(expected, closed));
}

TEST_CASE("packets that the host refuses to send get one warning, with the system's error") {
    CountedDatagrams received;
    test::LogRecorder log;
    asio::io_context context;
    const auto socket =
        std::make_shared<UdpSocket>(bind_to_loopback(strand_of(context)).udp, received, log.logger());
    const Bytes payload(10);
    // The system sends nothing to port 0.
    const SocketAddress to{*IpAddress::parse("127.0.0.1"), 0};
    std::vector<SocketAddress> refused;
    Counters counters;
    socket->send(std::vector<OutboundDatagram>(3, {to, payload}), refused, counters);
    socket->close();
    CHECK(refused.size() == 3);
    const auto warnings = warnings_in(log);
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].starts_with(
        "[WARN] memberlist: this host refuses to send a UDP packet to 127.0.0.1:0: "));
    CHECK(warnings[0].find(std::make_error_code(std::errc::invalid_argument).message()) != std::string::npos);
}

TEST_CASE("packets that a full receive buffer has lost get one warning with their count") {
    CountedDatagrams received;
    test::LogRecorder log;
    asio::io_context context;
    Socket bound = bind_to_loopback(strand_of(context)).udp;
    const auto handle = bound.handle();
    const SocketAddress own = bound.local_address();
    const auto socket = std::make_shared<UdpSocket>(std::move(bound), received, log.logger());
    REQUIRE_FALSE(os::set_option(handle, SOL_SOCKET, SO_RCVBUF, 64 * 1024));
    socket->start();
    const Bytes payload(10);
    std::vector<SocketAddress> refused;
    Counters counters;
    std::size_t sent = 0;
    const auto lost = [&] { return os::dropped_datagrams(handle).value_or(0); };
    const auto send_burst = [&](std::size_t count) {
        socket->send(std::vector<OutboundDatagram>(count, {own, payload}), refused, counters);
        sent += count;
        while (received.count + lost() < sent) REQUIRE(context.run_one_for(std::chrono::minutes(1)) == 1);
    };
    send_burst(32);
    CHECK(warnings_in(log).empty());
    if (!os::dropped_datagrams(handle)) return socket->close();  // this system does not tell
    send_burst(1'000);
    const std::size_t missing = sent - received.count;
    send_burst(1'000);
    socket->close();
    const auto warnings = warnings_in(log);
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].starts_with("[WARN] memberlist: " + std::to_string(missing) +
                                  " packets were lost, because the UDP receive buffer was full"));
}
