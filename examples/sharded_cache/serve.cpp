// Runs the service; the main thread waits for signals.
#include <iostream>

#include "../signals.hpp"
#include "service.hpp"

int main(int argc, char** argv) try {
    const Signals signals;
    Service service(parse_options(argc, argv));
    while (signals.wait() == SIGHUP) service.reread_keys();
    service.stop_serving();
    if (const auto left = service.node().leave(std::chrono::seconds(20)); !left)
        std::cerr << left.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
