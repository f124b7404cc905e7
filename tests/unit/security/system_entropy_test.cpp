#include "security/system_entropy.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <set>

#include "support/catch.hpp"

using memberlist::security::SystemEntropy;

namespace {

using Nonce = std::array<std::uint8_t, 12>;

Nonce draw(SystemEntropy& entropy) {
    Nonce drawn{};
    REQUIRE(entropy.fill(drawn));
    return drawn;
}

}  // namespace

TEST_CASE("the system's bytes fill the whole span and do not repeat", "[security][entropy]") {
    SystemEntropy entropy;
    std::array<std::uint8_t, 600> first{};
    std::array<std::uint8_t, 600> second{};
    REQUIRE(entropy.fill(first));
    REQUIRE(entropy.fill(second));
    CHECK(first != second);
    // Eight zeros occur by chance once in 2^64 runs.
    CHECK(std::any_of(first.end() - 8, first.end(), [](std::uint8_t byte) { return byte != 0; }));
    CHECK(entropy.fill({}));
}

TEST_CASE("no nonce comes twice, although many are drawn at once", "[security][entropy]") {
    SystemEntropy entropy;
    std::set<Nonce> nonces;
    for (int i = 0; i < 10'000; ++i) nonces.insert(draw(entropy));
    CHECK(nonces.size() == 10'000);
}

TEST_CASE("after a fork, parent and child draw different nonces", "[security][entropy][loopback]") {
    SystemEntropy entropy;
    draw(entropy);  // some are left, which both processes have
    std::array<int, 2> pipe{};
    REQUIRE(::pipe(pipe.data()) == 0);
    const pid_t child = ::fork();
    if (child == 0) {
        Nonce drawn{};
        const bool is_filled = entropy.fill(drawn);
        const auto written = ::write(pipe[1], drawn.data(), drawn.size());
        ::_exit(is_filled && written == static_cast<ssize_t>(drawn.size()) ? 0 : 1);
    }
    const Nonce ours = draw(entropy);
    Nonce theirs{};
    CHECK(::read(pipe[0], theirs.data(), theirs.size()) == static_cast<ssize_t>(theirs.size()));
    int status = 1;
    ::waitpid(child, &status, 0);
    ::close(pipe[0]);
    ::close(pipe[1]);
    CHECK(status == 0);
    // The last bytes, into which the time is not mixed.
    CHECK_FALSE(std::equal(ours.end() - 4, ours.end(), theirs.end() - 4));
}
