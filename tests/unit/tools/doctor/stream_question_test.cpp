// How the doctor reads the answers of a node, and of anything else that listens at its address.
#include "doctor/stream_question.hpp"

#include <array>
#include <asio/co_spawn.hpp>
#include <asio/write.hpp>

#include "node_client/endpoints.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

StreamReply ask(asio::io_context& io, const asio::ip::tcp::endpoint& peer, Duration timeout) {
    const frame::FrameConfig config;
    std::vector<SocketAddress> addresses{socket_address(peer.address(), peer.port())};
    StreamReply reply;
    asio::co_spawn(io, ask_for_members(io, config, std::move(addresses), timeout),
                   [&](const std::exception_ptr&, StreamReply got) {
                       reply = std::move(got);
                       io.stop();
                   });
    io.run();
    return reply;
}

// Asks a peer for its members. It reads the question, sends these bytes and closes the connection,
// or stays silent without them.
StreamReply ask_peer(const std::optional<Bytes>& answer, Duration timeout = test::patience) {
    asio::io_context io;
    asio::ip::tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});
    asio::ip::tcp::socket peer(io);
    std::array<char, 1024> question{};
    acceptor.async_accept(peer, [&](std::error_code) {
        peer.async_read_some(asio::buffer(question), [&](std::error_code, std::size_t) {
            if (!answer) return;
            asio::write(peer, asio::buffer(*answer));
            peer.close();
        });
    });
    return ask(io, acceptor.local_endpoint(), timeout);
}

Bytes encoded(const wire::StreamMessage& message) {
    Bytes bytes;
    wire::encode(message, bytes);
    return bytes;
}

TEST_CASE("the list of a node is read without members that no node would accept",
          "[tools][doctor][loopback]") {
    const IpAddress ip = IpAddress::parse("10.0.0.1").value();
    const Bytes versions{1, 5, 2, 0, 0, 0};
    const wire::PushNodeState good{.name = "a",
                                   .address = ip.wire_bytes(),
                                   .port = 7946,
                                   .meta = {},
                                   .incarnation = 3,
                                   .state = 1,
                                   .versions = BytesView(versions)};
    wire::PushNodeState unknown_state = good;
    unknown_state.name = "b";
    unknown_state.state = 4;
    wire::PushNodeState short_versions = good;
    short_versions.name = "c";
    short_versions.versions = BytesView(versions).first(5);
    const StreamReply reply = ask_peer(encoded(
        wire::PushPull{.join = false, .nodes = {good, unknown_state, short_versions}, .user_state = {}}));
    REQUIRE(reply.answer == StreamAnswer::understood);
    REQUIRE(reply.view);
    REQUIRE(reply.view->size() == 1);
    const auto& [name, entry] = *reply.view->begin();
    CHECK(name == "a");
    CHECK(entry.address.to_string() == "10.0.0.1:7946");
    CHECK(entry.state == NodeState::suspect);
    CHECK(entry.incarnation == 3);
}

TEST_CASE("a refused connection and one that is reset are told apart from others",
          "[tools][doctor][loopback]") {
    asio::io_context io;
    asio::ip::tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});
    const auto address = acceptor.local_endpoint();
    acceptor.async_accept([](std::error_code, asio::ip::tcp::socket peer) {
        peer.set_option(asio::socket_base::linger(true, 0));  // makes close() reset the connection
    });
    CHECK(ask(io, address, test::patience).answer == StreamAnswer::closed);
    acceptor.close();
    io.restart();
    CHECK(ask(io, address, test::patience).answer == StreamAnswer::refused);
}

#ifdef __linux__  // Other systems do not drop dials at a queue of this length.
TEST_CASE("a lost dial does not pass for a blocked port", "[tools][doctor][loopback]") {
    // The system repeats after a second. If this machine is too busy to dial in time, try again.
    CHECK(test::eventually([] {
        asio::io_context io;
        asio::ip::tcp::acceptor acceptor(io, asio::ip::tcp::v4());
        acceptor.bind({asio::ip::address_v4::loopback(), 0});
        acceptor.listen(0);
        asio::ip::tcp::socket filler(io);
        filler.connect(acceptor.local_endpoint());
        asio::steady_timer first_dial_is_lost(io, 50ms);
        first_dial_is_lost.async_wait([&](std::error_code) { acceptor.accept(); });
        return ask(io, acceptor.local_endpoint(), 800ms).answer == StreamAnswer::silent;
    }));
}
#endif

TEST_CASE("whatever else a peer does has a meaning", "[tools][doctor][loopback]") {
    CHECK(ask_peer(Bytes{}).answer == StreamAnswer::closed);
    CHECK(ask_peer(std::nullopt, 50ms).answer == StreamAnswer::silent);
    CHECK(ask_peer(to_bytes("HTTP/1.1 400 Bad Request\r\n\r\n")).answer == StreamAnswer::not_memberlist);
    CHECK(ask_peer(encoded(wire::Ack{.seq_no = 1, .payload = {}})).answer == StreamAnswer::not_memberlist);
    CHECK(ask_peer(encoded(wire::ErrorReply{"no"})).answer == StreamAnswer::other_key);
}

}  // namespace
}  // namespace memberlist::tools
