// Answers of HTTP as servers really send them: untidy, or compressed.
#include "consul/api_calls.hpp"
#include "consul/http_text.hpp"
#include "memberlist/encoding.hpp"
#include "support/catch.hpp"

namespace memberlist::consul::http_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

Result<HttpAnswer> read_in_pieces(const std::string& text, std::size_t piece_bytes) {
    AnswerReader reader(1 << 20);
    for (std::string_view rest = text;; rest.remove_prefix(std::min(piece_bytes, rest.size()))) {
        auto read = reader.feed(as_bytes(rest.substr(0, piece_bytes)));
        if (!read) return read.error();
        if (*read) return std::move(*read).value_or(HttpAnswer());
    }
}

std::string from_hex(const std::string& hex) { return std::string(as_text(parse_hex(hex).value())); }

Result<std::string> gunzip(std::string packed, std::size_t bytes_max) {
    return decompressed({.status = 200, .body = std::move(packed), .is_compressed = true}, bytes_max)
        .transform([](const HttpAnswer& answer) { return answer.body; });
}

// "[]", with the file name "n" in the header.
std::string small_member() { return from_hex("1f8b08080000000002ff6e008b8e050029bb4c0d02000000"); }

// "[]" and blanks, 100,000 bytes in all.
std::string large_member() {
    return from_hex("1f8b0800000000000203edc1411100000c02a02aebe5ad7f0d6bf800f207") + std::string(96, '\0') +
           from_hex("8c2a17012d9ca0860100");
}

