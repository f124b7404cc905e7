// The arguments, input and output of the programs that payloads.py drives.
//
//   PROGRAM TASK caller|responder KEY FILE HOST PORT
//
// FILE holds the payload, and the responder listens at HOST and PORT. Each line of input is a
// count. The program does its operation that often, and prints how many bytes it has handled.
#pragma once

#include <fstream>
#include <functional>
#include <iostream>
#include <iterator>
#include <stdexcept>
#include <string>

#include "memberlist/memberlist.hpp"

namespace memberlist::bench {

// Returns the number of bytes that it has handled, or 0 if it has timed out. Other failures throw.
using Operation = std::function<std::size_t()>;

struct Setup {
    std::string task;
    bool is_caller;
    Bytes key;
    std::string payload;
    std::string host;
    std::uint16_t port;

    std::string address() const { return host + ':' + std::to_string(port); }

    std::size_t verified(BytesView received) const {
        if (as_text(received) != payload) throw std::runtime_error("the payload has changed on its way");
        return received.size();
    }
};

inline Setup parse_setup(int argc, char** argv) {
    if (argc != 7) throw std::runtime_error("unknown arguments");
    std::ifstream file(argv[4], std::ios::binary);
    if (!file) throw std::runtime_error("cannot read the payload");
    return {.task = argv[1],
            .is_caller = std::string_view(argv[2]) == "caller",
            .key = parse_key(argv[3]).value(),
            .payload = std::string(std::istreambuf_iterator<char>(file), {}),
            .host = argv[5],
            .port = static_cast<std::uint16_t>(std::stoul(argv[6]))};
}

// `operate` does all the operations of one line of input.
inline void operate_on_demand(const std::function<std::size_t(std::size_t count)>& operate) {
    for (std::size_t count = 0; std::cin >> count;) std::cout << operate(count) << '\n' << std::flush;
}

inline void repeat_on_demand(const Operation& operate) {
    operate_on_demand([&](std::size_t count) {
        std::size_t bytes = 0;
        for (; count > 0; --count) bytes += operate();
        return bytes;
    });
}

}  // namespace memberlist::bench
