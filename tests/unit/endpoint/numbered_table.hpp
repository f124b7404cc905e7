// Push/pull messages for tests that play the peers of an EndpointBench.
#pragma once

#include <string>
#include <vector>

#include "wire/encode.hpp"

namespace memberlist::test {

struct NumberedTable {
    bool join = false;
    std::string_view user_state{};
    bool is_compatible = true;  // the protocol versions of its members
};

// A push/pull that lists "n0" at 10.0.0.1, "n1" at 10.0.0.2, and so on, for these `numbers`.
inline Bytes numbered_table(const std::vector<int>& numbers, const NumberedTable& table = {}) {
    const Bytes versions = table.is_compatible ? Bytes{1, 5, 2, 0, 0, 0} : Bytes{9, 9, 9, 0, 0, 0};
    Bytes message;
    wire::encode_push_pull_header(table.join, numbers.size(), table.user_state.size(), message);
    for (const int number : numbers) {
        const std::string name = "n" + std::to_string(number);
        const Bytes ip{10, 0, 0, static_cast<std::uint8_t>(number + 1)};
        wire::encode_push_node({.name = name,
                                .address = BytesView(ip),
                                .port = 7946,
                                .meta = {},
                                .incarnation = 1,
                                .state = 0,
                                .versions = BytesView(versions)},
                               message);
    }
    append(message, as_bytes(table.user_state));
    return message;
}

}  // namespace memberlist::test