TEST_CASE("an answer that Go's client reads is read, in any pieces") {
    const std::string rest = "Content-Length: 2\r\n\r\nok";
    const std::string text = GENERATE_COPY(
        as<std::string>(), "HTTP/1.1 200 OK\n\nok", "HTTP/1.1 200\r\n" + rest,
        "HTTP/1.0  200  Fine \r\n" + rest,
        "HTTP/1.1 200 OK\r\nPolicy: " + std::string(70'000, 'a') + "\r\n" + rest,
        "HTTP/1.1 200 OK\r\nOdd Name : 1\r\nFolded: a\r\n b\r\n" + rest,
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nContent-Length: 1\r\n\r\nHTTP/1.1 200 OK\r\n" +
            rest,
        "HTTP/2.0 200 \x1b" + std::string(70'000, 'a') + "\r\n" + rest,
        "HTTP/1.1 200 OK\r\nLocation: " + std::string(70'000, 'a') + "\r\n" + rest,
        "HTTP/1.1 200 OK\nTransfer-Encoding: chunked\nTransfer-Encoding: chunked\n\n2\r\nok\r\n0\r\n\r\n",
        "HTTP/1.1 200 OK\nTRANSFER-ENCODING:chunked\n\n2\r\nok\r\n0\r\n\r\n");
    const HttpAnswer answer = read_in_pieces(text, GENERATE(1U, 7U, 1U << 20)).value();
    CHECK(answer.status == 200);
    CHECK(answer.body == "ok");
}

TEST_CASE("what is no HTTP is refused without waiting for more") {
    const std::string text = GENERATE("SSH-2.0", "\r\n", "HTTP/1.1\r\n", "HTTP/1.1 20 OK\r\n",
                                      "HTTP/1.1 2x0\r\n", "HTTP/1.1 2000\r\n", "HTTP/1.1 100\r\n\r\nok");
    CHECK(AnswerReader(100).feed(as_bytes(text)).error().code == Errc::malformed_message);
}

TEST_CASE("interim answers and fields count against the limit") {
    const std::string piece = GENERATE("\r\nHTTP/1.1 103\r\n", "A: b\r\n", "a");
    AnswerReader reader(1'000);
    auto read = reader.feed(as_bytes("HTTP/1.1 103\r\n"));
    for (int i = 0; i < 1'000 && read; ++i) read = reader.feed(as_bytes(piece));
    CHECK(read.error().code == Errc::limit_exceeded);
    CHECK_FALSE(reader.head());
}

TEST_CASE("the status of a check is known, however the body is framed") {
    const std::string field = GENERATE("Content-Length: 101", "Content-Length: many", "Content-Length: 5");
    AnswerReader reader(100);
    std::ignore = reader.feed(as_bytes("HTTP/1.1 429 Slow\r\n" + field + "\r\n"));
    CHECK_FALSE(reader.head());
    std::ignore = reader.feed(as_bytes("\r\n"));
    CHECK(reader.head().value().status == 429);
}

TEST_CASE("a redirect is known, whatever its framing, and a trailer does not change it") {
    const std::string framing = GENERATE("Connection: keep-alive; timeout=5", "Transfer-Encoding: chunked",
                                         "Content-Length: 2\r\nTransfer-Encoding: chunked");
    const std::string location = GENERATE("", "/new");
    AnswerReader reader(1'000);
    std::ignore =
        reader.feed(as_bytes("HTTP/1.1 302\r\n" + framing + (location.empty() ? "" : "\r\nLocation: ") +
                             location + "\r\n\r\n0\r\nLocation: /late\r\n\r\n"));
    CHECK(reader.head().value().location == location);
}

TEST_CASE("a status below 100 is no interim answer") {
    CHECK(read_in_pieces("HTTP/1.1 099\r\n\r\nHTTP/1.1 200\r\n\r\n", 99).value().status == 99);
}

TEST_CASE("a connection is kept only if the answer allows it") {
    const auto is_kept = [](const std::string& start) {
        AnswerReader reader(100);
        REQUIRE(reader.feed(as_bytes(start + "\r\nContent-Length: 0\r\n\r\n")).value());
        return reader.can_take_another();
    };
    CHECK(is_kept("HTTP/1.1 200 OK"));
    CHECK_FALSE(is_kept("HTTP/1.0 200 OK"));
    CHECK_FALSE(is_kept("HTTP/1.1 200 OK\r\nConnection: close"));
}

TEST_CASE("an answer tells since when its server has had no leader") {
    const auto since = [](const std::string& milliseconds) {
        return read_in_pieces("HTTP/1.1 200 OK\r\nX-Consul-Lastcontact: " + milliseconds + "\r\n\r\n", 99)
            ->since_leader;
    };
    CHECK(since("1500") == 1'500ms);
    CHECK(since("18446744073709551615") == 365 * 24h);
}

TEST_CASE("a compressed answer is limited by its size after decompression") {
    const auto answer =
        read_in_pieces("HTTP/1.1 200 OK\r\nContent-Encoding: GZip\r\n\r\n" + large_member(), 99);
    CHECK(decompressed(answer.value(), 100'000).value().body == "[]" + std::string(99'998, ' '));
    CHECK_THAT(decompressed(answer.value(), 99'999).error().message(), Contains("answer_bytes_max"));
    CHECK(decompressed({200, "plain"}, 100).value().body == "plain");
}

TEST_CASE("an answer of tiny values is refused before it is parsed, but a text may hold anything") {
    const std::string value = GENERATE("[],", R"("",)", "0,");
    std::string values;
    for (int i = 0; i < 300'000; ++i) values += value;
    CHECK_THAT(json_of(HttpAnswer{200, '[' + values + "0]"}, "").error().message(), Contains("more values"));
    CHECK(json_of(HttpAnswer{200, Json('"' + values).dump()}, ""));
}

TEST_CASE("gzip that is cut short or damaged is refused") {
    const std::string member = small_member();
    CHECK(gunzip(member, 2).value() == "[]");
    for (std::size_t size = 0; size < member.size(); ++size) CHECK_FALSE(gunzip(member.substr(0, size), 100));
    // The magic number, the method, the blocks, the checksum and the size.
    for (const std::size_t place : {0U, 2U, 13U, 16U, 20U}) {
        std::string damaged = member;
        damaged[place] ^= 1;
        CHECK(gunzip(damaged, 100).error().code == Errc::malformed_message);
    }
}

TEST_CASE("an answer is not cut at the end of its first gzip") {
    CHECK(gunzip(small_member() + small_member(), 100).error().code == Errc::malformed_message);
}

TEST_CASE("the optional parts of gzip's header are skipped") {
    const std::string extra_name_comment_checksum = from_hex("1f8b081e0000000002ff020000006e006300e593");
    CHECK(gunzip(extra_name_comment_checksum + small_member().substr(12), 2).value() == "[]");
}

}  // namespace
}  // namespace memberlist::consul::http_test
