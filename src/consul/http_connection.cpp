#include "consul/http_connection.hpp"

#include <asio/co_spawn.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <future>

#include "base/assert.hpp"
#include "base/start_thread.hpp"
#include "transports/link.hpp"

namespace memberlist::consul {

namespace {

constexpr std::chrono::seconds dial_timeout{3};
constexpr std::chrono::seconds poll_interval{1};

asio::awaitable<std::error_code> converse(transports::Link& link, const std::string& request,
                                          AnswerReader& reader, Result<std::optional<HttpAnswer>>& read) {
    co_await link.write(as_bytes(request));  // if this fails, the read below reports why
    for (Bytes bytes; read && !*read; bytes.clear()) {
        const std::error_code error = co_await link.read(bytes);
        if (error && error != Errc::stream_closed) co_return error;
        read = reader.feed(bytes);
    }
    co_return std::error_code();
}

// Runs `work` to its end, even when giving up, because it refers to its caller's variables. Giving
// up closes `link`, which makes `work` end.
std::error_code run(asio::io_context& io, transports::Link& link, asio::awaitable<std::error_code> work,
                    WhyGiveUp why_give_up) {
    const auto no_memory = std::make_error_code(std::errc::not_enough_memory);
    std::optional<std::error_code> outcome;
    asio::co_spawn(io, std::move(work), [&](const std::exception_ptr& failure, std::error_code error) {
        outcome = failure ? no_memory : error;
    });
    io.restart();
    while (!outcome) {
        try {
            if (const std::error_code reason = why_give_up()) link.close(reason);
        } catch (const std::bad_alloc&) {
            link.close(no_memory);
        }
        io.run_one_for(poll_interval);
    }
    link.never_expire();
    return *outcome;
}

Result<std::vector<IpAddress>> look_up(asio::io_context& io, const std::string& host) {
    std::vector<IpAddress> found;
    std::error_code error;
    for (const auto& entry : asio::ip::tcp::resolver(io).resolve(host, "", error))
        found.push_back(transports::address_of(entry.endpoint()).ip);
    if (error) return Error{Errc::resolve_failed, error.message()};
    return found;
}

}  // namespace

HttpConnection::HttpConnection() : io_(std::make_shared<asio::io_context>()) {}

// The system's lookup cannot be interrupted, so it gets a thread that we can leave behind.
Result<std::vector<IpAddress>> HttpConnection::resolve(const std::string& host, WhyGiveUp why_give_up) {
    if (const auto ip = IpAddress::parse(host)) return std::vector{*ip};
    std::packaged_task<Result<std::vector<IpAddress>>(asio::io_context&)> lookup(
        [host](asio::io_context& io) { return look_up(io, host); });
    auto found = lookup.get_future();
    const auto keeps_running = asio::make_work_guard(*io_);
    io_->restart();
    start_detached("consul-dns", [io = io_, lookup = std::move(lookup)]() mutable {
        lookup(*io);
        asio::post(*io, [] {});
    });
    while (found.wait_for(Duration::zero()) != std::future_status::ready) {
        if (const std::error_code reason = why_give_up()) return Error(reason);
        io_->run_one_for(poll_interval);
    }
    return found.get();
}

std::error_code HttpConnection::open(const SocketAddress& to, std::shared_ptr<transports::Tls> tls,
                                     WhyGiveUp why_give_up) {
    link_ = std::make_shared<transports::Link>(io_->get_executor());
    link_->expire_after(dial_timeout);
    const std::error_code error = run(*io_, *link_, link_->dial(to, std::move(tls)), why_give_up);
    if (error) close();
    // With this limit, a connection that a firewall has forgotten fails as quickly as a dial.
    if (!error) std::ignore = link_->limit_unacknowledged(dial_timeout);
    return error;
}

Result<HttpAnswer> HttpConnection::exchange(const std::string& request, Duration timeout,
                                            AnswerReader& reader, WhyGiveUp why_give_up) {
    MEMBERLIST_ASSERT(is_open());
    std::shared_ptr<transports::Link> link = std::move(link_);
    Result<std::optional<HttpAnswer>> read = std::optional<HttpAnswer>();
    link->expire_after(timeout);
    if (const auto error = run(*io_, *link, converse(*link, request, reader, read), why_give_up))
        return Error(error);
    if (!read) return read.error();
    if (reader.can_take_another()) link_ = std::move(link);
    return std::move(*read).value_or(HttpAnswer());
}

void HttpConnection::wake() {
    asio::post(*io_, [] {});
}

}  // namespace memberlist::consul
