#include "consul/http_text.hpp"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <sstream>
#include <utility>

#include "base/plain_text.hpp"
#include "memberlist/encoding.hpp"
#include "memberlist/text.hpp"

namespace memberlist::consul {

namespace http = boost::beast::http;

namespace {

constexpr std::string_view protocol_name = "HTTP/";

Error not_http() { return {Errc::malformed_message, "the answer is not HTTP"}; }

HttpAnswer answer_of(const http::response_header<>& head) {
    const auto field = [&](const char* name) { return std::string(head[name]); };
    // The time since the last contact with a leader is capped against overflow: a server that has
    // never had one reports Go's longest duration.
    constexpr std::uint64_t year_ms = std::uint64_t{365} * 24 * 3'600 * 1'000;
    const std::uint64_t contact_ms =
        std::min(parse_number<std::uint64_t>(field("x-consul-lastcontact")).value_or(0), year_ms);
    return {.status = head.result_int(),
            .index = parse_number<std::uint64_t>(field("x-consul-index")),
            .is_filtered = field("x-consul-results-filtered-by-acls") == "true",
            .location = field("location"),
            .since_leader = std::chrono::milliseconds(contact_ms),
            .is_compressed = in_lower_case(field("content-encoding")) == "gzip",
            .is_copy = field("x-consul-effective-consistency") == "stale",
            .lacks_leader = field("x-consul-knownleader") == "false",
            .denies_by_default = field("x-consul-default-acl-policy") == "deny"};
}

// Whether the line has one of the fields whose names begin like these, in lower case.
bool has_field(std::string_view line, std::initializer_list<std::string_view> names) {
    return std::ranges::any_of(names,
                               [&](auto name) { return in_lower_case(line.substr(0, name.size())) == name; });
}

Error too_large(std::size_t bytes_max) {
    return {Errc::limit_exceeded,
            "the answer has more than " + std::to_string(bytes_max) + " bytes (ConsulApi::answer_bytes_max)"};
}

}  // namespace

bool may_lack_leader(const Error& error) {
    return error.code == Errc::remote_error || error.code == std::errc::timed_out;
}

Result<HttpAnswer> decompressed(HttpAnswer answer, std::size_t bytes_max) {
    if (!std::exchange(answer.is_compressed, false)) return answer;
    constexpr int with_gzip_header = 16;
    z_stream stream{};
    if (inflateInit2(&stream, MAX_WBITS + with_gzip_header) != Z_OK)
        return Error(std::make_error_code(std::errc::not_enough_memory));
    const std::unique_ptr<z_stream, decltype(&inflateEnd)> owner(&stream, inflateEnd);
    const std::string packed = std::exchange(answer.body, {});
    stream.next_in = as_bytes(packed).data();
    stream.avail_in = static_cast<uInt>(packed.size());
    Bytes piece(std::size_t{64} << 10);
    for (int result = Z_OK; result != Z_STREAM_END;) {
        stream.next_out = piece.data();
        stream.avail_out = static_cast<uInt>(piece.size());
        result = inflate(&stream, Z_NO_FLUSH);
        if (result != Z_OK && result != Z_STREAM_END)
            return Error{Errc::malformed_message, "the answer's gzip is broken"};
        const std::string_view text = as_text(piece).substr(0, piece.size() - stream.avail_out);
        if (text.size() > bytes_max - answer.body.size()) return too_large(bytes_max);
        answer.body += text;
    }
    if (stream.avail_in != 0) return Error{Errc::malformed_message, "the answer goes on after its gzip"};
    return answer;
}

std::string status_text(const HttpAnswer& answer) {
    return std::to_string(answer.status) + " (" +
           render_text(trimmed(answer.body), error_bytes_shown, TextForm::printable) + ")";
}

std::string url_encoded(std::string_view text) {
    constexpr std::string_view plain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    return joined(text, "", [&](char c) {
        const std::string letter(1, c);
        return plain.find(c) != plain.npos ? letter : '%' + to_hex(as_bytes(letter));
    });
}

std::string encode_request(std::string_view method, const std::string& target, const HttpFields& fields,
                           const std::string& body) {
    constexpr unsigned version = 11;
    http::request<http::string_body> message(http::string_to_verb({method.data(), method.size()}), target,
                                             version, body);
    for (const auto& [name, value] : fields) message.set(name, value);
    message.prepare_payload();
    std::ostringstream text;
    text << message;
    return text.str();
}

struct AnswerReader::Parser : http::response_parser<http::string_body> {
    // Beast throws at a field of 64 KiB.
    static constexpr std::uint32_t fields_bytes_max = 60 << 10;

