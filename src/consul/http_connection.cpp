#include "consul/http_connection.hpp"

#include <asio/co_spawn.hpp>
#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <future>

#include "base/assert.hpp"
#include "base/start_thread.hpp"
#include "consul/http_exchange.hpp"
#include "os/raw_address.hpp"

namespace memberlist::consul {

namespace {

constexpr std::chrono::seconds poll_interval{1};

// Runs `work` to its end, even when giving up, because it refers to its caller's variables. Giving
// up closes `link`, which makes `work` end.
template <class Outcome>
Outcome run(asio::io_context& io, transports::Link& link, asio::awaitable<Outcome> work,
            WhyGiveUp why_give_up) {
    const auto no_memory = std::make_error_code(std::errc::not_enough_memory);
    std::optional<Outcome> outcome;
    const auto keep = [&]() -> asio::awaitable<void> { outcome.emplace(co_await std::move(work)); };
    asio::co_spawn(io, keep(), [&](const std::exception_ptr& failure) {
        if (failure) outcome.emplace(no_memory);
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
    return std::move(*outcome);
}

Result<std::vector<IpAddress>> look_up(const std::string& host) {
    const auto addresses = os::look_up_host(host, 0);
    if (!addresses) return addresses.error();
    std::vector<IpAddress> found;
    for (const SocketAddress& address : *addresses) found.push_back(address.ip);
    return found;
}

}  // namespace

asio::awaitable<Result<HttpAnswer>> converse(transports::Link& link, const std::string& request,
                                             Duration timeout, AnswerReader& reader, const OnPart& on_part) {
    link.expire_after(timeout);
    // If this fails, the read below reports why, or gets an answer that says so.
    co_await link.write(as_bytes(request));
    for (Bytes bytes;; bytes.clear()) {
        const std::error_code error = co_await link.read(bytes);
        if (error && error != Errc::stream_closed) co_return Error(error);
        auto read = reader.feed(bytes);
        if (!read) co_return read.error();
        std::optional<HttpAnswer>& answer = *read;
        if (on_part) {
            const std::string part = answer ? std::exchange(answer->body, {}) : reader.take_body();
            if (!part.empty() && !on_part(part)) co_return Error(Errc::operation_canceled);
        }
        if (answer) co_return std::move(*answer);
    }
}

HttpConnection::HttpConnection(Duration dial_timeout)
    : dial_timeout_(dial_timeout), io_(std::make_shared<asio::io_context>()) {}

// The system's lookup cannot be interrupted, so it gets a thread that we can leave behind.
Result<std::vector<IpAddress>> HttpConnection::resolve(const std::string& host, WhyGiveUp why_give_up) {
    if (const auto ip = IpAddress::parse(host)) return std::vector{*ip};
    std::packaged_task<Result<std::vector<IpAddress>>()> lookup([host] { return look_up(host); });
    auto found = lookup.get_future();
    const auto keeps_running = asio::make_work_guard(*io_);
    io_->restart();
    start_detached("consul-dns", [io = io_, lookup = std::move(lookup)]() mutable {
        lookup();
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
    link_->expire_after(dial_timeout_);
    const std::error_code error = run(*io_, *link_, link_->dial(to, std::move(tls)), why_give_up);
    if (error) close();
    // With this limit, a connection that a firewall has forgotten fails as quickly as a dial.
    if (!error) std::ignore = link_->limit_unacknowledged(dial_timeout_);
    return error;
}

std::error_code HttpConnection::adopt(os::Socket socket) {
    link_ = std::make_shared<transports::Link>(io_->get_executor());
    // Asio needs the protocol only to open a socket, or to tell its addresses.
    return link_->adopt(socket, asio::ip::tcp::v4());
}

Result<HttpAnswer> HttpConnection::exchange(const std::string& request, Duration timeout,
                                            AnswerReader& reader, WhyGiveUp why_give_up,
                                            const OnPart& on_part) {
    MEMBERLIST_ASSERT(is_open());
    std::shared_ptr<transports::Link> link = std::move(link_);
    auto answer = run(*io_, *link, converse(*link, request, timeout, reader, on_part), why_give_up);
    if (answer && reader.can_take_another()) link_ = std::move(link);
    return answer;
}

void HttpConnection::wake() {
    asio::post(*io_, [] {});
}

}  // namespace memberlist::consul
