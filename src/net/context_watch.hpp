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

// Calls `on_destroyed`, unless the result was canceled and the strand has run since. The watch
// counts as work of the context.
inline std::unique_ptr<Timer> watch_context(const Strand& strand, std::function<void()> on_destroyed) {
    struct Watch {
        ~Watch() {
            if (on_destroyed) on_destroyed();
        }
        void on_canceled(std::error_code) { on_destroyed = nullptr; }

        std::function<void()> on_destroyed;
    };
    auto timer = strand.make_timer();
    const auto watch = std::make_shared<Watch>();
    timer->wait_until(std::chrono::steady_clock::time_point::max(), calling<&Watch::on_canceled>(watch),
                      nullptr);
    watch->on_destroyed = std::move(on_destroyed);
    return timer;
}

}  // namespace memberlist::net
