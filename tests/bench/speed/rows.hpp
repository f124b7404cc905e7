// The rows of docs/internals/benchmarks.md that measure one operation: what to do, and how often.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "memberlist/bytes.hpp"

namespace memberlist::speed {

struct Row {
    std::string name;
    std::uint64_t operations = 1;   ///< In one round.
    std::function<void()> prepare;  ///< Before each round, not measured. May be empty.
    std::function<void()> round;    ///< What is measured.
};
using Rows = std::vector<Row>;

// `inputs`: the folder that the Go side has written, so that both read the same bytes.
Rows codec_rows(const std::string& inputs);
Rows packet_rows(const std::string& inputs);
Rows layer_rows(const std::string& inputs);
Rows queue_rows();
Rows push_pull_rows(const std::string& inputs);

// Reads a file of `inputs`. Ends the program if there is none.
Bytes read_input(const std::string& inputs, const std::string& name);
// Reads a file of several texts, each after its length.
std::vector<Bytes> read_inputs(const std::string& inputs, const std::string& name);

// How often the program has allocated memory.
std::uint64_t allocation_count();

// Ends the program: a row does not measure what it should.
[[noreturn]] void fail(const std::string& why);

// Lets the compiler believe that `value` is used.
template <class T>
void keep(T&& value) {
    asm volatile("" : : "r,m"(value) : "memory");
}

// A round of `operations` calls.
template <class Operation>
Row repeated(std::string name, std::uint64_t operations, Operation operation) {
    return {std::move(name), operations, {}, [operations, operation]() mutable {
                for (std::uint64_t i = 0; i < operations; ++i) operation();
            }};
}

inline const std::string key_of_32_bytes = "0123456789abcdef0123456789abcdef";

}  // namespace memberlist::speed
