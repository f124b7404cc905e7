// A service without a Consul agent: it registers, reports its health, and finds another service.
#include <pthread.h>
#include <signal.h>

#include <serf/consul.hpp>
#include <serf/consul_watch.hpp>

#include <iostream>
#include <thread>

namespace serf = memberlist::serf;
using namespace std::chrono_literals;
using enum serf::ConsulHealth;

int main(int argc, char** argv) try {
    if (argc < 3) return std::cerr << "usage: example_consul_service HOST:8301... UUID\n", 2;
    const std::vector<std::string> servers(argv + 1, argv + argc - 1);
    const std::string uuid = argv[argc - 1];

    // Blocked before the first thread starts, so that only sigwait() receives them.
    sigset_t signals;
    sigemptyset(&signals);
    for (const int number : {SIGINT, SIGTERM}) sigaddset(&signals, number);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    // --- registering ---
    auto config = serf::consul_config({.datacenter = "dc1", .node_id = uuid, .build = "1.14.11"}).value();
    config.node = memberlist::Config::production(config.node);  // named after this host
    config.node.seeds = servers;                                // all of them
    auto node = serf::Serf::create(config).value();
    auto web = serf::register_services(node, {{.name = "web", .port = 8080, .health = critical}}).value();
    auto db = serf::watch_service(node, {.name = "db"}).value();
    std::ignore = db->wait_until_known(30s);     // fails while the servers have no leader
    const auto found = db->instances().value();  // call this whenever you need the list
    // Load your data and open port 8080 here. Consul does not offer a critical service.
    web->set_health("web", passing).value();

    // --- serving ---
    for (const auto& instance : found) std::cout << instance.address << ':' << instance.port << '\n';
    std::cout << "serving until SIGTERM" << std::endl;
    int number = 0;
    sigwait(&signals, &number);

    // Drain: serve on until the callers have heard of it.
    if (web->set_health("web", critical, "stopping") && web->wait_until_synced(30s))
        std::this_thread::sleep_for(2s);
    node.leave().value();
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
