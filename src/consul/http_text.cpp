#include "consul/http_text.hpp"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <sstream>

namespace memberlist::consul {

namespace http = boost::beast::http;

constexpr std::size_t answer_bytes_max = std::size_t{4} << 20;

std::string encode_request(const HttpRequest& request, const HttpFields& fields) {
    constexpr unsigned version = 11;
    http::request<http::string_body> message(request.body.empty() ? http::verb::get : http::verb::put,
                                             request.target, version, request.body);
    for (const auto& [name, value] : fields) message.set(name, value);
    message.keep_alive(false);
    message.prepare_payload();
    std::ostringstream text;
    text << message;
    return text.str();
}

struct AnswerReader::Parser {
    http::response_parser<http::string_body> beast;
};

AnswerReader::AnswerReader() : parser_(std::make_unique<Parser>()) {
    parser_->beast.body_limit(answer_bytes_max);
}

AnswerReader::~AnswerReader() = default;

Result<std::optional<HttpAnswer>> AnswerReader::feed(BytesView bytes) {
    auto& parser = parser_->beast;
    fed_bytes_ += bytes.size();
    unread_ += as_text(bytes);
    boost::beast::error_code error;
    while (!error && !unread_.empty() && !parser.is_done())
        unread_.erase(0, parser.put(boost::asio::buffer(unread_), error));
    if (bytes.empty() && parser.is_header_done()) parser.put_eof(error);
    if (error == http::error::body_limit || fed_bytes_ > answer_bytes_max)
        return Error{Errc::limit_exceeded, "the answer is larger than our limit of 4 MiB"};
    if (!error && parser.is_done())
        return std::optional(HttpAnswer{parser.get().result_int(), std::move(parser.get().body())});
    if (bytes.empty()) return Error{Errc::stream_closed, "the connection ended before the answer did"};
    if (error && error != http::error::need_more)
        return Error{Errc::malformed_message, "the answer is not HTTP"};
    return std::optional<HttpAnswer>();
}

}  // namespace memberlist::consul
