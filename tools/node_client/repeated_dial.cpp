#include "node_client/repeated_dial.hpp"

#include <algorithm>
#include <asio/co_spawn.hpp>
#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>
#include <vector>

namespace memberlist::tools {

namespace {

using transports::Link;

// The dials of one call. Their handlers share it, because they may outlive the call by a moment.
struct Race {
    explicit Race(const asio::any_io_executor& executor) : pause(executor) {}

    void keep_only(std::shared_ptr<Link> kept) {
        for (const auto& link : links) {
            if (link != kept) link->close();
        }
        links = {std::move(kept)};
    }

    void on_dialed(const std::shared_ptr<Link>& link, std::error_code error) {
        if (result || std::ranges::count(links, link) == 0) return;
        // That we have no descriptor for a further dial says nothing about the peer.
        if (error == std::errc::too_many_files_open && link != links.front()) return link->close();
        keep_only(link);
        result = {link, error};
        pause.cancel();
    }

    asio::steady_timer pause;
    std::vector<std::shared_ptr<Link>> links;  // those that may still win
    std::optional<Dialed> result;
};

}  // namespace

asio::awaitable<Dialed> dial_repeatedly(SocketAddress to, transports::Route route, Duration timeout) {
    constexpr int dials_max = 8;
    const auto executor = co_await asio::this_coro::executor;
    const auto end = std::chrono::steady_clock::now() + timeout;
    const auto race = std::make_shared<Race>(executor);
    for (int dials = 0; !race->result;) {
        if (const auto open = std::ranges::find_if(race->links, &Link::is_connected);
            open != race->links.end()) {
            // This dial is in its TLS handshake, which a further dial would not speed up.
            race->keep_only(*open);
        } else if (dials < dials_max) {
            ++dials;
            const auto link = race->links.emplace_back(std::make_shared<Link>(executor));
            link->expire_after(end - std::chrono::steady_clock::now());
            asio::co_spawn(executor, link->dial_stream(to, route),
                           [race, link](const std::exception_ptr& failure, std::error_code error) {
                               if (failure) std::rethrow_exception(failure);
                               race->on_dialed(link, error);
                           });
        }
        if (race->result) break;
        race->pause.expires_after(timeout / dials_max);
        std::error_code canceled;
        co_await race->pause.async_wait(asio::redirect_error(asio::use_awaitable, canceled));
    }
    co_return *race->result;
}

}  // namespace memberlist::tools
