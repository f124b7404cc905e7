#include "base/start_thread.hpp"

#include <atomic>
#include <future>
#include <memory>
#include <vector>

#include "support/catch.hpp"

using namespace memberlist;

TEST_CASE("detached threads all run, however soon they end") {
    constexpr int starters = 4;
    constexpr int threads_each = 500;
    struct Progress {
        std::atomic<int> left{starters * threads_each};
        std::promise<void> done;
    };
    const auto progress = std::make_shared<Progress>();
    const auto done = progress->done.get_future();
    const auto work = [progress] {
        if (--progress->left == 0) progress->done.set_value();
    };
    std::vector<std::thread> threads(starters);
    for (std::thread& thread : threads) {
        thread = std::thread([&] {
            for (int i = 0; i < threads_each; ++i) start_detached("brief", work);
        });
    }
    for (std::thread& thread : threads) thread.join();
    CHECK(done.wait_for(std::chrono::seconds(30)) == std::future_status::ready);
}
