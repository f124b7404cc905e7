// watch_context(): tells a node that the application's context is being destroyed.
//
// It starts a wait that never ends, whose handler Asio destroys when the context's reactor has shut
// down. A service of the context could be told earlier, which is too early: closing a socket would
// then remove it from the epoll instance, which another process shares after a fork.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include "net/strand.hpp"

namespace memberlist::net {

enum class WatchEnd : std::uint8_t { canceled, context_destroyed };

// Calls `on_end` once: on the strand after the returned timer was canceled, or else when the
// context is destroyed. Until then, the watch counts as work of the context.
inline std::unique_ptr<Timer> watch_context(const Strand& strand, std::function<void(WatchEnd)> on_end) {
    struct Watch {
        ~Watch() {
            if (on_end) on_end(WatchEnd::context_destroyed);
        }
        void on_canceled(std::error_code) { std::exchange(on_end, nullptr)(WatchEnd::canceled); }

        std::function<void(WatchEnd)> on_end;
    };
    auto timer = strand.make_timer();
    const auto watch = std::make_shared<Watch>();
    timer->wait_until(std::chrono::steady_clock::time_point::max(), calling<&Watch::on_canceled>(watch),
                      nullptr);
    watch->on_end = std::move(on_end);
    return timer;
}

}  // namespace memberlist::net
