// Runs the service; the main thread waits for signals.
#include <pthread.h>
#include <signal.h>

#include <iostream>

#include "service.hpp"

int main(int argc, char** argv) {
    if (argc < 5) return std::cerr << "usage: serve NAME BIND-ADDRESS HTTP-PORT KEYS-FILE [SEED...]\n", 2;
    // Blocked before the first thread starts, so that only sigwait() receives them.
    sigset_t signals;
    sigemptyset(&signals);
    for (const int number : {SIGHUP, SIGINT, SIGTERM}) sigaddset(&signals, number);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    Service service(argc, argv);
    int number = 0;
    while (sigwait(&signals, &number) == 0 && number == SIGHUP) service.reread_keys();
    service.stop_serving();
    const auto left = service.node().leave(std::chrono::seconds(5));
    if (!left) std::cerr << left.error().message() << '\n';
}
