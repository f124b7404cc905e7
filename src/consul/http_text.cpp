#include "consul/http_text.hpp"

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <charconv>
#include <sstream>

#include "files/saved_text.hpp"
#include "memberlist/text.hpp"

namespace memberlist::consul {

namespace http = boost::beast::http;

namespace {

HttpAnswer answer_of(http::response<http::string_body>& message) {
    HttpAnswer answer{.status = message.result_int(), .body = std::move(message.body())};
    const auto text = message["X-Consul-Index"];
    const char* const end = text.data() + text.size();
    std::uint64_t index = 0;
    if (const auto read = std::from_chars(text.data(), end, index); read.ec == std::errc() && read.ptr == end)
        answer.index = index;
    answer.is_filtered = message["X-Consul-Results-Filtered-By-ACLs"] == "true";
    answer.location = std::string(message[http::field::location]);
    return answer;
}

}  // namespace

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

Result<std::optional<HttpAnswer>> AnswerReader::feed(BytesView bytes) {
    auto& parser = parser_->beast;
    fed_bytes_ += bytes.size();
    unread_ += as_text(bytes);
    boost::beast::error_code error;
    while (!error && !unread_.empty() && !parser.is_done())
        unread_.erase(0, parser.put(boost::asio::buffer(unread_), error));
    if (bytes.empty() && parser.is_header_done()) parser.put_eof(error);
    if (error == http::error::body_limit || fed_bytes_ > bytes_max_)
        return Error{Errc::limit_exceeded, "the answer has more than " + std::to_string(bytes_max_) +
                                               " bytes (ConsulApi::answer_bytes_max)"};
    if (!error && parser.is_done()) return std::optional(answer_of(parser.get()));
    if (bytes.empty()) return Error{Errc::stream_closed, "the connection ended before the answer did"};
    if (error && error != http::error::need_more)
        return Error{Errc::malformed_message, "the answer is not HTTP"};
    return std::optional<HttpAnswer>();
}

}  // namespace memberlist::consul
