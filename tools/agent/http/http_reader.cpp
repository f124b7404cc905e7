#include "agent/http/http_reader.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <limits>
#include <utility>

namespace memberlist::agent {

namespace {

namespace http = boost::beast::http;
using boost::beast::error_code;
using Text = boost::beast::string_view;

constexpr std::uint32_t head_bytes_max = 32 * 1024;  // there may be cookies
constexpr std::size_t target_bytes_max = 8192;
constexpr std::uint64_t body_bytes_max = 1024 * 1024;

std::string copy_of(Text text) { return {text.data(), text.size()}; }

Refusal fault_for(const error_code& error) {
    if (error == http::error::header_limit)
        return {431, "the headers may have at most " + std::to_string(head_bytes_max) + " bytes"};
    if (error == http::error::buffer_overflow)
        return {414, "the URL may have at most " + std::to_string(target_bytes_max) + " bytes"};
    return {400, "the request cannot be handled: " + error.message()};
}

// Beast accepts only CRLF, but shell scripts often end the lines of a head with LF, which RFC 9112
// lets a server accept. Leaves the body as it is.
class LineEndRepair {
public:
    explicit LineEndRepair(ReceiveHttp receive) : receive_(std::move(receive)) {}

    bool operator()(std::string& text) {
        std::size_t next = text.size();
        if (!receive_(text)) return false;
        for (; next < text.size() && line_ends_ < 2; ++next) {
            if (text[next] == '\n' && !is_after_cr_) text.insert(next++, 1, '\r');
            is_after_cr_ = text[next] == '\r';
            if (!is_after_cr_) line_ends_ = text[next] == '\n' ? line_ends_ + 1 : 0;
        }
        return true;
    }

private:
    ReceiveHttp receive_;
    bool is_after_cr_ = false;
    int line_ends_ = 0;  // in a row; two end the head
};

}  // namespace

// Keeps what Beast finds in a message.
template <bool is_request>
class MessageParser final : public http::basic_parser<is_request> {
public:
    HttpRequest request;  // without its body
    int status = 0;       // of an answer
    std::string body;     // the part that nobody has taken yet

private:
    void on_request_impl(http::verb, Text method, Text target, int version, error_code& error) override {
        if (target.size() > target_bytes_max) error = http::error::buffer_overflow;
        request.is_http_1_0 = version == 10;
        request.method = copy_of(method);
        request.decode_target({target.data(), target.size()});
    }
    void on_response_impl(int code, Text, int, error_code&) override { status = code; }
    void on_field_impl(http::field field, Text name, Text value, error_code& error) override {
        // Beast leaves other codings to us, and then finds the end of the body elsewhere.
        if (field == http::field::transfer_encoding && !boost::beast::iequals(value, "chunked"))
            error = http::error::bad_transfer_encoding;
        // Fields may also follow a body in chunks. Nobody needs them.
        if (!this->is_header_done()) request.fields.push_back({copy_of(name), copy_of(value)});
    }
    std::size_t on_body_impl(Text part, error_code&) override {
        body.append(part.data(), part.size());
        return part.size();
    }
    std::size_t on_chunk_body_impl(std::uint64_t, Text part, error_code& error) override {
        return on_body_impl(part, error);
    }
    void on_header_impl(error_code&) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
    void on_chunk_header_impl(std::uint64_t, Text, error_code&) override {}
    void on_finish_impl(error_code&) override {}
};

template <bool is_request>
class MessageReader {
public:
    explicit MessageReader(ReceiveHttp receive) : receive_(std::move(receive)) {
        parser.header_limit(head_bytes_max);
        // Beast 1.74 takes boost::none for 0 if there is a length.
        parser.body_limit(is_request ? body_bytes_max : std::numeric_limits<std::uint64_t>::max());
    }

    // Parses the next part of the message, or receives more if it is not complete.
    void advance() {
        error = http::error::need_more;
        if (!held_.empty()) {
            const std::size_t parsed = parser.put(boost::asio::buffer(held_), error);
            held_.erase(0, parsed);
            parsed_ += parsed;
        }
        if (error != http::error::need_more) return;
        // Beast asserts that the last chunk, which has 5 bytes, does not grow from 3 to 4.
        const bool is_chunk = !held_.empty() && parser.is_header_done() && parser.chunked();
        do receive();
        while (!error && is_chunk && held_.size() < 5);
    }
    bool is_over() const { return error || parser.is_done(); }

    MessageParser<is_request> parser;
    error_code error;

private:
    void receive() {
        // Beast's own limit does not count the fields that it has parsed already.
        const bool is_too_long = !parser.is_header_done() && parsed_ + held_.size() > head_bytes_max;
        error = is_too_long ? http::error::header_limit : error_code();
        if (is_too_long || receive_(held_)) return;
        error = http::error::partial_message;
        if (parser.got_some()) parser.put_eof(error);  // the end of a body without a length
    }

    const ReceiveHttp receive_;
    std::string held_;  // received, but not parsed yet
    std::size_t parsed_ = 0;
};

RequestReader::RequestReader(ReceiveHttp receive)
    : message_(std::make_unique<MessageReader<true>>(LineEndRepair(std::move(receive)))) {}

RequestReader::~RequestReader() = default;

std::optional<HttpRequest> RequestReader::read_head() {
    while (!message_->error && !message_->parser.is_header_done()) message_->advance();
    const error_code error = message_->error;
    if (error == http::error::partial_message) return std::nullopt;
    // read_body() reports a body that is too large, after the caller has checked the head.
    if (error && error != http::error::body_limit) return HttpRequest{.fault = fault_for(error)};
    return std::move(message_->parser.request);
}

bool RequestReader::is_complete() const { return message_->parser.is_done(); }

bool RequestReader::wants_body() const { return !message_->is_over(); }

int RequestReader::read_body(std::string& body) {
    while (!message_->is_over()) message_->advance();
    if (message_->error) return message_->error == http::error::body_limit ? 413 : 400;
    body = std::move(message_->parser.body);
    return 200;
}

std::optional<int> read_answer(ReceiveHttp receive, FunctionRef<bool(std::string_view part)> on_part) {
    MessageReader<false> answer(std::move(receive));
    while (!answer.is_over()) {
        answer.advance();
        const std::string part = std::exchange(answer.parser.body, {});
        if (!part.empty() && !on_part(part)) return std::nullopt;
    }
    return answer.error ? std::nullopt : std::optional(answer.parser.status);
}

}  // namespace memberlist::agent
