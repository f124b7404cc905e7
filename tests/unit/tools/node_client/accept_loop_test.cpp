#include "node_client/accept_loop.hpp"

#include "support/catch.hpp"

namespace memberlist::tools::accept_loop_test {
namespace {

using Handler = std::function<void(int)>;

struct Listener {
    static constexpr int wait_read = 0;
    Listener* get_executor() { return this; }
    void non_blocking(bool) {}
    void async_wait(int, Handler handler) { on_client = std::move(handler); }

    Handler on_client;
    Handler on_time;
};

struct Timer {
    explicit Timer(Listener* owner) : listener(owner) {}
    static void expires_after(std::chrono::milliseconds pause) { CHECK(pause.count() > 0); }
    void async_wait(Handler handler) const { listener->on_time = std::move(handler); }

    Listener* listener;
};

TEST_CASE("a client that cannot be accepted is tried again after a pause", "[tools]") {
    Listener listener;
    int attempts = 0;
    AcceptLoop<Listener, Timer> loop(listener, [&] { return ++attempts > 1; });
    loop.resume();
    std::exchange(listener.on_client, {})(0);
    CHECK(attempts == 1);
    CHECK(listener.on_client == nullptr);

    std::exchange(listener.on_time, {})(0);
    CHECK(attempts == 2);
    CHECK(listener.on_client != nullptr);
    CHECK(listener.on_time == nullptr);
}

}  // namespace
}  // namespace memberlist::tools::accept_loop_test
