// The parser and the buffer with which Boost.Beast reads a request. They limit its size.
#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/version.hpp>
#include <string>
#include <string_view>

#include "agent/http/http_message.hpp"

namespace memberlist::agent {

// Parses a request into an HttpRequest. Beast's own parser is not used, because it would store any
// number of trailer fields after the body.
class RequestParser final : public boost::beast::http::basic_parser<true> {
public:
    // Generous, because browsers may send cookies.
    static constexpr std::uint32_t head_bytes_max = 32 * 1024;
    static constexpr std::size_t target_bytes_max = 8192;
    static constexpr std::uint64_t body_bytes_max = 1024 * 1024;

    explicit RequestParser(HttpRequest& request) : request_(request) {
        header_limit(head_bytes_max);
        body_limit(body_bytes_max);
    }

    // The answer to a request that could not be read.
    Refusal refusal_for(const boost::beast::error_code& error) const {
        if (error == Fault::body_limit || (error == Fault::buffer_overflow && is_header_done()))
            return {413, "the request is too large; its body may have 1 MiB"};
        if (error == Fault::header_limit || error == Fault::buffer_overflow)
            return {431, "the headers may have at most " + std::to_string(head_bytes_max) + " bytes"};
        if (is_target_too_long_)
            return {414, "the URL may have at most " + std::to_string(target_bytes_max) + " bytes"};
        return {400, "the request cannot be handled: " + error.message()};
    }

private:
    using Code = boost::beast::error_code;
    using Fault = boost::beast::http::error;
    using Field = boost::beast::http::field;
    using Text = boost::beast::string_view;

    void on_request_impl(boost::beast::http::verb, Text method, Text target, int version,
                         Code& error) override {
        is_target_too_long_ = target.size() > target_bytes_max;
        if (is_target_too_long_) error = Fault::bad_target;
        request_.is_http_1_0 = version == 10;
        request_.method = std::string(method);
        request_.decode_target({target.data(), target.size()});
    }
    void on_field_impl(Field field, Text name, Text value, Code& error) override {
        // Refuse transfer codings other than "chunked". Beast would accept them, and then disagree
        // with the client about where the body ends.
        if (field == Field::transfer_encoding && !boost::beast::iequals(value, "chunked"))
            error = Fault::bad_transfer_encoding;
        if (!is_header_done()) request_.fields.push_back({std::string(name), std::string(value)});
    }
    std::size_t on_body_impl(Text part, Code&) override {
        request_.body.append(part.data(), part.size());
        return part.size();
    }
    std::size_t on_chunk_body_impl(std::uint64_t, Text part, Code& error) override {
        return on_body_impl(part, error);
    }
#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(Field field, Text name, Text value, Code& error) override {
        on_field_impl(field, name, value, error);
    }
#endif
    void on_response_impl(int, Text, int, Code&) override {}
    void on_header_impl(Code&) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>&, Code&) override {}
    void on_chunk_header_impl(std::uint64_t, Text, Code&) override {}
    void on_finish_impl(Code&) override {}

    HttpRequest& request_;
    bool is_target_too_long_ = false;
};

// The input buffer of a request. Beast calls max_size() and commit() below instead of the base
// class's.
class RequestBuffer : public boost::beast::flat_buffer {
public:
    RequestBuffer() { reserve(4096); }  // Beast reads as much at a time as there is room for

    // Limits the total bytes of a request. The parser's own limits count neither the fields that it
    // has already parsed, nor the framing of chunks.
    std::size_t max_size() const {
        constexpr std::size_t request_bytes_max = std::size_t{1120} * 1024;
        return size() + (is_in_head() ? RequestParser::head_bytes_max : request_bytes_max) - received_;
    }

    // Turns LF into CRLF in the request's head, and drops leading empty lines. Beast accepts only
    // CRLF, but shell scripts often end the lines of a head with LF. RFC 9112, 2.2 allows that, and
    // empty lines before the request. Leaves the body as it is.
    void commit(std::size_t bytes) {
        received_ += bytes;
        std::string_view rest(static_cast<const char*>(data().data()) + size(), bytes);
        std::string repaired;
        for (; !rest.empty() && is_in_head(); rest.remove_prefix(1)) {
            const char next = rest.front();
            has_begun_ = has_begun_ || (next != '\r' && next != '\n');
            if (!has_begun_) continue;
            if (next == '\n' && !is_after_cr_) repaired += '\r';
            repaired += next;
            is_after_cr_ = next == '\r';
            if (!is_after_cr_) line_ends_ = next == '\n' ? line_ends_ + 1 : 0;
        }
        repaired += rest;
        basic_flat_buffer::commit(buffer_copy(prepare(repaired.size()), boost::asio::buffer(repaired)));
    }

private:
    bool is_in_head() const { return line_ends_ < 2; }

    std::size_t received_ = 0;
    bool has_begun_ = false;
    bool is_after_cr_ = false;
    int line_ends_ = 0;  // Consecutive line ends so far; two of them end the head.
};

}  // namespace memberlist::agent
