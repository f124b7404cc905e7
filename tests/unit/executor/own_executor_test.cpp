// A handler's executor belongs to an event loop that is no context of Asio.
#include <asio/bind_executor.hpp>
#include <future>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "unit/executor/server.hpp"

namespace memberlist::test::own_executor_test {

// Thread-safe.
class TaskQueue {
public:
    using Task = std::packaged_task<void()>;

    void push(Task task) {
        const std::lock_guard lock(mutex_);
        tasks_.push_back(std::move(task));
    }
    std::vector<Task> take_all() {
        const std::lock_guard lock(mutex_);
        return std::exchange(tasks_, {});
    }

private:
    std::mutex mutex_;
    std::vector<Task> tasks_;
};

// Not in the unnamed namespace, where clang would report the functions that Asio only inspects.
struct QueueExecutor {
    template <class Function>
    void execute(Function function) const {
        queue->push(TaskQueue::Task(std::move(function)));
    }
    TaskQueue& query(asio::execution::context_t) const noexcept { return *queue; }
    static constexpr asio::execution::blocking_t::never_t query(asio::execution::blocking_t) noexcept {
        return {};
    }
    bool operator==(const QueueExecutor&) const noexcept = default;

    TaskQueue* queue = nullptr;
};

namespace {

TEST_CASE("a handler runs on an executor whose context is the program's own loop") {
    TaskQueue queue;
    std::string outcome;
    std::thread::id ran_on;
    const auto on_reply = [&](std::error_code error, const Bytes& reply) {
        outcome = error ? error.message() : std::string(as_text(reply));
        ran_on = std::this_thread::get_id();
    };
    const Memberlist node = Memberlist::create(echoing("a")).value();
    async_request(node, "a", "echo", "text", 1h, asio::bind_executor(QueueExecutor{&queue}, on_reply));
    REQUIRE(eventually([&] {
        for (TaskQueue::Task& task : queue.take_all()) task();
        return !outcome.empty();
    }));
    CHECK(outcome == "text");
    CHECK(ran_on == std::this_thread::get_id());
}

}  // namespace
}  // namespace memberlist::test::own_executor_test
