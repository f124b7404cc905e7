#include "consul/http_text.hpp"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <sstream>
#include <utility>

#include "base/plain_text.hpp"
#include "consul/failover.hpp"
#include "consul/gzip.hpp"
#include "memberlist/text.hpp"

namespace memberlist::consul {

namespace http = boost::beast::http;

namespace {

HttpAnswer answer_of(const HttpHead& head, std::string body) {
    // The time since the last contact with a leader is capped against overflow: a server that has
    // never had one reports Go's longest duration.
    constexpr std::uint64_t year_ms = std::uint64_t{365} * 24 * 3'600 * 1'000;
    const std::uint64_t contact_ms =
        std::min(parse_number<std::uint64_t>(head.field("x-consul-lastcontact")).value_or(0), year_ms);
    return {.status = head.status,
            .body = std::move(body),
            .index = parse_number<std::uint64_t>(head.field("x-consul-index")),
            .is_filtered = head.field("x-consul-results-filtered-by-acls") == "true",
            .location = head.field("location"),
            .since_leader = std::chrono::milliseconds(contact_ms),
            .is_compressed = in_lower_case(head.field("content-encoding")) == "gzip",
            .is_copy = head.field("x-consul-effective-consistency") == "stale",
            .lacks_leader = head.field("x-consul-knownleader") == "false",
            .denies_by_default = head.field("x-consul-default-acl-policy") == "deny"};
}

// Builds a head that Beast's parser accepts, with only the fields that say where the body ends and
// whether the connection stays open.
std::string framing_of(const HttpHead& head) {
    std::string text =
        (head.is_version_1_0 ? "HTTP/1.0 " : "HTTP/1.1 ") + std::to_string(head.status) + " -\r\n";
    for (const std::string name : {"connection", "content-length", "transfer-encoding"}) {
        if (head.fields.contains(name)) text += name + ": " + head.field(name) + "\r\n";
    }
    return text + "\r\n";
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
    auto text = gunzip(answer.body, bytes_max);
    if (!text) return text.error().code == Errc::limit_exceeded ? too_large(bytes_max) : text.error();
    answer.body = std::move(*text);
    return answer;
}

std::string status_text(const HttpAnswer& answer) {
    return std::to_string(answer.status) + " (" +
           render_text(trimmed(answer.body), error_bytes_shown, TextForm::printable) + ")";
}

std::string encode_request(const HttpRequest& request, const HttpFields& fields) {
    constexpr unsigned version = 11;
    http::request<http::string_body> message(request.body.empty() ? http::verb::get : http::verb::put,
                                             request.target, version, request.body);
    for (const auto& [name, value] : fields) message.set(name, value);
    message.prepare_payload();
    std::ostringstream text;
    text << message;
    return text.str();
}

struct AnswerReader::Parser {
    http::response_parser<http::string_body> beast;
};

AnswerReader::AnswerReader(std::size_t bytes_max)
    : parser_(std::make_unique<Parser>()), bytes_max_(bytes_max) {
    parser_->beast.body_limit(bytes_max);
}

AnswerReader::~AnswerReader() = default;

bool AnswerReader::can_take_another() const { return parser_->beast.keep_alive() && unread_.empty(); }

std::optional<HttpAnswer> AnswerReader::head() const {
    return head_.is_done() ? std::optional(answer_of(head_.head(), {})) : std::nullopt;
}

Result<std::optional<HttpAnswer>> AnswerReader::feed(BytesView bytes) {
    auto& parser = parser_->beast;
    fed_bytes_ += bytes.size();
    std::string_view text = as_text(bytes);
    if (!head_.is_done()) {
        if (const auto read = head_.feed(text); !read) return read.error();
        if (head_.is_done()) unread_ = framing_of(head_.head());
    }
    unread_ += text;
    boost::beast::error_code error;
    while (!error && !unread_.empty() && !parser.is_done())
        unread_.erase(0, parser.put(boost::asio::buffer(unread_), error));
    if (bytes.empty() && parser.is_header_done()) parser.put_eof(error);
    if (error == http::error::body_limit || fed_bytes_ > bytes_max_) return too_large(bytes_max_);
    if (!error && parser.is_done())
        return std::optional(answer_of(head_.head(), std::move(parser.get().body())));
    if (bytes.empty()) return Error{Errc::stream_closed, "the connection ended before the answer did"};
    if (error && error != http::error::need_more) return not_http();
    return std::optional<HttpAnswer>();
}

}  // namespace memberlist::consul
