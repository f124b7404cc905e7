// Serf's tags: bob becomes the primary, and alice finds him by his role.
#include <serf/serf.hpp>

#include <iostream>
#include <thread>

using namespace std::chrono_literals;
namespace serf = memberlist::serf;

serf::Serf start(std::string name) {
    serf::Config config = serf::Config::local();
    config.node.name = std::move(name);
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;       // picks a free port
    config.node.tcp_timeout = 1min;  // enough even for a busy machine
    config.broadcast_timeout = 1min;
    config.tags = {{"role", "standby"}};
    return serf::Serf::create(config).value();
}

// Gossip takes a moment, so this looks again, for up to a minute.
std::string wait_for_primary(const serf::Serf& node) {
    const auto is_primary = [](const serf::MemberView& member) { return member.tag("role") == "primary"; };
    for (int tries = 0; tries < 1'200; ++tries) {
        const std::vector<serf::Member> primaries = node.find_members(is_primary);
        if (!primaries.empty()) return primaries.front().name;
        std::this_thread::sleep_for(50ms);
    }
    throw std::runtime_error("no member has become the primary");
}

int main() try {
    const serf::Serf alice = start("alice");
    serf::Serf bob = start("bob");
    bob.join({alice.memberlist().bound_address().to_string()}, 1min).value();

    bob.set_tags({{"role", "primary"}}).value();
    std::cout << wait_for_primary(alice) << " is the primary\n";
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