    explicit Parser(std::size_t bytes_max) {
        header_limit(2 * fields_bytes_max);
        body_limit(bytes_max);
    }

    // The lines of the head that Beast has yet to get. It stops at a field of the framing that it
    // refuses, so those come last.
    std::string fields;
    std::string framing;
};

AnswerReader::AnswerReader(std::size_t bytes_max)
    : parser_(std::make_unique<Parser>(bytes_max)), bytes_max_(bytes_max) {}

AnswerReader::~AnswerReader() = default;

bool AnswerReader::can_take_another() const { return parser_->keep_alive() && unread_.empty(); }

std::string AnswerReader::take_body() { return std::exchange(parser_->get().body(), {}); }

// Takes the lines of the head from the front of `text`.
Result<void> AnswerReader::feed_head(std::string_view& text) {
    while (!head_ && !text.empty()) {
        const std::size_t end = text.find('\n');
        line_ += text.substr(0, end);
        text.remove_prefix(end == text.npos ? text.size() : end + 1);
        // A server that does not speak HTTP may never end its first line.
        if (!parser_->got_some() && !protocol_name.starts_with(line_.substr(0, protocol_name.size())))
            return not_http();
        if (end == text.npos) break;
        if (line_.ends_with('\r')) line_.pop_back();
        if (auto read = on_line(std::exchange(line_, {})); !read) return read;
    }
    return {};
}

// Consul's checks pass servers that Beast refuses (Go: net/http ReadResponse): with bare line
// feeds, a status without a reason, or fields that are long, repeated or oddly named. So Beast gets
// the head in its strictest form, with only the fields that we read.
Result<void> AnswerReader::on_line(std::string_view line) {
    Parser& parser = *parser_;
    boost::beast::error_code error;
    if (!parser.got_some()) {
        const std::string_view rest = trimmed(line.substr(std::min(line.find(' '), line.size())));
        const std::string status = (line.starts_with("HTTP/1.0") ? "HTTP/1.0 " : "HTTP/1.1 ") +
                                   std::string(rest.substr(0, rest.find(' '))) + " reason\r\n";
        parser.put(boost::asio::buffer(status), error);
    } else if (line.empty()) {
        parser.put(boost::asio::buffer(parser.fields + parser.framing + "\r\n"), error);
        if (parser.get().result_int() / 100 == 1)
            parser_ = std::make_unique<Parser>(bytes_max_);
        else
            head_ = answer_of(parser.get());
    } else if (parser.fields.size() + parser.framing.size() + line.size() < Parser::fields_bytes_max) {
        const std::string whole = std::string(line) + "\r\n";
        if (has_field(line, {"content-encoding:", "location:", "x-consul-"})) parser.fields += whole;
        if (has_field(line, {"connection:", "content-length:", "transfer-encoding:"}) &&
            parser.framing.find(whole) == line.npos)
            parser.framing += whole;
    }
    if (error == http::error::body_limit) return too_large(bytes_max_);
    return error && error != http::error::need_more ? not_http() : Result<void>();
}

Result<std::optional<HttpAnswer>> AnswerReader::feed(BytesView bytes) {
    fed_bytes_ += bytes.size();
    std::string_view text = as_text(bytes);
    if (const auto read = feed_head(text); !read) return read.error();
    unread_ += text;
    boost::beast::error_code error;
    while (!error && !unread_.empty() && !parser_->is_done())
        unread_.erase(0, parser_->put(boost::asio::buffer(unread_), error));
    if (bytes.empty() && parser_->is_header_done()) parser_->put_eof(error);
    if (error == http::error::body_limit || fed_bytes_ > bytes_max_) return too_large(bytes_max_);
    if (head_ && !error && parser_->is_done()) {
        std::optional<HttpAnswer> answer = head_;
        answer->body = take_body();
        return answer;
    }
    if (bytes.empty()) return Error{Errc::stream_closed, "the connection ended before the answer did"};
    if (error && error != http::error::need_more) return not_http();
    return std::optional<HttpAnswer>();
}

}  // namespace memberlist::consul
