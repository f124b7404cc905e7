// A service registry: alice publishes her web server, and bob looks it up.
#include <memberlist/memberlist.hpp>

#include <iostream>

using namespace memberlist;
using namespace std::chrono_literals;

int main() try {
    Config config = Config::local();
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;  // pick a free port
    config.name = "alice";
    Memberlist alice = Memberlist::create(config).value();
    config.name = "bob";
    config.seeds = {alice.bound_address().to_string()};
    Memberlist bob = Memberlist::create(config).value();

    // --- publishing and reading ---
    alice.table("services").set("web", "10.0.0.7:8080").value();

    Table services = bob.table("services");
    services.sync(5s).value();  // waits until bob has joined, and has what the others have
    for (const TableEntry& entry : services.snapshot().entries("web"))
        std::cout << entry.member << " serves at " << entry.value << '\n';

    // --- watching ---
    const TableWatch watch = services.watch("web", [](const TableChange& change) {
        if (!change.value) std::cout << change.member << " no longer serves\n";
    });
    services.sync(5s).value();                     // the watch has seen the entry by now
    alice.table("services").erase("web").value();  // a crash or a leave has the same effect
    services.sync(5s).value();
    return services.snapshot().size() == 0 ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
