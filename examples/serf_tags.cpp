// Serf's tags: bob becomes the primary, and alice finds him by his role.
#include <serf/serf.hpp>

#include <iostream>
#include <thread>

using namespace std::chrono_literals;
using memberlist::serf::Serf;

memberlist::Result<Serf> start(std::string name) {
    memberlist::serf::Config config = memberlist::serf::Config::local();
    config.node.name = std::move(name);
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;       // picks a free port
    config.node.tcp_timeout = 1min;  // enough even for a busy machine
    config.broadcast_timeout = 1min;
    config.tags = {{"role", "standby"}};
    return Serf::create(config);
}

int main() {
    auto alice = start("alice");
    auto bob = start("bob");
    if (!alice || !bob) return 1;
    if (const auto joined = bob->join({alice->memberlist().bound_address().to_string()}, 1min); !joined)
        return std::cerr << joined.error().message() << '\n', 1;

    if (const auto set = bob->set_tags({{"role", "primary"}}); !set)
        return std::cerr << set.error().message() << '\n', 1;
    for (int i = 0; i < 1'200; ++i) {
        for (const auto& member : alice->members())
            if (member.tags.at("role") == "primary")
                return std::cout << member.name << " is the primary\n", 0;
        std::this_thread::sleep_for(50ms);  // gossip takes a moment
    }
    return 1;
}
