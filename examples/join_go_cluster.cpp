// Joins a running Go cluster. It prints the members and their changes, until you press Enter.
#include <memberlist/memberlist.hpp>

#include <cstdlib>
#include <iostream>

using namespace memberlist;
using namespace std::chrono_literals;

std::string from_environment(const char* name) {
    const char* value = std::getenv(name);
    return value != nullptr ? value : "";
}

void print_change(const Event& event) {
    if (std::holds_alternative<NodeJoined>(event) || std::holds_alternative<NodeUpdated>(event) ||
        std::holds_alternative<NodeLeft>(event))
        std::cout << to_string(event) << std::endl;
}

int main(int argc, char** argv) try {
    if (argc < 4) {
        std::cerr << "usage: join_go_cluster NAME IP:PORT SEED...\n";
        return 2;
    }
    const SocketAddress address = SocketAddress::parse(argv[2]).value();  // throws on an error

    Config config = Config::production(Config::lan());  // Go's DefaultLANConfig; or wan(), local()
    config.name = argv[1];
    config.bind_host = address.ip.to_string();
    config.bind_port = address.port;
    config.seeds.assign(argv + 3, argv + argc);
    config.label = from_environment("MEMBERLIST_LABEL");
    const std::string key = from_environment("MEMBERLIST_ENCRYPT");
    if (!key.empty()) config.secret_key = parse_key(key).value();
    config.on_event = print_change;

    Memberlist node = Memberlist::create(config).value();
    // After a crash, members may refuse our new address for a minute, plus a second per member.
    node.wait_until_ready(2min).value();
    std::cin.get();
    if (const auto left = node.leave(20s); !left) std::cerr << left.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
