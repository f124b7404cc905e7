// Serf's queries: alice asks all members for their load, and they answer.
#include <serf/serf.hpp>

#include <iostream>

using namespace std::chrono_literals;
namespace serf = memberlist::serf;

// --- answering ---

// Answers the query "load".
void on_event(serf::Serf& node, const serf::Event& event) {
    const auto* const query = std::get_if<serf::Query>(&event);
    if (query == nullptr || query->name != "load") return;
    if (const auto answered = node.respond(*query, memberlist::as_bytes("0.25")); !answered)
        std::cerr << answered.error().message() << '\n';
}

// --- asking ---

serf::Serf start(std::string name) {
    serf::Config config = serf::Config::local();
    config.node.name = std::move(name);
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;       // picks a free port
    config.node.tcp_timeout = 1min;  // enough even for a busy machine
    config.on_event = on_event;
    return serf::Serf::create(config).value();
}

int main() try {
    serf::Serf alice = start("alice");
    serf::Serf bob = start("bob");
    bob.join({alice.memberlist().bound_address().to_string()}, 1min).value();

    // --- repeating ---
    // A query ends after 16 rounds of gossip, so a member that is busy may miss it.
    auto replies = alice.query("load", {}, {.enough = 2}).value();
    for (int tries = 1; replies.answers.size() < 2 && tries < 40; ++tries)
        replies = alice.query("load", {}, {.enough = 2}).value();
    for (const auto& [member, load] : replies.answers)
        std::cout << member << ": " << memberlist::as_text(load) << '\n';
    // --- end ---
    if (replies.answers.size() != 2) throw std::runtime_error("a member has not answered");
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
