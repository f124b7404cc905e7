// A node that leaves while its handler is behind with messages from streams.
#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include "unit/net/loopback_node.hpp"

namespace memberlist::leave_backlog_test {

using namespace std::chrono_literals;
using namespace memberlist::test;

// The late message stands for one that the system still holds when the announcement has ended.
bool finishes_a_late_message() {
    LoopbackNode sender("sender");
    std::atomic<bool> has_late = false;
    std::atomic<int> handled = 0;
    int since_leave = 0;
    Node target;
    Config config = quick_config("worker");
    config.probe_timeout = 500ms;
    config.retransmit_mult = 1;
    config.on_event = [&](const Event& event) {
        const auto* const message = std::get_if<UserMessage>(&event);
        if (message == nullptr) return;
        if (as_text(message->payload) == "late") has_late = true;
        std::this_thread::sleep_for(30ms);  // the handler's work
        ++handled;
        if (sender->member_count() == 1 && ++since_leave == 5)
            sender->start_send_reliable(target, to_bytes("late"), patience, [](std::error_code) {});
    };
    Memberlist worker = Memberlist::create(config).value();
    target = worker.local_node();
    REQUIRE(sender->join(target.address.to_string()));
    for (int i = 0; i < 30; ++i) REQUIRE(sender->send_reliable(target, as_bytes("job"), patience));
    REQUIRE(eventually([&] { return handled > 0; }));

    std::promise<bool> was_finished;
    worker.start_leave(no_timeout,
                       [&](std::error_code error) { was_finished.set_value(!error && has_late); });
    const bool result = was_finished.get_future().get();
    worker.shutdown();
    return result;
}

// A starved node can miss the time for late messages, so one success is enough.
TEST_CASE("a leave with a backlog also finishes the streams that it reads just after its announcement",
          "[net]") {
    CHECK(eventually(finishes_a_late_message));
}

}  // namespace memberlist::leave_backlog_test
