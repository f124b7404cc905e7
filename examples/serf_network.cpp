// An application that asks its cluster, tested without sockets, threads or waiting.
#include <serf/testing.hpp>

#include <iostream>

using namespace std::chrono_literals;
using memberlist::as_bytes;
using memberlist::as_text;
namespace serf = memberlist::serf;

// The application under test: a member that answers the query "load".
serf::Config worker(const std::string& name, const std::string& load) {
    serf::Config config = serf::Config::lan();
    config.node.name = name;
    config.node.seeds = {"worker-1"};
    config.on_event = [load](serf::Serf& self, const serf::Event& event) {
        const auto* query = std::get_if<serf::Query>(&event);
        if (query == nullptr || query->name != "load") return;
        const auto answered = self.respond(*query, as_bytes(load));
        if (!answered) std::cerr << answered.error().message() << '\n';
    };
    return config;
}

int main() try {
    memberlist::testing::Network network;
    serf::Serf one = serf::create_in(network, worker("worker-1", "0.7")).value();
    serf::Serf two = serf::create_in(network, worker("worker-2", "0.2")).value();
    network.run_for(1min);
    const auto replies = one.query("load").value();
    for (const auto& [member, load] : replies.answers) std::cout << member << ": " << as_text(load) << '\n';
    return replies.answers.size() == 2 ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
