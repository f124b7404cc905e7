#include "base/spare_buffers.hpp"

#include "support/catch.hpp"

namespace memberlist::spare_buffers_test {
namespace {

using namespace std::chrono_literals;

const std::uint8_t* give(const SpareBuffers& buffers, std::size_t bytes) {
    Bytes used(bytes, 1);
    const std::uint8_t* const memory = used.data();
    buffers.give_back(used);
    CHECK(used.capacity() == 0);
    return memory;
}

TEST_CASE("a spare buffer is reused, empty, for a message of about its size", "[base]") {
    const SpareBuffers buffers(1 << 20);
    const std::uint8_t* const memory = give(buffers, 100'000);
    CHECK(buffers.take(100'001).capacity() >= 100'001);
    CHECK(buffers.take(50'000).capacity() < 100'000);
    const Bytes again = buffers.take(50'001);
    CHECK((again.empty() && again.data() == memory));
    CHECK(buffers.kept_bytes() == 0);
}

TEST_CASE("spare buffers are bounded in number and in bytes", "[base]") {
    const SpareBuffers buffers(1'000'000);
    give(buffers, 100);
    give(buffers, 400'000);
    CHECK(buffers.kept_bytes() == 0);
    for (int i = 0; i < 50; ++i) give(buffers, 20'000);
    CHECK(buffers.kept_bytes() == SpareBuffers::count_max * 20'000);
    for (int i = 0; i < 5; ++i) give(buffers, 300'000);
    CHECK(buffers.kept_bytes() == 900'000);
}

TEST_CASE("spare buffers give way to a buffer that is as large as their limit", "[base]") {
    const SpareBuffers buffers(1'000'000);
    give(buffers, 20'000);
    give(buffers, 100'000);
    CHECK(buffers.take(999'999).empty());
    CHECK(buffers.kept_bytes() == 120'000);
    CHECK(buffers.take(1'000'000).empty());
    CHECK(buffers.kept_bytes() == 0);
}

TEST_CASE("a spare buffer is freed unless it is used", "[base]") {
    const SpareBuffers buffers(1 << 20);
    const TimePoint start(1s);
    give(buffers, 20'000);
    give(buffers, 100'000);
    buffers.expire(start);
    Bytes used = buffers.take(20'000);
    buffers.give_back(used);
    buffers.expire(start + SpareBuffers::keep_time);
    CHECK(buffers.kept_bytes() == 20'000);
    buffers.expire(start + 2 * SpareBuffers::keep_time);
    CHECK(buffers.kept_bytes() == 0);
}

}  // namespace
}  // namespace memberlist::spare_buffers_test
