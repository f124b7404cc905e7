// Nodes over both transports, and what peers that stall or flood can cost them.
#include <fcntl.h>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>
#include <asio/write.hpp>

#include "memberlist/asio.hpp"
#include "transports/framing.hpp"
#include "transports/outbound.hpp"
#include "unit/net/hand_clock.hpp"
#include "unit/transports/test_nodes.hpp"
#include "wire/encode.hpp"

namespace memberlist::transports::tcp_transport_test {
namespace {

using asio::ip::tcp;

// A peer that does only what the test says.
class RawPeer {
public:
    explicit RawPeer(const TestNode& node, BytesView bytes = {}) {
        socket_.connect(endpoint_of(node.list.bound_address()));
        send(bytes);
    }
    void send(BytesView bytes) {
        std::error_code closed_early;
        asio::write(socket_, asio::buffer(bytes.data(), bytes.size()), closed_early);
    }
    void end() { socket_.close(); }
    bool is_dropped() {
        std::array<char, 1> byte{};
        std::error_code error;
        socket_.read_some(asio::buffer(byte), error);
        return static_cast<bool>(error);
    }

private:
    asio::io_context io_;
    tcp::socket socket_{io_};
};

// The frame of a user message.
Bytes message_frame(Framing framing, std::size_t bytes, const char* from = "127.0.0.1:1") {
    Bytes packet(1 + bytes, 'x');
    packet.front() = 8;
    return packet_frame(framing, SocketAddress::parse(from).value(), packet).value();
}

TEST_CASE("nodes join, ping, send and leave over each transport") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    const Authority authority;
    const auto tls = GENERATE(false, true) ? Tls::create(authority.issue("node")).value() : nullptr;
    TestNode a("a", framing, tls);
    TestNode b("b", framing, tls);
    REQUIRE_FALSE(b.join(a));
    for (int i = 0; i < 5; ++i) CHECK(a.list.ping(b.list.local_node()));
    CHECK(b.list.send_best_effort(a.list.local_node(), Bytes(60'000)));
    CHECK(a.notes("message of 60000 bytes"));
    CHECK(b.list.send_reliable(a.list.local_node(), Bytes(3'000'000)));
    CHECK(a.notes("message of 3000000 bytes"));
    CHECK(b.list.leave());
    CHECK(test::eventually([&] { return a.list.member_count() == 1; }));
    CHECK(a.list.stats().drops.empty());
    CHECK(b.list.stats().drops.empty());
}

TEST_CASE("a guest of dskit takes a packet of 11 MiB, and passes it on") {
    const TestNode a("a", dskit_config(nullptr, patient));
    TestNode b("b", dskit_config(nullptr, patient));
    REQUIRE_FALSE(b.join(a));
    RawPeer(a, message_frame(Framing::dskit, 11 << 20)).end();
    CHECK(b.notes("message of 11534336 bytes"));
    CHECK(test::eventually([&] { return a.list.stats().relayed_messages == 1; }));
    RawPeer(a, message_frame(Framing::dskit, 17 << 20)).end();
    CHECK(a.notes("see limits.packet_bytes"));
}

TEST_CASE("a packet that is passed on to several peers is held once") {
    TransportLimits limits = patient;
    limits.held_bytes = 4'400'000;
    const TestNode a("a", dskit_config(nullptr, limits));
    std::list<TestNode> peers;
    for (const char* name : {"b", "c", "d", "e", "f", "g"}) {
        Config config = dskit_config(nullptr, patient);
        config.relay = {};
        REQUIRE_FALSE(peers.emplace_back(name, config).join(a));
    }
    REQUIRE(test::eventually([&] { return a.list.member_count() == 7; }));
    RawPeer(a, message_frame(Framing::dskit, 1'000'000)).end();
    for (const TestNode& peer : peers) CHECK(peer.notes("message of 1000000 bytes"));
}

TEST_CASE("streams that wait for a place stay unread, and then arrive") {
    Config config = dskit_config(nullptr, patient);
    config.clock = std::make_shared<test::HandClock>();
    config.limits.accepted_streams_per_source = 1;
    config.limits.held_bytes = 1 << 20;
    const TestNode node("a", config);
    const auto stream_of = [](std::size_t bytes) {
        Bytes stream = to_bytes(stream_opening(Framing::dskit));
        wire::encode_user_stream(Bytes(bytes), stream);
        return stream;
    };
    RawPeer busy(node, BytesView(stream_of(30'000)).first(20'000));
    // Each packet takes the node's thread a turn, in which it also reads the streams.
    const auto let_it_read = [&](std::size_t first, std::size_t end) {
        for (std::size_t i = first; i < end; ++i) {
            RawPeer(node, message_frame(Framing::dskit, i)).end();
            REQUIRE(node.notes("message of " + std::to_string(i) + " bytes"));
        }
    };
    let_it_read(1, 10);
    const auto sender = std::async(std::launch::async, [&] { RawPeer(node, stream_of(900'000)).end(); });
    let_it_read(10, 60);
    busy.end();
    CHECK(node.notes("message of 900000 bytes"));
}

TEST_CASE("Alertmanager's frames may arrive merged or in pieces") {
    const TestNode node("a", Framing::alertmanager, nullptr);
    Bytes bytes;
    for (const std::size_t size : {11U, 12U, 13U})
        append(bytes, message_frame(Framing::alertmanager, size, "[::]:9094"));
    RawPeer peer(node, BytesView(bytes).first(bytes.size() - 5));
    CHECK(node.notes("message of 11 bytes from 127.0.0.1:9094\nmessage of 12 bytes"));
    peer.send(BytesView(bytes).last(5));
    CHECK(node.notes("message of 13 bytes"));
}

TEST_CASE("the address in a frame does not get a packet past the allowed sources") {
    Config config = dskit_config(nullptr, patient);
    config.allowed_sources = {{IpNetwork::parse("10.0.0.0/8").value()}};
    const TestNode node("a", config);
    RawPeer(node, message_frame(Framing::dskit, 5, "10.0.0.1:7946")).end();
    CHECK(test::eventually([&] { return node.drops(Errc::refused_by_policy) == 1; }));
}

TEST_CASE("a connection that stalls within a frame is closed and named") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    const TestNode node("a", framing, nullptr, {.timeout = std::chrono::milliseconds(1)});
    CHECK(RawPeer(node, BytesView(message_frame(framing, 100)).first(GENERATE(0U, 50U))).is_dropped());
    CHECK(node.notes("because it stalled"));
    CHECK(test::eventually([&] { return node.drops(Errc::timed_out) == 1; }));
}

TEST_CASE("at a limit on connections, the oldest silent one makes room") {
    TransportLimits limits = patient;
    const bool is_per_source = GENERATE(false, true);
    (is_per_source ? limits.connections_per_source : limits.connections) = 3;
    const TestNode node("a", Framing::alertmanager, nullptr, limits);
    RawPeer member(node, message_frame(Framing::alertmanager, 1));
    REQUIRE(node.notes("message of 1 bytes"));
    RawPeer oldest(node);
    const RawPeer second(node);
    const RawPeer newest(node, message_frame(Framing::alertmanager, 2));
    CHECK(oldest.is_dropped());
    CHECK(node.notes(is_per_source ? "TransportLimits::connections_per_source\n"
                                   : "TransportLimits::connections\n"));
    CHECK(node.notes("message of 2 bytes"));
    member.send(message_frame(Framing::alertmanager, 3));
    CHECK(node.notes("message of 3 bytes"));
}

TEST_CASE("connections that idle after a packet keep no join out") {
    TransportLimits limits = patient;
    limits.connections = 2;
    const TestNode node("a", Framing::alertmanager, nullptr, limits);
    RawPeer oldest(node, message_frame(Framing::alertmanager, 1));
    REQUIRE(node.notes("message of 1 bytes"));
    const RawPeer second(node, message_frame(Framing::alertmanager, 2));
    REQUIRE(node.notes("message of 2 bytes"));
    CHECK_FALSE(TestNode("b", Framing::alertmanager, nullptr).join(node));
    CHECK(oldest.is_dropped());
}

TEST_CASE("packets come from the address that their node is bound to, and no child inherits a socket") {
    Config config = alertmanager_config(nullptr, patient);
    config.bind_host = "127.0.0.2";
    const auto inheritable = [] {
        int count = 0;
        for (int descriptor = 0; descriptor < 256; ++descriptor)
            count += ::fcntl(descriptor, F_GETFD) == 0 ? 1 : 0;
        return count;
    };
    const int before = inheritable();
    TestNode sender("a", config);
    const TestNode receiver("b", Framing::alertmanager, nullptr);
    REQUIRE(sender.list.send_best_effort(receiver.list.local_node(), Bytes(1)));
    CHECK(receiver.notes("from " + sender.list.bound_address().to_string()));
    CHECK(inheritable() == before);
}

TEST_CASE("above the limit on held bytes, the largest incomplete packet goes") {
    TransportLimits limits = patient;
    limits.held_bytes = 50'000;
    const TestNode node("a", Framing::dskit, nullptr, limits);
    RawPeer small(node, message_frame(Framing::dskit, 100));
    CHECK(RawPeer(node, message_frame(Framing::dskit, 60'000)).is_dropped());
    CHECK(node.notes("TransportLimits::held_bytes"));
    small.end();
    CHECK(node.notes("message of 100 bytes"));
}

TEST_CASE("a peer that never answers the handshake delays no other, and its queue is bounded") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    const Authority authority;
    const auto tls = Tls::create(authority.issue("node")).value();
    TransportLimits limits = patient;
    limits.held_bytes = 1'000'000;
    TestNode a("a", framing, tls, limits);
    const TestNode b("b", framing, tls);
    asio::io_context io;
    const tcp::acceptor deaf(io, {asio::ip::address_v4::loopback(), 0});
    Node stalled = b.list.local_node();
    stalled.address = address_of(deaf.local_endpoint());
    Bytes noise(50'000);
    std::generate(noise.begin(), noise.end(), [state = 1U]() mutable {
        return static_cast<std::uint8_t>((state = state * 1'664'525 + 1'013'904'223) >> 24);
    });
    for (int i = 0; i < 10; ++i) REQUIRE(a.list.send_best_effort(stalled, noise));
    CHECK(a.notes("packet not sent: too much waits"));
    CHECK(a.list.ping(b.list.local_node()));
}

TEST_CASE("a packet that is not sent is reported with the limit that it met") {
    const Authority authority;
    std::string reported;
    asio::io_context io;
    const tcp::acceptor deaf(io, {asio::ip::address_v4::loopback(), 0});
    Channel channel{.tls = Tls::create(authority.issue("node")).value(), .limits = patient};
    channel.limits.connections = 1;
    channel.on_drop = [&](const SocketAddress&, const Error& why) {
        reported += why.message();
        io.stop();
    };
    const auto outbound = std::make_shared<Outbound>(io.get_executor(), channel);
    const int packets = GENERATE(2, 1'025);
    for (int i = 0; i < packets; ++i) outbound->send(address_of(deaf.local_endpoint()), Bytes(1));
    io.run_for(test::patience);
    INFO(reported);
    const char* const limit = packets == 2 ? "TransportLimits::connections" : "1024 packets already wait";
    CHECK(reported.find(limit) != std::string::npos);
    outbound->close();
    io.restart();
    io.run_for(test::patience);
}

// Without TLS, these would keep the node's own thread from ending.
TEST_CASE("a node ends, and frees its port, while peers keep connections open") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    Config config;
    config.transport = make_transport(framing, nullptr, patient);
    config.bind_host = "127.0.0.77";  // where no other test can take the port once it is free
    TestNode a("a", std::move(config));
    const TestNode b("b", framing, nullptr);
    REQUIRE_FALSE(a.join(b));
    RawPeer within_packet(a, BytesView(message_frame(framing, 100)).first(50));
    RawPeer within_stream(a, stream_opening(framing));
    REQUIRE(a.list.ping(b.list.local_node()));
    a.list.shutdown();
    CHECK(within_packet.is_dropped());
    CHECK(within_stream.is_dropped());
    asio::io_context io;
    CHECK_NOTHROW(tcp::acceptor(io, endpoint_of(a.list.bound_address())));
}

TEST_CASE("a node on the application's executor uses a transport, too") {
    const TestNode a("a", dskit_config(nullptr, patient));
    Config config = dskit_config(nullptr, patient);
    config.name = "b";
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.tcp_timeout = test::patience;
    asio::thread_pool pool(2);
    Memberlist b = Memberlist::create_on(pool.get_executor(), std::move(config)).value();
    CHECK(b.join({a.list.bound_address().to_string()}));
    CHECK(b.send_best_effort(a.list.local_node(), Bytes(7)));
    CHECK(a.notes("message of 7 bytes"));
    b.shutdown();
    pool.join();
}

TEST_CASE("the last packets leave before the end, but a peer that stalls does not hold it up") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    const Authority authority;
    const auto tls = Tls::create(authority.issue("node")).value();
    const TestNode node("a", framing, tls);
    asio::io_context io;
    const tcp::acceptor deaf(io, {asio::ip::address_v4::loopback(), 0});
    const auto outbound = std::make_shared<Outbound>(
        io.get_executor(),
        Channel{.framing = framing, .tls = tls, .limits = {.timeout = std::chrono::hours(1)}});
    const bool stalls = GENERATE(false, true);
    const SocketAddress to = stalls ? address_of(deaf.local_endpoint()) : node.list.bound_address();
    REQUIRE_FALSE(outbound->post(to, std::make_shared<SharedFrame>(message_frame(framing, 7))));
    outbound->close_within(stalls ? Duration(std::chrono::milliseconds(1)) : std::chrono::hours(1));
    io.run_for(test::patience);
    CHECK(io.stopped());
    CHECK((stalls || node.notes("message of 7 bytes")));
}

TEST_CASE("a transport serves one node, on a free port, with positive limits") {
    Config config = dskit_config();
    const TestNode first("a", config);
    config.name = "b";
    CHECK_THAT(Memberlist::create(config).error().detail, Catch::Contains("a transport of its own"));
    config.bind_host = "127.0.0.1";
    config.bind_port = first.list.bound_address().port;
    config.transport = make_transport(Framing::dskit);
    CHECK(Memberlist::create(config).error().code == Errc::bind_failed);
    config.transport = make_transport(Framing::dskit, nullptr, {.connections = 0});
    CHECK(Memberlist::create(config).error().code == Errc::invalid_argument);
}

}  // namespace
}  // namespace memberlist::transports::tcp_transport_test
