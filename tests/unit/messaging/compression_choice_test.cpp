// Whether large batches are compressed, on links of different speeds.
#include "messaging/compression_choice.hpp"

#include <string>

#include "support/catch.hpp"

namespace memberlist::messaging::compression_choice_test {

// Compressing takes 2 ns per byte.
struct Way {
    // Returns a letter for each batch: "c" if it was compressed, and "p" if it was plain.
    std::string send(std::size_t batches, std::size_t bytes = 100'000) {
        std::string ways;
        for (std::size_t i = 0; i < batches; ++i) {
            const bool compresses = choice.compresses(bytes);
            const std::size_t wire_bytes = compresses ? bytes * kept_percent / 100 : bytes;
            const std::chrono::nanoseconds took(wire_bytes * 8'000 / megabits + (compresses ? 2 * bytes : 0));
            compresses ? choice.on_compressed(bytes, wire_bytes, took) : choice.on_plain(bytes, 0, took);
            ways += compresses ? 'c' : 'p';
        }
        return ways;
    }

    std::size_t megabits = 10'000;
    std::size_t kept_percent = 40;
    CompressionChoice choice;
};

TEST_CASE_METHOD(Way, "a fast link gives up compression, and checks that now and then") {
    CHECK(send(69) == "cc" + std::string(64, 'p') + "cpp");
}

TEST_CASE_METHOD(Way, "a slow link never goes without compression, however well the data shrinks") {
    megabits = GENERATE(1U, 10U, 100U);
    kept_percent = GENERATE(1U, 40U, 100U);
    CHECK(send(100) == std::string(100, 'c'));
}

TEST_CASE_METHOD(Way, "a link of 1 Gbit/s tries to go without compression less and less often") {
    megabits = 1'000;
    CHECK(send(77) == "ccp" + std::string(8, 'c') + 'p' + std::string(64, 'c') + 'p');
    CHECK(std::ranges::count(send(10'000), 'p') == 3);
}

TEST_CASE_METHOD(Way, "a link that is not swift keeps compression, even for data that does not shrink") {
    megabits = 1'000;
    kept_percent = 100;
    CHECK(std::ranges::count(send(12 + 3 * 65), 'p') == 5);
    megabits = 10'000;
    CHECK(send(66).ends_with("cpp"));
}

TEST_CASE_METHOD(Way, "compression stays where going without is hardly quicker") {
    megabits = 2'600;
    CHECK(send(5) == "ccpcc");
}

TEST_CASE_METHOD(Way, "compression returns after two slow batches, but not after one") {
    send(10);
    megabits = 10;
    CHECK(send(1) == "p");
    megabits = 10'000;
    CHECK(send(2) == "pp");
    megabits = 10;
    CHECK(send(100) == "pp" + std::string(98, 'c'));
}

TEST_CASE_METHOD(Way, "one compressed batch that was held up does not make going without look better") {
    megabits = 2'000;
    send(1);
    megabits = 200;
    send(1);
    megabits = 2'000;
    CHECK(send(3) == "pcc");
}

TEST_CASE_METHOD(Way, "batches of other sizes, and those after a silence, begin compressed") {
    send(10);
    CHECK(send(3, 1'000'000) == "ccp");
    choice.forget();
    CHECK(send(3) == "ccp");
}

}  // namespace memberlist::messaging::compression_choice_test
