// Serf's queries: alice asks all members for their load, and they answer.
#include <serf/serf.hpp>

#include <iostream>

using namespace std::chrono_literals;
using memberlist::serf::Serf;

// --- answering ---

// Answers the query "load".
void on_event(Serf& serf, const memberlist::serf::Event& event) {
    const auto* const query = std::get_if<memberlist::serf::Query>(&event);
    if (query == nullptr || query->name != "load") return;
    if (const auto answered = serf.respond(*query, memberlist::as_bytes("0.25")); !answered)
        std::cerr << answered.error().message() << '\n';
}

// --- asking ---

memberlist::Result<Serf> start(std::string name) {
    memberlist::serf::Config config = memberlist::serf::Config::local();
    config.node.name = std::move(name);
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;       // picks a free port
    config.node.tcp_timeout = 1min;  // enough even for a busy machine
    config.on_event = on_event;
    return Serf::create(config);
}

int main() {
    auto alice = start("alice");
    auto bob = start("bob");
    if (!alice || !bob) return 1;
    if (const auto joined = bob->join({alice->memberlist().bound_address().to_string()}, 1min); !joined)
        return std::cerr << joined.error().message() << '\n', 1;

    // A query ends after 16 rounds of gossip, so a member that is busy may miss it.
    auto replies = alice->query("load");
    for (int tries = 1; replies && replies->answers.size() < 2 && tries < 40; ++tries)
        replies = alice->query("load");
    if (!replies) return std::cerr << replies.error().message() << '\n', 1;
    for (const auto& [member, load] : replies->answers)
        std::cout << member << ": " << memberlist::as_text(load) << '\n';
    return replies->answers.size() == 2 ? 0 : 1;
}
