// Tests the cache with three nodes, one of which crashes.
#include <memberlist/testing.hpp>

#include <iostream>

#include "cache.hpp"

using namespace std::chrono_literals;

int failures = 0;

void check(const char* what, bool holds) {
    std::cout << (holds ? "ok      " : "FAILED  ") << what << '\n';
    failures += !holds;
}

memberlist::Config named(const std::string& name) {
    memberlist::Config config;
    config.name = name;
    config.log = nullptr;
    if (name != "anna") config.seeds = {"anna"};  // the name of a node is its host name here
    return config;
}

// --- the test ---
int main() {
    memberlist::testing::Network network;
    const auto create = [&](memberlist::Config config) { return network.create(std::move(config)); };
    Cache anna(named("anna"), create), bert(named("bert"), create), cleo(named("cleo"), create);
    network.run_for(5s);
    anna.put("grass", "green").value();
    check("all get the value from its owner", memberlist::as_text(bert.get("grass").value()) == "green");

    network.partition({"cleo"});
    check("a request ends when the owner fails",
          anna.get("grass").error().code == memberlist::Errc::no_response);
    check("then the key has another owner", anna.get("grass").value().empty());
    return failures;
}
