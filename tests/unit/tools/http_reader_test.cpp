#include "agent/http/http_reader.hpp"

#include <algorithm>

#include "agent/http/http_writer.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

// `text` arrives in parts of this size.
ReceiveHttp parts_of(std::string text, std::size_t size) {
    return [text = std::move(text), size, sent = std::size_t{0}](std::string& to) mutable {
        const std::string part = text.substr(sent, size);
        sent += part.size();
        to += part;
        return !part.empty();
    };
}

std::optional<HttpRequest> read_head(const std::string& text) {
    return RequestReader(parts_of(text, 4096)).read_head();
}

// Returns the body that follows a head with these fields, or the status of HTTP for what is wrong.
// Checks that it does not matter how the bytes arrive.
std::string read_body(const std::string& fields, const std::string& text) {
    const auto read = [&](std::size_t size) -> std::string {
        RequestReader reader(parts_of("POST / HTTP/1.1\r\n" + fields + "\r\n" + text, size));
        const auto request = reader.read_head();
        REQUIRE(request);
        if (request->method.empty()) return "400";
        std::string body;
        const int status = reader.read_body(body);
        return status == 200 ? body : std::to_string(status);
    };
    const std::string body = read(4096);
    CHECK(read(1) == body);
    return body;
}

std::string fields_of(std::size_t bytes) {
    const std::string field = "X: " + std::string(95, 'x') + "\r\n";
    std::string fields;
    while (fields.size() + field.size() <= bytes) fields += field;
    return fields;
}

// Returns the status and the body, or nothing if the answer is not complete.
std::optional<std::string> read_whole_answer(const std::string& text, std::size_t size) {
    std::string body;
    const auto status = read_answer(parts_of(text, size), [&](std::string_view part) {
        body += part;
        return true;
    });
    return status ? std::optional(std::to_string(*status) + " " + body) : std::nullopt;
}

}  // namespace

TEST_CASE("a request has a method, a path and fields", "[tools]") {
    const auto request = read_head("GET /v1/members?name=a HTTP/1.1\r\nHOST: a\r\nX:  y z \r\n\r\n");
    REQUIRE(request);
    CHECK(request->method == "GET");
    CHECK(request->path == "/v1/members");
    CHECK(request->parameter("name") == "a");
    CHECK(request->field("host") == "a");
    CHECK(request->field("x") == "y z");
}

TEST_CASE("a malformed request has no method", "[tools]") {
    const std::vector<std::string> heads{
        "\r\n",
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
        const auto request = read_head(head);
        REQUIRE(request);
        CHECK(request->method.empty());
    }
}

TEST_CASE("a request with more than 32 KiB before its body is not read, however it arrives", "[tools]") {
    const std::string line = "GET / HTTP/1.1\r\n";
    CHECK_FALSE(read_head(line + fields_of(32'000) + "\r\n").value().fault);
    CHECK(read_head(line + fields_of(40'000) + "\r\n").value().fault.value().status == 431);
    // Each part ends with a field, so that the parser can consume it at once.
    std::size_t sent = 0;
    const auto endless = [&](std::string& text) {
        text += sent == 0 ? line : fields_of(100);
        sent = std::max(line.size(), sent + fields_of(100).size());
        return sent < 1'000'000;
    };
    CHECK(RequestReader(endless).read_head().value().fault.value().status == 431);
    CHECK(sent < 40'000);
}

TEST_CASE("a body ends where its length or its last chunk says", "[tools]") {
    CHECK(read_body("", "hello").empty());
    CHECK(read_body("Content-Length: 5\r\n", "hello, world") == "hello");
    CHECK(read_body("transfer-encoding: Chunked\r\n",
                    "5\r\nhello\r\n2;x=y\r\n, \r\n0\r\nField: a\r\n\r\nworld") == "hello, ");
    CHECK(read_body("Transfer-Encoding: chunked\r\n", "0\r\n\r\n").empty());
}

TEST_CASE("a body that ends too early, or whose length is unclear, is refused", "[tools]") {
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

TEST_CASE("a body may have 1 MiB", "[tools]") {
    constexpr std::size_t limit = 1024 * 1024;
    const auto read = [](const std::string& fields, const std::string& text) {
        RequestReader reader(parts_of("POST / HTTP/1.1\r\n" + fields + "\r\n" + text, 4096));
        CHECK(reader.read_head()->method == "POST");  // so that its sender can be refused first
        std::string body;
        const int status = reader.read_body(body);
        return std::pair(status, body.size());
    };
    const std::string largest(limit, 'x');
    CHECK(read("Content-Length: 1048576\r\n", largest) == std::pair(200, limit));
    CHECK(read("Content-Length: 1048577\r\n", largest + "x").first == 413);
    CHECK(read("Transfer-Encoding: chunked\r\n", body_chunk(largest) + body_chunk("")) ==
          std::pair(200, limit));
    CHECK(read("Transfer-Encoding: chunked\r\n", body_chunk(largest) + body_chunk("x")).first == 413);
}

TEST_CASE("what the agent writes, its client can read", "[tools]") {
    const std::string with_length = answer_head(404, {{"Content-Length", "5"}}) + "hello";
    CHECK(with_length == "HTTP/1.1 404 Not Found\r\nContent-Length: 5\r\n\r\nhello");
    const std::string in_chunks =
        answer_head(200, {{"Transfer-Encoding", "chunked"}}) + body_chunk("hello, ") + body_chunk("world");
    for (const std::size_t size : {std::size_t{1}, std::size_t{4096}}) {
        CHECK(read_whole_answer(with_length, size) == "404 hello");
        CHECK(read_whole_answer(in_chunks + body_chunk(""), size) == "200 hello, world");
        CHECK(read_whole_answer(answer_head(200, {}) + "hello", size) == "200 hello");
        CHECK_FALSE(read_whole_answer(in_chunks, size));
        CHECK_FALSE(read_whole_answer("hello", size));
        CHECK_FALSE(read_whole_answer("", size));
    }
    const auto request = read_head(request_head("POST", "/v1/leave?x=%20", {{"Host", "localhost"}}));
    REQUIRE(request);
    CHECK(request->method == "POST");
    CHECK(request->path == "/v1/leave");
    CHECK(request->parameter("x") == " ");
    CHECK(request->field("Host") == "localhost");
}

}  // namespace memberlist::agent
