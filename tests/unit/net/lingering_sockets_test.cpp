// Which side closes the stream of a single message.
#include "net/lingering_sockets.hpp"

#include <asio/io_context.hpp>
#include <asio/read.hpp>

#include "support/eventually.hpp"
#include "unit/net/asio_sockets.hpp"
#include "unit/net/loopback_node.hpp"

namespace memberlist::net::lingering_sockets_test {
namespace {

using asio::ip::tcp;
using namespace std::chrono_literals;

struct Receiver {
    // Returns the receiver's end of a new connection, whose other end lingers.
    tcp::socket connect(LingeringSockets& lingering,
                        std::optional<LingeringSockets::SteadyTime> wanted_until = std::nullopt) {
        std::error_code error;
        Socket dialed = strand.open(AF_INET, Socket::Kind::stream, error);
        REQUIRE_FALSE(error);
        const auto is_connected = std::make_shared<bool>(false);
        dialed.connect(
            {.ip = IpAddress::parse("127.0.0.1").value(), .port = acceptor.local_endpoint().port()},
            {is_connected, [](void* flag, int) { *static_cast<bool*>(flag) = true; }});
        io.restart();
        while (!*is_connected) io.run_one();
        io.restart();
        lingering.add(std::move(dialed), wanted_until);
        return acceptor.accept();
    }

    asio::io_context io;
    const Strand strand = strand_of(io);
    tcp::acceptor acceptor{io, {asio::ip::address_v4::loopback(), 0}};
};

bool has_ended(tcp::socket& socket) {
    std::array<char, 1'024> bytes{};
    std::error_code error;
    socket.non_blocking(true);
    asio::read(socket, asio::buffer(bytes), error);
    return error == asio::error::eof;
}

bool ends(tcp::socket& socket) {
    return test::eventually([&] { return has_ended(socket); });
}

TEST_CASE("a socket lingers until its receiver closes, and then gives its place back") {
    Receiver receiver;
    LingeringSockets lingering(receiver.strand, 2, 1h);
    tcp::socket slow = receiver.connect(lingering);
    for (int i = 0; i < 3; ++i) {
        tcp::socket quick = receiver.connect(lingering);
        quick.shutdown(tcp::socket::shutdown_send);
        CHECK(test::eventually([&] {
            receiver.io.poll();
            return has_ended(quick);
        }));
    }
    CHECK_FALSE(has_ended(slow));
    lingering.close_all();
    receiver.io.run();
    CHECK(ends(slow));
}

TEST_CASE("lingering sockets are bounded in number and in time") {
    Receiver receiver;
    LingeringSockets lingering(receiver.strand, 1, 1h);
    tcp::socket older = receiver.connect(lingering);
    tcp::socket other = receiver.connect(lingering);
    CHECK(ends(older));
    CHECK_FALSE(has_ended(other));
    lingering.close_all();

    LingeringSockets briefly(receiver.strand, 1, 1ms);
    tcp::socket newer = receiver.connect(briefly);
    CHECK_FALSE(has_ended(newer));
    receiver.io.run();
    CHECK(ends(newer));
}

TEST_CASE("the socket of a reply lingers until its caller's deadline, and is then reset") {
    Receiver receiver;
    LingeringSockets lingering(receiver.strand, 2, 0s);
    const auto now = std::chrono::steady_clock::now();
    tcp::socket wanted = receiver.connect(lingering, now + 1h);
    tcp::socket unwanted = receiver.connect(lingering, now + 20ms);
    unwanted.non_blocking(true);
    std::error_code end;
    CHECK(test::eventually([&] {
        receiver.io.poll();
        std::array<char, 1> byte{};
        unwanted.read_some(asio::buffer(byte), end);
        return end != asio::error::would_block;
    }));
    CHECK(end == asio::error::connection_reset);
    CHECK_FALSE(has_ended(wanted));
    lingering.close_all();
    receiver.io.run();
    CHECK(ends(wanted));
}

TEST_CASE("send_reliable is done before its stream is closed") {
    Receiver receiver;
    test::LoopbackNode sender("a");
    Node to;
    to.address = {.ip = IpAddress::parse("127.0.0.1").value(),
                  .port = receiver.acceptor.local_endpoint().port()};
    // A starved test may look too late, so it has several tries.
    bool was_open = false;
    for (int i = 0; i < 5 && !was_open; ++i) {
        REQUIRE(sender->send_reliable(to, Bytes(10)));
        tcp::socket stream = receiver.acceptor.accept();
        was_open = !has_ended(stream);
    }
    CHECK(was_open);
}

}  // namespace
}  // namespace memberlist::net::lingering_sockets_test
