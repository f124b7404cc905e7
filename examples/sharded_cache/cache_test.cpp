// Tests the cache with three nodes, one of which crashes.
#include <memberlist/testing.hpp>

#include <iostream>

#include "cache.hpp"

using namespace std::chrono_literals;

void check(const std::string& claim, bool holds) {
    if (!holds) throw std::runtime_error("FAILED  " + claim);
    std::cout << "ok      " << claim << '\n';
}

memberlist::Config named(const std::string& name) {
    memberlist::Config config;
    config.name = name;
    config.log = nullptr;
    if (name != "anna") config.seeds = {"anna"};  // the name of a node is its host name here
    return config;
}

int main() try {
    memberlist::testing::Network network;
    const auto create = [&](memberlist::Config config) { return network.create(std::move(config)); };
    Cache anna(named("anna"), create);
    Cache bert(named("bert"), create);
    Cache cleo(named("cleo"), create);
    network.run_for(5s);
    anna.put("grass", "green").value();
    check("all get the value from its owner", memberlist::as_text(bert.get("grass").value()) == "green");

    network.partition({"cleo"});
    check("a request ends when the owner fails",
          anna.get("grass").error().code == memberlist::Errc::no_response);
    check("then the key has another owner", anna.get("grass").value().empty());
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
