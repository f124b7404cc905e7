#include "io/line_queue.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <future>
#include <thread>

#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::tools {
namespace {

using namespace std::chrono_literals;

// A pipe whose reader reads only on demand. The writer stays open, because a queue's thread may
// still use it after the queue was destroyed.
class StalledPipe {
public:
    StalledPipe() {
        REQUIRE(::pipe(ends_.data()) == 0);
        REQUIRE(::fcntl(writer(), F_SETPIPE_SZ, 4096) >= 4096);
    }
    ~StalledPipe() { close_reader(); }
    StalledPipe(const StalledPipe&) = delete;
    StalledPipe& operator=(const StalledPipe&) = delete;

    int writer() const { return ends_[1]; }
    void close_reader() {
        if (ends_[0] >= 0) ::close(ends_[0]);
        ends_[0] = -1;
    }
    std::string read_until(std::string_view end) {
        std::string text;
        std::array<char, 512> piece{};
        while (!text.ends_with(end)) {
            const ssize_t size = ::read(ends_[0], piece.data(), piece.size());
            REQUIRE(size > 0);
            text.append(piece.data(), static_cast<std::size_t>(size));
        }
        return text;
    }

private:
    std::array<int, 2> ends_{-1, -1};
};

std::string dropped_line(LineClock::Time, std::size_t count) { return std::to_string(count) + " dropped\n"; }

TEST_CASE("held lines follow the first one, which gets the earliest time", "[tools][loopback]") {
    StalledPipe pipe;
    LineQueue queue({.descriptor = pipe.writer(), .dropped_line = dropped_line});
    queue.hold();
    LineClock::Time early;
    queue.push_now([&](LineClock::Time time) {
        early = time;
        return "early\n";
    });
    CHECK(queue.finish(1ms) == 1);
    queue.begin_with([early](LineClock::Time time) { return time == early ? "first\n" : "out of order\n"; });
    CHECK(pipe.read_until("early\n") == "first\nearly\n");
}

TEST_CASE("a stalled reader delays nobody, and lines that found no room are counted in their place",
          "[tools][loopback]") {
    StalledPipe pipe;
    int times_full = 0;
    LineQueue queue(
        {.descriptor = pipe.writer(), .bytes_max = 16 * 1024, .dropped_line = dropped_line, .on_full = [&] {
             ++times_full;
         }});
    std::string line(127, 'x');  // 32 of them fill the pipe
    line += '\n';
    for (int i = 0; i < 1'000; ++i) queue.push(line);
    CHECK(times_full == 1);
    CHECK(queue.finish(1ms) > 0);

    const std::string text = pipe.read_until(" dropped\n");
    const std::size_t written = text.size() / line.size();
    CHECK(written >= 70);
    CHECK(written <= 128 + 33);
    CHECK(text.substr(written * line.size()) == dropped_line({}, 1'000 - written));
    CHECK(queue.finish(test::patience) == 0);

    queue.push("on it goes\n");
    CHECK(pipe.read_until("\n") == "on it goes\n");
}

TEST_CASE("long lines fill the queue sooner than short ones", "[tools][loopback]") {
    const auto room_for = [](std::size_t size) {
        StalledPipe pipe;
        bool is_full = false;
        LineQueue queue({.descriptor = pipe.writer(),
                         .bytes_max = 1024 * 1024,
                         .dropped_line = dropped_line,
                         .on_full = [&] { is_full = true; }});
        std::size_t pushed = 0;
        for (; pushed < 1'000 && !is_full; ++pushed) queue.push(std::string(size, 'x'));
        return pushed;
    };
    CHECK(room_for(500) == 1'000);
    // One is being written, one exceeds the limit, one is dropped.
    CHECK(room_for(100'000) <= 13);
}

TEST_CASE("beyond a burst, lines are written at a limited rate", "[tools][loopback]") {
    StalledPipe pipe;
    LineQueue queue({.descriptor = pipe.writer(),
                     .bytes_per_second = 1'000,
                     .burst_bytes = 2'000,
                     .dropped_line = dropped_line});
    const auto begin = std::chrono::steady_clock::now();
    for (int i = 0; i < 30; ++i) queue.push(std::string(99, 'x') + "\n");
    CHECK(queue.finish(test::patience) == 0);
    CHECK(std::chrono::steady_clock::now() - begin >= 900ms);  // 1,000 bytes more than the burst
}

TEST_CASE("lines are made by the thread that writes them, for the time at which they were pushed",
          "[tools][loopback]") {
    StalledPipe pipe;
    LineQueue queue({.descriptor = pipe.writer(), .dropped_line = dropped_line});
    std::promise<std::thread::id> maker;
    const auto before = std::chrono::system_clock::now();
    queue.push(10, [&](LineClock::Time time) {
        maker.set_value(std::this_thread::get_id());
        return std::string(time >= before && time <= std::chrono::system_clock::now() ? "now\n" : "then\n");
    });
    CHECK(pipe.read_until("\n") == "now\n");
    CHECK(maker.get_future().get() != std::this_thread::get_id());
}

TEST_CASE("a write that fails is told once and repeated, and nothing is lost meanwhile",
          "[tools][loopback]") {
    StalledPipe pipe;
    const int output = ::dup(STDOUT_FILENO);  // the number of a descriptor that can be replaced
    const int full = ::open("/dev/full", O_WRONLY);
    REQUIRE(::dup2(full, output) == output);
    std::atomic<int> failures = 0;
    std::promise<std::error_code> failure;
    LineQueue queue({.descriptor = output,
                     .retry_every = 1ms,
                     .dropped_line = dropped_line,
                     .on_failure = [&](const std::error_code& error) {
                         if (++failures == 1) failure.set_value(error);
                     }});
    queue.push("first\n");
    queue.push("second\n");
    auto told = failure.get_future();
    REQUIRE(told.wait_for(test::patience) == std::future_status::ready);
    CHECK(told.get() == std::errc::no_space_on_device);
    CHECK(queue.finish(test::patience) == 2);  // at once, because waiting does not help

    REQUIRE(::dup2(pipe.writer(), output) == output);
    CHECK(pipe.read_until("second\n") == "first\nsecond\n");
    CHECK(queue.finish(test::patience) == 0);
    CHECK(failures == 1);
    ::close(full);
    ::close(output);
}

TEST_CASE("a pipe whose reader has gone is an error, not the end of the program", "[tools][loopback]") {
    StalledPipe pipe;
    pipe.close_reader();
    std::promise<std::error_code> failure;
    LineQueue queue({.descriptor = pipe.writer(),
                     .retry_every = 1h,
                     .dropped_line = dropped_line,
                     .on_failure = [&](const std::error_code& error) { failure.set_value(error); }});
    queue.push("first\n");
    auto told = failure.get_future();
    REQUIRE(told.wait_for(test::patience) == std::future_status::ready);
    CHECK(told.get() == std::errc::broken_pipe);
}

}  // namespace
}  // namespace memberlist::tools
