// Serf's user events: alice tells all members that there is a new version.
#include <serf/serf.hpp>

#include <future>
#include <iostream>

using namespace std::chrono_literals;
using memberlist::serf::Serf;

memberlist::Result<Serf> start(std::string name, std::promise<std::string>& version) {
    memberlist::serf::Config config = memberlist::serf::Config::local();
    config.node.name = std::move(name);
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;       // picks a free port
    config.node.tcp_timeout = 1min;  // enough even for a busy machine
    config.on_event = [&version](const memberlist::serf::Event& event) {
        const auto* const user = std::get_if<memberlist::serf::UserEvent>(&event);
        if (user != nullptr && user->name == "deploy")
            version.set_value(std::string(memberlist::as_text(user->payload)));
    };
    return Serf::create(config);
}

int main() {
    std::promise<std::string> at_alice;
    std::promise<std::string> at_bob;
    auto alice = start("alice", at_alice);
    auto bob = start("bob", at_bob);
    if (!alice || !bob) return 1;
    if (const auto joined = bob->join({alice->memberlist().bound_address().to_string()}, 1min); !joined)
        return std::cerr << joined.error().message() << '\n', 1;

    if (const auto sent = alice->user_event("deploy", memberlist::as_bytes("v1.2")); !sent)
        return std::cerr << sent.error().message() << '\n', 1;
    auto heard = at_bob.get_future();
    if (heard.wait_for(1min) != std::future_status::ready) return 1;
    std::cout << "bob deploys " << heard.get() << '\n';
}
