// AcceptLoop: waits for the clients of a listening socket, with standalone Asio or with Boost's.
//
// A client that cannot be accepted, for example because too many files are open, keeps the socket
// readable. The loop then pauses instead of spinning. All calls come from the socket's thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

namespace memberlist::tools {

template <class Listener, class Timer>
class AcceptLoop {
public:
    // `listener` outlives this object. `take` accepts one client, or returns false.
    AcceptLoop(Listener& listener, std::function<bool()> take)
        : listener_(listener), take_(std::move(take)), timer_(listener.get_executor()) {
        listener_.non_blocking(true);
    }
    AcceptLoop(const AcceptLoop&) = delete;
    AcceptLoop& operator=(const AcceptLoop&) = delete;

    // Starts the loop, cuts a pause short, or continues after an exception.
    void resume() {
        constexpr std::chrono::milliseconds pause{50};
        if (is_watching_) return;
        if (!has_started_ || take_()) {
            listener_.async_wait(Listener::wait_read, then_clear(is_watching_));
            is_watching_ = has_started_ = true;
        } else if (!is_pausing_) {
            timer_.expires_after(pause);
            timer_.async_wait(then_clear(is_pausing_));
            is_pausing_ = true;
        }
    }

private:
    auto then_clear(bool& flag) {
        return [this, &flag, alive = std::weak_ptr(alive_)](const auto& /*error*/) {
            if (alive.expired()) return;
            flag = false;
            resume();
        };
    }

    Listener& listener_;
    const std::function<bool()> take_;
    Timer timer_;
    const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
    bool has_started_ = false;
    bool is_watching_ = false;
    bool is_pausing_ = false;
};

}  // namespace memberlist::tools
