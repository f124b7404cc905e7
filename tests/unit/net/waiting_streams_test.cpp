// Streams that arrive faster than the node serves them.
#include "net/waiting_streams.hpp"

#include <asio/write.hpp>

#include "net/descriptor_limit.hpp"
#include "net/listener.hpp"
#include "support/eventually.hpp"
#include "unit/net/asio_sockets.hpp"
#include "unit/net/one_thread_room.hpp"
#include "unit/net/scripted_transport.hpp"
#include "wire/encode.hpp"

namespace memberlist::net::waiting_streams_test {
namespace {

using asio::ip::tcp;

// A node with one place for each source. Its clock stands still.
struct Receiver {
    explicit Receiver(std::shared_ptr<Transport> transport = nullptr) : list(start(std::move(transport))) {
        wire::encode_user_stream(Bytes(20'000), message);
    }
    Memberlist start(std::shared_ptr<Transport> transport) {
        Config config = Config::lan();
        config.name = "a";
        config.bind_host = "127.0.0.1";
        config.bind_port = 0;
        config.transport = std::move(transport);
        config.limits.accepted_streams_per_source = 1;
        config.on_event = [this](const Event& event) {
            arrived += std::holds_alternative<UserMessage>(event) ? 1 : 0;
        };
        return room.create(std::move(config));
    }
    tcp::socket connect() {
        tcp::socket socket(room.context);
        socket.connect(to_tcp_endpoint(list.bound_address()));
        return socket;
    }
    bool runs_until(FunctionRef<bool()> is_done) {
        return test::eventually([&] {
            room.poll();
            return is_done();
        });
    }

    int arrived = 0;
    Bytes message;
    test::OneThreadRoom room;
    Memberlist list;
};

TEST_CASE("waiting addresses take turns, and the one with the most streams gives way") {
    const IpAddress heavy = IpAddress::parse("10.0.0.1").value();
    const IpAddress light = IpAddress::parse("10.0.0.2").value();
    WaitingStreams<int> waiting(4);
    for (int i = 1; i <= 4; ++i) CHECK_FALSE(waiting.add(heavy, i));
    CHECK(waiting.add(light, 5) == 4);
    std::vector<int> admitted;
    for (std::size_t places = 1; places <= 4; ++places)
        waiting.admit([&](const IpAddress&) { return admitted.size() < places; },
                      [&](const int& stream) { admitted.push_back(stream); });
    CHECK(admitted == std::vector{1, 5, 2, 3});
    CHECK(waiting.empty());
}

TEST_CASE("waiting and accepted streams together take at most half of the descriptors") {
    CHECK(waiting_streams_max({}, 64) == 0);
    CHECK(waiting_streams_max({}, 1'024) == 256);
    CHECK(waiting_streams_max({}, 65'536) == 2'048);
    CHECK(fit_connections(1'024, 64) == 128);
    CHECK(fit_connections(1'024, 65'536) == 1'024);
    CHECK(waiting_streams_max({.connections_max = fit_connections(1'024, 4'096), .may_accept_more = true},
                              4'096) == 1'408);
}

TEST_CASE("messages on more sockets than there are places all arrive") {
    Receiver node;
    tcp::socket silent = node.connect();
    for (int i = 0; i < 10; ++i) {
        tcp::socket sender = node.connect();
        asio::write(sender, asio::buffer(node.message));
    }
    node.room.poll();
    CHECK(node.arrived == 0);
    silent.close();
    CHECK(node.runs_until([&] { return node.arrived == 10; }));
}

TEST_CASE("joins that all connect before any of them speaks are all served") {
    Receiver node;
    std::list<tcp::socket> joiners;
    while (joiners.size() < 20) joiners.push_back(node.connect());
    // The node takes the first, and then meets the next ones while all are silent.
    while (node.list.stats().streams_accepted == 0) node.room.context.run_one();
    Bytes request;
    wire::encode(wire::PushPull{.join = true, .nodes = {}, .user_state = {}}, request);
    for (tcp::socket& joiner : joiners) asio::write(joiner, asio::buffer(request));
    CHECK(node.runs_until([&] {
        return std::ranges::all_of(joiners, [](const tcp::socket& joiner) { return joiner.available() > 0; });
    }));
    CHECK(node.list.stats().drops.empty());
}

TEST_CASE("a sender that gets no place before it has written is told") {
    Receiver node;
    const tcp::socket silent = node.connect();
    tcp::socket refused = node.connect();
    REQUIRE(node.runs_until([&] { return !node.list.stats().drops.empty(); }));
    refused.wait(tcp::socket::wait_read);
    std::error_code error;
    refused.send(asio::buffer(node.message, 1), 0, error);
    CHECK(error);
}

TEST_CASE("messages on more streams of a transport than there are places all arrive") {
    const auto transport = std::make_shared<test::ScriptedTransport>();
    Receiver node(transport);
    std::list<StreamPort> streams;
    for (int i = 0; i < 10; ++i) {
        streams.push_back(
            transport->port->accepted(SocketAddress::parse("10.1.0.2:1").value(),
                                      std::make_unique<test::PipeEnd>(std::make_shared<test::Pipe>(), 1)));
        streams.back().received(BytesView(node.message).first(19'000));
    }
    for (StreamPort& stream : streams) {
        stream.received(BytesView(node.message).subspan(19'000));
        stream.closed({});
    }
    CHECK(node.runs_until([&] { return node.arrived == 10; }));
}

TEST_CASE("a listener takes several waiting connections in one turn, in order, but not all") {
    struct Arrivals final : Listener::Observer {
        void on_accepted(Socket, const SocketAddress& from) override { ports.push_back(from.port); }
        std::vector<std::uint16_t> ports;
    } arrivals;
    asio::io_context io;
    BoundSockets bound = bind_to_loopback(strand_of(io));
    std::vector<tcp::socket> dialed;
    std::vector<std::uint16_t> ports;
    for (int i = 0; i < 20; ++i) {
        dialed.emplace_back(io).connect(to_tcp_endpoint(bound.address));
        ports.push_back(dialed.back().local_endpoint().port());
    }
    const auto listener =
        std::make_shared<Listener>(strand_of(io), std::move(bound.listening), arrivals, Logger{});
    listener->start();
    io.run_one();
    CHECK(arrivals.ports.size() == 8);
    while (arrivals.ports.size() < ports.size()) io.run_one();
    CHECK(arrivals.ports == ports);
    listener->close();
    io.run();
}

}  // namespace
}  // namespace memberlist::net::waiting_streams_test
