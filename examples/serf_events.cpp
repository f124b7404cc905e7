// Serf's user events: alice tells all members that there is a new version.
#include <serf/serf.hpp>

#include <future>
#include <iostream>

using namespace std::chrono_literals;
namespace serf = memberlist::serf;

serf::Serf start(std::string name, std::promise<std::string>& version) {
    serf::Config config = serf::Config::local();
    config.node.name = std::move(name);
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;       // picks a free port
    config.node.tcp_timeout = 1min;  // enough even for a busy machine
    config.on_event = [&version](const serf::Event& event) {
        const auto* const user = std::get_if<serf::UserEvent>(&event);
        if (user != nullptr && user->name == "deploy")
            version.set_value(std::string(memberlist::as_text(user->payload)));
    };
    return serf::Serf::create(config).value();
}

int main() try {
    std::promise<std::string> at_alice;
    std::promise<std::string> at_bob;
    serf::Serf alice = start("alice", at_alice);
    serf::Serf bob = start("bob", at_bob);
    bob.join({alice.memberlist().bound_address().to_string()}, 1min).value();

    alice.user_event("deploy", memberlist::as_bytes("v1.2")).value();
    std::future<std::string> version = at_bob.get_future();
    if (version.wait_for(1min) != std::future_status::ready)
        throw std::runtime_error("the event has not reached bob");
    std::cout << "bob deploys " << version.get() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
