#include "memberlist/result.hpp"

#include <memory>
#include <string>

#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>

#include "support/catch.hpp"

using namespace memberlist;

namespace {

Result<int> half(int number) {
    if (number % 2 != 0) return Error{Errc::invalid_argument, std::to_string(number) + " is odd"};
    return number / 2;
}

}  // namespace

TEST_CASE("the value of a failure throws an exception with its code and detail", "[base][result]") {
    CHECK(half(4).value() == 2);
    try {
        (void)half(3).value();
        FAIL("nothing was thrown");
    } catch (const std::system_error& error) {
        CHECK(error.code() == Errc::invalid_argument);
        CHECK_THAT(error.what(), Catch::Contains("3 is odd"));
    }
    CHECK_NOTHROW(Result<void>().value());
    CHECK_THROWS_AS(Result<void>(Errc::timed_out).value(), std::system_error);
}

TEST_CASE("results can be chained, and the first failure is the result", "[base][result]") {
    CHECK(half(8).and_then(half).and_then(half).value() == 1);
    CHECK(half(6).and_then(half).and_then(half).error().detail == "3 is odd");
    CHECK(half(8).transform([](int number) { return std::to_string(number); }).value() == "4");
    CHECK(half(7).transform([](int number) { return std::to_string(number); }).error().detail == "7 is odd");
    CHECK(half(8).value_or(-1) == 4);
    CHECK(half(7).value_or(-1) == -1);
}

TEST_CASE("a success without a value, or a function that returns nothing, can be part of a chain",
          "[base][result]") {
    int seen = 0;
    const auto see = [&seen](int number) { seen = number; };
    const Result<void> done = half(8).transform(see);
    CHECK(done);
    CHECK(seen == 4);
    CHECK(done.transform([] { return 7; }).value() == 7);
    CHECK(done.transform([&seen] { ++seen; }));
    CHECK(seen == 5);

    const Result<int> odd = half(3);
    CHECK(odd.transform(see).error().detail == "3 is odd");
    CHECK(odd.transform(see).transform([] { return 7; }).error().detail == "3 is odd");
    CHECK(seen == 5);
}

TEST_CASE("a value that can only be moved can be taken out of a result", "[base][result]") {
    Result<std::unique_ptr<int>> owned(std::make_unique<int>(7));
    const std::unique_ptr<int> taken = std::move(owned).value();
    CHECK(*taken == 7);
}

TEST_CASE("reading the value of a failure ends the program with a message", "[base][result][loopback]") {
    std::array<int, 2> pipe{};
    REQUIRE(::pipe(pipe.data()) == 0);
    const pid_t child = ::fork();
    if (child == 0) {
        ::dup2(pipe[1], STDERR_FILENO);
        std::signal(SIGABRT, SIG_DFL);
        const int value = *half(3);
        ::_exit(value);
    }
    ::close(pipe[1]);
    std::string text(1'000, '\0');
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(0, ::read(pipe[0], text.data(), text.size()))));
    ::close(pipe[0]);
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(WIFSIGNALED(status));
    CHECK_THAT(text, Catch::Contains("3 is odd"));
}
