// How the debug tools find a node by its host name.
#include "node_client/stream_exchange.hpp"

#include "node_client/endpoints.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::tools {

TEST_CASE("a host without a port has that of memberlist nodes, and its IPv4 address comes first",
          "[tools][loopback]") {
    const auto addresses = resolve("localhost");
    REQUIRE(addresses);
    CHECK(addresses->front().to_string() == "127.0.0.1:7946");
}

TEST_CASE("if one address of a host refuses the connection, the next one is tried", "[tools][loopback]") {
    const frame::FrameConfig config;
    asio::io_context io;
    const asio::ip::tcp::endpoint any_port(asio::ip::address_v4::loopback(), 0);
    asio::ip::tcp::acceptor refusing(io, any_port.protocol());
    refusing.bind(any_port);  // it does not listen
    const asio::ip::tcp::acceptor listening(io, any_port);

    std::string failure;
    bool is_connected = false;
    const auto connect_to = [&](std::initializer_list<const asio::ip::tcp::acceptor*> acceptors) {
        std::vector<SocketAddress> addresses;
        for (const auto* acceptor : acceptors)
            addresses.push_back(socket_address(any_port.address(), acceptor->local_endpoint().port()));
        StreamExchange::Handlers handlers;
        handlers.request = [&](const SocketAddress&) {
            is_connected = true;
            io.stop();
            return Bytes{0};
        };
        handlers.on_failure = [&](const Error& why) { failure = why.message(); };
        std::make_shared<StreamExchange>(io, config, std::move(handlers))
            ->start(std::move(addresses), test::patience);
        io.restart();
        io.run();
    };
    connect_to({&refusing, &refusing});
    CHECK(failure == "Connection refused");
    CHECK_FALSE(is_connected);
    connect_to({&refusing, &listening});
    CHECK(is_connected);
}

}  // namespace memberlist::tools
