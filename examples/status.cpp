// Prints what an application's HTTP server would serve under /status and /metrics.
#include <memberlist/status.hpp>

#include <iostream>

int main() try {
    memberlist::Config config = memberlist::Config::local();
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;  // pick a free port
    config.name = "alice";
    const auto metrics = std::make_shared<memberlist::CollectedMetrics>();
    config.metrics = metrics;
    const memberlist::Memberlist alice = memberlist::Memberlist::create(config).value();
    std::cout << memberlist::status_json(alice) << '\n' << memberlist::prometheus_text(alice, metrics.get());
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
