// Starts an operation without blocking, and cancels it. Runs on the in-memory network.
#include <memberlist/testing.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

int main() try {
    memberlist::testing::Network network;
    Config config = Config::lan();
    config.name = "anna";
    const Memberlist anna = network.create(config).value();
    config.name = "bert";
    Memberlist node = network.create(config).value();
    network.partition({"anna"});  // so that the join cannot finish

    // --- canceling ---
    std::error_code outcome;
    const OpId id = node.start_join({"anna"}, no_timeout, [&](std::error_code error, const JoinSummary&) {
        outcome = error;  // called once, on the node's thread
    });
    node.cancel(id);  // the join ends with Errc::operation_canceled

    // --- the test ---
    network.run_until([&] { return static_cast<bool>(outcome); }, 1min);
    std::cout << outcome.message() << '\n';
    return outcome == Errc::operation_canceled ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
