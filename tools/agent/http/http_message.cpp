#include "agent/http/http_message.hpp"

#include <strings.h>

#include <algorithm>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/http/chunk_encode.hpp>
#include <boost/beast/http/fields.hpp>
#include <charconv>
#include <optional>

#include "memberlist/encoding.hpp"

namespace memberlist::agent {

namespace {

// Removes everything up to `separator` from `text`, and returns it without the separator.
std::string_view take_until(char separator, std::string_view& text) {
    const std::string_view part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    return part;
}

// Reads the two digits behind a percent sign.
std::optional<char> parse_escaped(std::string_view digits) {
    unsigned char byte = 0;
    const char* const end = digits.data() + digits.size();
    const auto parsed = std::from_chars(digits.data(), end, byte, 16);
    const bool is_complete = digits.size() == 2 && parsed.ec == std::errc() && parsed.ptr == end;
    return is_complete ? std::optional(static_cast<char>(byte)) : std::nullopt;
}

// Leaves a percent sign as it is if no two digits follow.
std::string percent_decoded(std::string_view text) {
    std::string decoded;
    while (!text.empty()) {
        const auto escaped = text.front() == '%' ? parse_escaped(text.substr(1, 2)) : std::nullopt;
        decoded += escaped.value_or(text.front());
        text.remove_prefix(escaped ? 3 : 1);
    }
    return decoded;
}

std::string decoded_parameter(std::string_view text) {
    std::string spaced(text);
    std::replace(spaced.begin(), spaced.end(), '+', ' ');
    return percent_decoded(spaced);
}

struct IsCalled {
    std::string_view name;
    bool operator()(const HttpField& field) const { return equals_ignoring_case(field.name, name); }
};

}  // namespace

void HttpRequest::decode_target(std::string_view target) {
    authority.reset();
    const std::size_t scheme_bytes = target.find("://");
    const std::string_view scheme = target.substr(0, scheme_bytes);
    if (scheme_bytes != target.npos &&
        (equals_ignoring_case(scheme, "http") || equals_ignoring_case(scheme, "https"))) {
        target.remove_prefix(scheme_bytes + 3);
        target.remove_prefix(authority.emplace(target.substr(0, target.find_first_of("/?"))).size());
    }
    path = percent_decoded(take_until('?', target));
    if (authority && path.empty()) path = "/";
    parameters.clear();
    while (!target.empty()) {
        std::string_view value = take_until('&', target);
        const std::string_view name = take_until('=', value);
        if (!name.empty()) parameters.push_back({decoded_parameter(name), decoded_parameter(value)});
    }
}

std::optional<std::string_view> HttpRequest::host() const {
    if (authority) return *authority;
    const auto count = std::count_if(fields.begin(), fields.end(), IsCalled{"Host"});
    if (count == 0) return std::nullopt;
    // An empty Host header lets the server choose the host name (RFC 9112, 3.3). Browsers never
    // send an empty one.
    if (count == 1 && field("Host").empty()) return "localhost";
    return only_field("Host");
}

std::string_view HttpRequest::field(std::string_view name) const {
    const auto found = std::find_if(fields.begin(), fields.end(), IsCalled{name});
    return found == fields.end() ? std::string_view() : found->value;
}

std::string_view HttpRequest::only_field(std::string_view name) const {
    const bool is_unique = std::count_if(fields.begin(), fields.end(), IsCalled{name}) == 1;
    return is_unique ? field(name) : std::string_view();
}

std::string_view HttpRequest::parameter(std::string_view name) const {
    const auto found = std::find_if(parameters.begin(), parameters.end(),
                                    [name](const HttpField& parameter) { return parameter.name == name; });
    return found == parameters.end() ? std::string_view() : found->value;
}

std::string head_of(const HttpResponse& response, bool has_chunks) {
    boost::beast::http::fields head;
    head.set("Content-Type", response.type);
    head.set("Cache-Control", "no-store");
    // The status page loads only its own files, and no other page may show it in a frame.
    head.set("Content-Security-Policy",
             "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'");
    head.set("Cross-Origin-Resource-Policy", "same-origin");
    head.set("X-Content-Type-Options", "nosniff");
    head.set("Connection", "close");
    if (response.status == 401) {  // Browsers read only the first scheme of each field.
        head.insert("WWW-Authenticate", "Bearer");
        head.insert("WWW-Authenticate", "Basic realm=\"the agent's token, as the password\"");
    }
    if (!response.allowed.empty()) head.set("Allow", response.allowed);
    if (!response.next) head.set("Content-Length", std::to_string(response.body.size()));
    if (response.next && has_chunks) head.set("Transfer-Encoding", "chunked");
    constexpr unsigned version = 11;  // HTTP/1.1
    const boost::beast::http::fields::writer text(head, version, static_cast<unsigned>(response.status));
    return boost::beast::buffers_to_string(text.get());
}

std::string body_chunk(std::string_view text) {
    const auto chunk = boost::beast::http::make_chunk(boost::asio::buffer(text.data(), text.size()));
    return boost::beast::buffers_to_string(chunk);
}

bool equals_ignoring_case(std::string_view a, std::string_view b) {
    return a.size() == b.size() && ::strncasecmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace memberlist::agent
