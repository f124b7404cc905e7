// Starts an operation without blocking, and cancels it. Runs on the in-memory network.
#include <memberlist/testing.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the program, which is a failure.
int main() {
    testing::Network network;
    Config config = Config::lan();
    config.name = "anna";
    const auto anna = network.create(config);
    config.name = "bert";
    auto node = network.create(config);
    if (!anna || !node) return 1;
    network.partition({"anna"});  // so that the join cannot finish
    std::error_code outcome;

    // --- canceling ---
    const OpId id = node->start_join({"anna"}, no_timeout, [&](std::error_code error, const JoinSummary&) {
        outcome = error;  // called once, on the node's thread
    });
    node->cancel(id);  // the join ends with Errc::operation_canceled

    // --- the test ---
    if (!network.run_until([&] { return static_cast<bool>(outcome); }, 1min)) return 1;
    std::cout << outcome.message() << '\n';
    return outcome == Errc::operation_canceled ? 0 : 1;
}
