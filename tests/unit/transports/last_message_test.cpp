// How the stream of a single message ends, and that TLS tickets do not cost the message.
#include <asio/io_context.hpp>
#include <asio/read.hpp>
#include <asio/ssl.hpp>
#include <asio/write.hpp>

#include "transports/framing.hpp"
#include "transports/link.hpp"
#include "transports/tls_contexts.hpp"
#include "unit/transports/test_nodes.hpp"
#include "wire/encode.hpp"

namespace memberlist::transports::last_message_test {
namespace {

using asio::ip::tcp;

struct Receiver {
    Node node() const {
        Node node;
        node.address = address_of(acceptor.local_endpoint());
        return node;
    }

    asio::io_context io;
    tcp::acceptor acceptor{io, {asio::ip::address_v4::loopback(), 0}};
};

Bytes stream_of(BytesView payload) {
    Bytes stream = to_bytes(stream_opening(Framing::dskit));
    wire::encode_user_stream(payload, stream);
    return stream;
}

TEST_CASE("over a transport, the receiver of a single message closes first") {
    Receiver receiver;
    TestNode sender("a", Framing::dskit, nullptr);
    REQUIRE(sender.list.send_reliable(receiver.node(), Bytes(10)));
    tcp::socket stream = receiver.acceptor.accept();
    Bytes bytes(1'024);
    std::error_code error;
    stream.non_blocking(true);
    asio::read(stream, asio::buffer(bytes), error);
    CHECK(error == asio::error::would_block);
    stream.shutdown(tcp::socket::shutdown_send);
    stream.non_blocking(false);
    asio::read(stream, asio::buffer(bytes), error);
    CHECK(error == asio::error::eof);
}

TEST_CASE(
    "a stream asks for no TLS ticket, and a late one does not cost the last message before a shutdown") {
    const Authority authority;
    const auto tls = Tls::create(authority.issue("node")).value();
    Receiver receiver;
    Config config = dskit_config(tls, patient);
    config.compression = CompressionMethod::none;
    TestNode sender("a", config);
    const Bytes payload(1'000'000);
    auto is_sent = std::async(std::launch::async, [&, to = receiver.node()] {
        const auto sent = sender.list.send_reliable(to, payload);
        sender.list.shutdown();
        return sent.has_value();
    });
    tcp::socket socket = receiver.acceptor.accept();
    asio::ssl::stream<tcp::socket&> stream(socket, TlsContexts::of(*tls).new_connection(nullptr));
    stream.handshake(asio::ssl::stream_base::server);
    CHECK(SSL_get_num_tickets(stream.native_handle()) == 0);
    // A sender that does not wait has ended by then.
    is_sent.wait_for(std::chrono::milliseconds(200));
    REQUIRE(SSL_new_session_ticket(stream.native_handle()) == 1);
    Bytes bytes(stream_of(payload).size());
    std::error_code error;
    stream.handshake(asio::ssl::stream_base::server, error);  // sends the ticket
    CHECK(asio::read(stream, asio::buffer(bytes), error) == bytes.size());
    socket.close();
    CHECK(is_sent.get());
}

TEST_CASE("the message of a TLS client that closes without reading arrives") {
    const Authority authority;
    const TlsOptions identity = authority.issue("node");
    const TestNode node("a", Framing::dskit, Tls::create(identity).value());
    asio::ssl::context context(GENERATE(asio::ssl::context::tlsv12, asio::ssl::context::tlsv13));
    context.use_certificate_chain_file(identity.certificate_file);
    context.use_private_key_file(identity.key_file, asio::ssl::context::pem);
    asio::io_context io;
    tcp::socket socket(io);
    socket.connect(endpoint_of(node.list.bound_address()));
    asio::ssl::stream<tcp::socket&> stream(socket, context);
    stream.handshake(asio::ssl::stream_base::client);
    asio::write(stream, asio::buffer(stream_of(Bytes(1'000'000))));
    socket.close();
    CHECK(node.notes("message of 1000000 bytes"));
}

}  // namespace
}  // namespace memberlist::transports::last_message_test
