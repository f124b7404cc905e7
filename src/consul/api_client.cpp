#include "consul/api_client.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <cstdlib>

#include "files/saved_text.hpp"
#include "files/small_file.hpp"
#include "memberlist/encoding.hpp"
#include "transports/link.hpp"
#include "transports/tls_contexts.hpp"

namespace memberlist::consul {

namespace {

constexpr std::chrono::seconds dial_timeout{3};
constexpr std::chrono::seconds answer_timeout{15};  // Consul waits 7 s for a leader

bool is_visible_ascii(std::string_view text) {
    return text.size() <= 4'096 && std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

struct Exchange {
    std::vector<SocketAddress> addresses;
    std::shared_ptr<transports::Tls> tls;
    std::string request;
    Result<HttpAnswer> answer = Errc::shutting_down;
};

asio::awaitable<void> read_answer(transports::Link& link, Exchange& exchange) {
    AnswerReader reader;
    for (Bytes bytes;; bytes.clear()) {
        const std::error_code error = co_await link.read(bytes);
        Result<std::optional<HttpAnswer>> read = reader.feed(bytes);
        if (error && error != Errc::stream_closed) read = Error(error);
        if (!read) exchange.answer = read.error();
        if (read && *read) exchange.answer = std::move(**read);
        if (!read || *read) co_return;
    }
}

asio::awaitable<void> perform(asio::io_context& io, Exchange& exchange) {
    for (const SocketAddress& address : exchange.addresses) {
        const auto link = std::make_shared<transports::Link>(io.get_executor());
        link->expire_after(dial_timeout);
        const std::error_code error = co_await link->dial(address, exchange.tls);
        if (error) {
            // A fault of TLS says more than another address that nobody listens on.
            if (!transports::is_tls_failure(exchange.answer.error().code)) exchange.answer = Error(error);
            continue;
        }
        link->expire_after(answer_timeout);
        co_await link->write(as_bytes(exchange.request));  // after a failure, reading tells why
        co_await read_answer(*link, exchange);
        co_return;
    }
}

void run(const HostPort& server, Exchange& exchange, FunctionRef<bool()> gives_up) {
    asio::io_context io;
    std::error_code error;
    for (const auto& entry : asio::ip::tcp::resolver(io).resolve(server.host, "", error))
        exchange.addresses.push_back(
            transports::address_of({entry.endpoint().address(), server.port.value_or(0)}));
    if (error) exchange.answer = Error{Errc::resolve_failed, error.message()};
    asio::co_spawn(io, perform(io, exchange), [](const std::exception_ptr& failure) {
        if (failure) std::rethrow_exception(failure);
    });
    do {
        io.run_for(std::chrono::milliseconds(500));
    } while (!io.stopped() && !gives_up());
}

}  // namespace

Result<ApiClient> ApiClient::create(serf::ConsulApi api) {
    ApiClient client;
    client.api_ = std::move(api);
    if (auto read = client.read_address(); !read) return read.error();
    if (auto read = client.read_token(true); !read) return read.error();
    if (client.api_.basic_auth.size() > 4'096)
        return Error{Errc::invalid_argument, "CONSUL_HTTP_AUTH must have at most 4096 bytes"};
    if (!client.uses_tls_) return client;
    transports::TlsOptions options = client.api_.tls;
    if (options.server_name.empty()) options.server_name = client.server_.host;
    auto tls = transports::TlsContexts::for_web(std::move(options), client.api_.verifies_server);
    if (!tls) return tls.error();
    client.tls_ = std::move(*tls);
    return client;
}

// The error does not repeat the address, which may contain a password.
Result<void> ApiClient::read_address() {
    std::string_view rest = api_.address;
    uses_tls_ = rest.starts_with("https://");
    if (uses_tls_ || rest.starts_with("http://")) rest.remove_prefix(rest.find('/') + 2);
    while (rest.ends_with('/')) rest.remove_suffix(1);
    authority_ = rest.substr(0, rest.find('/'));
    path_prefix_ = rest.substr(authority_.size());
    const auto server = HostPort::parse(authority_);
    if (!server || server->host.empty() || server->port == 0 || !is_visible_ascii(rest) ||
        rest.find_first_of("@?#") != rest.npos || path_prefix_.starts_with("//"))
        return Error{
            Errc::invalid_argument,
            "Consul's address (CONSUL_HTTP_ADDR) must be HOST:PORT, http://HOST:PORT or https://HOST:PORT"};
    server_ = *server;
    if (!server_.port) server_.port = static_cast<std::uint16_t>(uses_tls_ ? 443 : 80);
    return {};
}

// If the file cannot be read again, as with a pipe, the last token stays.
Result<void> ApiClient::read_token(bool is_first) {
    if (!api_.token_file.empty()) {
        auto token = read_text_file(api_.token_file, is_first ? Pipes::read : Pipes::refuse);
        if (token) {
            blank_comments(*token);
            token = only_line(*token);
        }
        if (token) api_.token = std::move(*token);
        if (!token && is_first)
            return Error{Errc::invalid_argument, "CONSUL_HTTP_TOKEN_FILE: " + token.error().message()};
    }
    if (is_visible_ascii(api_.token)) return {};
    return Error{Errc::invalid_argument, "Consul's token must be one word of at most 4096 ASCII characters"};
}

Result<HttpAnswer> ApiClient::ask(const HttpRequest& request, FunctionRef<bool()> gives_up) {
    if (auto read = read_token(false); !read) return read.error();
    const std::string& token = api_.token;
    HttpFields fields{{"Host", authority_}, {"Content-Type", "application/json"}};
    if (!token.empty()) fields["X-Consul-Token"] = token;
    if (!api_.basic_auth.empty()) fields["Authorization"] = "Basic " + to_base64(as_bytes(api_.basic_auth));
    if (tls_) tls_->renew(std::chrono::system_clock::now());
    Exchange exchange{{}, tls_, encode_request({path_prefix_ + request.target, request.body}, fields)};
    run(server_, exchange, gives_up);
    if (!exchange.answer) {
        const Error& why = exchange.answer.error();
        return Error{why.code, "cannot ask Consul at " + server_.host + ", port " +
                                   std::to_string(server_.port.value_or(0)) + ": " + why.message() +
                                   (transports::is_tls_failure(why.code)
                                        ? "; see CONSUL_CACERT, CONSUL_TLS_SERVER_NAME and CONSUL_CLIENT_CERT"
                                        : "; set CONSUL_HTTP_ADDR to the HTTP API of a server or an agent")};
    }
    HttpAnswer& answer = *exchange.answer;
    if (answer.status != 200 && !token.empty() && answer.body.find(token) != std::string::npos)
        answer.body = "with a text that repeats the token";
    return std::move(answer);
}

}  // namespace memberlist::consul

namespace memberlist::serf {

// Consul: api/api.go defaultConfig.
ConsulApi ConsulApi::from_environment() {
    const auto variable = [](const std::string& name, std::string_view otherwise = {}) {
        const char* const value = std::getenv(("CONSUL_" + name).c_str());
        return std::string(value == nullptr || *value == '\0' ? otherwise : trimmed(value));
    };
    const auto is_off = [](const std::string& text) {
        return text == "0" || text == "f" || text == "F" || text == "false" || text == "False" ||
               text == "FALSE";
    };
    ConsulApi api;
    api.address = variable("HTTP_ADDR", api.address);
    if (!is_off(variable("HTTP_SSL", "0")) && !api.address.starts_with("https://"))
        api.address = "https://" + api.address.substr(api.address.starts_with("http://") ? 7 : 0);
    api.token = variable("HTTP_TOKEN");
    api.token_file = variable("HTTP_TOKEN_FILE");
    api.basic_auth = variable("HTTP_AUTH");
    api.tls = {variable("CLIENT_CERT"), variable("CLIENT_KEY"), variable("CACERT", variable("CAPATH")),
               variable("TLS_SERVER_NAME")};
    api.verifies_server = !is_off(variable("HTTP_SSL_VERIFY"));
    return api;
}

}  // namespace memberlist::serf
