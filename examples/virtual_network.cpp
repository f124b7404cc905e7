// Tests an application without sockets and without sleeping: three nodes on an in-memory network,
// where the test controls time.
#include <memberlist/testing.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

// --- application ---

// The application: the member whose name comes first is the leader.
class Application {
public:
    explicit Application(Memberlist node) : node_(std::move(node)) {}

    std::string leader() const { return node_.snapshot().begin()->name; }

private:
    Memberlist node_;
};

// --- test ---

Memberlist start(memberlist::testing::Network& network, const std::string& name) {
    Config config = Config::own_cluster("test", to_bytes("a key for a test"));
    config.name = name;
    config.seeds = {"anna"};  // the network's name server knows every node by its name
    config.log = nullptr;
    Memberlist node = network.create(config).value();
    node.wait_until_ready(1min).value();  // a blocking call advances time until it is done
    return node;
}

int main() try {
    memberlist::testing::Network network;
    network.set_quality({.delay = 5ms, .loss = 0.05});
    const Application anna(start(network, "anna"));
    const Application bert(start(network, "bert"));
    const Application cleo(start(network, "cleo"));
    const auto wait_for_leader = [&](const std::string& name, Duration limit) {
        if (!network.run_until([&] { return bert.leader() == name && cleo.leader() == name; }, limit))
            throw std::runtime_error(name + " has not become the leader");
    };
    wait_for_leader("anna", 10s);

    network.partition({"anna"});
    const TimePoint lost = network.now();
    wait_for_leader("bert", 2min);
    std::cout << "without anna, bert leads after "
              << std::chrono::duration_cast<std::chrono::seconds>(network.now() - lost).count() << " s\n";
    network.heal();
    wait_for_leader("anna", 2min);

    // A long pause costs anna the lead, too, although she keeps running.
    network.pause("anna", 30s);
    wait_for_leader("bert", 30s);
    wait_for_leader("anna", 2min);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
