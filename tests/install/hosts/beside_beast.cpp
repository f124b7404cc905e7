// A program with another version of Beast, which links memberlist::consul. Its Beast plays Consul,
// and ours reads the answer.
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <sstream>
#include <thread>

#include "serf/consul.hpp"
#include "serf/consul_watch.hpp"
#include "visit.hpp"

namespace {

namespace http = boost::beast::http;
namespace serf = memberlist::serf;
using boost::asio::ip::tcp;

// Writes a request and parses an answer, so that the program has the same functions of Beast as the
// library.
void use_own_beast_as_client() {
    std::ostringstream text;
    text << http::request<http::string_body>(http::verb::get, "/", 11);
    host::require(text.str().starts_with("GET / HTTP/1.1"), "the program's Beast writes a request");

    http::response_parser<http::string_body> parser;
    parser.eager(true);
    boost::beast::error_code error;
    parser.put(boost::asio::buffer(std::string_view("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")),
               error);
    host::require(!error && parser.get().body() == "ok", "the program's Beast parses an answer");
}

void answer_one_query(tcp::acceptor& acceptor) {
    tcp::socket socket = acceptor.accept();
    boost::beast::flat_buffer buffer;
    http::request<http::string_body> request;
    http::read(socket, buffer, request);
    host::require(request.target().starts_with("/v1/health/service/db"), "the library asks for the service");

    http::response<http::string_body> answer(http::status::ok, request.version());
    answer.set("X-Consul-Index", "7");
    answer.body() = R"([{"Node": {"Node": "db-1", "Address": "127.0.0.1"},
                         "Service": {"ID": "db", "Port": 5432}, "Checks": []}])";
    answer.chunked(true);
    http::write(socket, answer);
}

void watch_service_at(const tcp::endpoint& consul) {
    auto config =
        serf::consul_config({.node_id = "5f0c1a52-7b1e-4c53-9d3a-2e8f6b4a7c10", .build = "1.20.1"}).value();
    config.node.name = "client";
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;
    const auto node = serf::Serf::create(config).value();
    const serf::ConsulApi api{.address = "127.0.0.1:" + std::to_string(consul.port())};
    const auto watch = serf::watch_service(node, {.name = "db"}, api).value();
    const auto found = watch->wait_until_known(host::patience).value();
    host::require(found.size() == 1 && found[0].port == 5432, "the library reads the answer");
}

}  // namespace

int main() {
    use_own_beast_as_client();

    boost::asio::io_context context;
    tcp::acceptor acceptor(context, {boost::asio::ip::address_v4::loopback(), 0});
    const tcp::endpoint address = acceptor.local_endpoint();
    std::thread consul([&acceptor] { answer_one_query(acceptor); });
    watch_service_at(address);
    consul.join();

    host::visit(host::config_of_node(1));
}
