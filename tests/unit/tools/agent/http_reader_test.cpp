// How the server reads requests.
#include <optional>

#include "support/catch.hpp"
#include "virtual_client.hpp"

namespace memberlist::agent {

namespace {

// The request that the server answers if `text` arrives in parts of this size.
HttpRequest read_request(const std::string& text, std::size_t size = 4096) {
    std::optional<HttpRequest> read;
    test::VirtualServer server([&](const HttpRequest& request) {
        read = request;
        return HttpResponse();
    });
    test::VirtualClient client(server);
    client.say(text, size);
    client.say_no_more();
    REQUIRE(read);
    return read.value_or(HttpRequest());
}

int status_for(const HttpRequest& request) { return request.fault ? request.fault->status : 200; }

// Returns the body that follows a head with these fields, or the status of HTTP for what is wrong.
// Checks that it does not matter how the bytes arrive.
std::string read_body(const std::string& fields, const std::string& text) {
    const auto read = [&](std::size_t size) {
        const HttpRequest request = read_request("POST / HTTP/1.1\r\n" + fields + "\r\n" + text, size);
        return request.fault ? std::to_string(status_for(request)) : request.body;
    };
    std::string body = read(4096);
    CHECK(read(1) == body);
    return body;
}

std::string fields_of(std::size_t bytes) {
    const std::string field = "X: " + std::string(95, 'x') + "\r\n";
    std::string fields;
    while (fields.size() + field.size() <= bytes) fields += field;
    return fields;
}

}  // namespace

TEST_CASE("a request has a method, a path and fields", "[tools][loopback]") {
    const auto request = read_request("GET /v1/members?name=a HTTP/1.1\r\nHOST: a\r\nX:  y z \r\n\r\n");
    CHECK(request.method == "GET");
    CHECK(request.path == "/v1/members");
    CHECK(request.parameter("name") == "a");
    CHECK(request.field("host") == "a");
    CHECK(request.field("x") == "y z");
}

TEST_CASE("a malformed request has no method", "[tools][loopback]") {
    const std::vector<std::string> heads{
        "\x16\x03\x01",  // TLS
        "GET /\r\n\r\n",
        "GET / HTTP/2\r\n\r\n",
        "GET /a b HTTP/1.1\r\n\r\n",
        " / HTTP/1.1\r\n\r\n",
        "GET / HTTP/1.1\r\nno field\r\n\r\n",
        "GET / HTTP/1.1\r\nHost : a\r\n\r\n",
        "GET / HTTP/1.1\r\n: a\r\n\r\n",
        "GET /" + std::string(10'000, 'x') + " HTTP/1.1\r\n\r\n",
    };
    for (const std::string& head : heads) {
        INFO(head.substr(0, 100));
        const auto request = read_request(head);
        CHECK(request.fault);
        CHECK(request.method.empty());
    }
}

TEST_CASE("a request with more than 32 KiB before its body is not read, however it arrives",
          "[tools][loopback]") {
    const std::string line = "GET / HTTP/1.1\r\n";
    CHECK(status_for(read_request(line + fields_of(32'000) + "\r\n")) == 200);
    CHECK(status_for(read_request(line + fields_of(40'000) + "\r\n")) == 431);
    // Each part ends with a field, so that the parser can consume it at once.
    test::VirtualServer server;
    test::VirtualClient client(server, line);
    for (int i = 0; i < 399; ++i) client.say(fields_of(100));
    CHECK_THAT(client.read_all(), Catch::StartsWith("HTTP/1.1 431"));
}

TEST_CASE("a body ends where its length or its last chunk says", "[tools][loopback]") {
    CHECK(read_body("", "hello").empty());
    CHECK(read_body("Content-Length: 5\r\n", "hello, world") == "hello");
    CHECK(read_body("transfer-encoding: Chunked\r\n",
                    "5\r\nhello\r\n2;x=y\r\n, \r\n0\r\nField: a\r\n\r\nworld") == "hello, ");
    CHECK(read_body("Transfer-Encoding: chunked\r\n", "0\r\n\r\n").empty());
}

TEST_CASE("a body that ends too early, or whose length is unclear, is refused", "[tools][loopback]") {
    CHECK(read_body("Content-Length: 5\r\n", "hell") == "400");
    CHECK(read_body("Content-Length: -5\r\n", "hello") == "400");
    CHECK(read_body("Content-Length: 99999999999999999999\r\n", "hello") == "400");
    CHECK(read_body("Content-Length: 5\r\nContent-Length: 4\r\n", "hello") == "400");
    CHECK(read_body("Content-Length: 5\r\nTransfer-Encoding: chunked\r\n", "0\r\n\r\n") == "400");
    CHECK(read_body("Transfer-Encoding: chunked\r\nContent-Length: 5\r\n", "0\r\n\r\n") == "400");
    CHECK(read_body("Transfer-Encoding: gzip\r\nContent-Length: 5\r\n", "hello") == "400");
    CHECK(read_body("Transfer-Encoding: gzip, chunked\r\n", "0\r\n\r\n") == "400");
    for (const auto* chunks : {"", "5\r\nhello", "5\r\nhello!\r\n0\r\n\r\n", "x\r\n\r\n", "0\r\n", "\r\n"})
        CHECK(read_body("Transfer-Encoding: chunked\r\n", chunks) == "400");
}

TEST_CASE("a body may have 1 MiB", "[tools][loopback]") {
    constexpr std::size_t limit = 1024 * 1024;
    const auto read = [](const std::string& fields, const std::string& text) {
        const auto request = read_request("POST / HTTP/1.1\r\n" + fields + "\r\n" + text);
        CHECK(request.method == "POST");  // so that its sender can be refused first
        return std::pair(status_for(request), request.body.size());
    };
    const std::string largest(limit, 'x');
    CHECK(read("Content-Length: 1048576\r\n", largest) == std::pair(200, limit));
    CHECK(read("Content-Length: 1048577\r\n", largest + "x").first == 413);
    CHECK(read("Transfer-Encoding: chunked\r\n", body_chunk(largest) + body_chunk("")) ==
          std::pair(200, limit));
    CHECK(read("Transfer-Encoding: chunked\r\n", body_chunk(largest) + body_chunk("x")).first == 413);
}

TEST_CASE("the lines of a head may end with LF alone, and the body stays as it is", "[tools][loopback]") {
    for (const std::size_t size : {std::size_t{1}, std::size_t{4096}}) {
        const auto request = read_request("POST /x HTTP/1.1\nHost: a\r\nContent-Length: 3\n\n\nb\n", size);
        CHECK(status_for(request) == 200);
        CHECK(request.field("Host") == "a");
        CHECK(request.body == "\nb\n");
    }
}

TEST_CASE("empty lines before a request are ignored, up to the limit on its head", "[tools][loopback]") {
    for (const std::size_t size : {std::size_t{1}, std::size_t{4096}})
        CHECK(read_request("\r\n\n\r\nGET /x HTTP/1.1\r\n\r\n", size).path == "/x");
    CHECK(status_for(read_request(std::string(40'000, '\n'))) == 431);
}

}  // namespace memberlist::agent
