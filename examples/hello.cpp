// A member of a cluster. It prints who joins, leaves and fails, until you press Enter.
#include <memberlist/memberlist.hpp>

#include <fstream>
#include <iostream>

using namespace memberlist;
using namespace std::chrono_literals;

Bytes read_key(const std::string& path) {
    std::string text;
    if (!(std::ifstream(path) >> text)) throw std::runtime_error("cannot read a key from " + path);
    return parse_key(text).value();  // value() throws if there is an error
}

void print_event(const Event& event) {
    if (const auto* joined = std::get_if<NodeJoined>(&event))
        std::cout << joined->node.name << " joined from " << joined->node.address.to_string() << std::endl;
    if (const auto* gone = std::get_if<NodeLeft>(&event))
        std::cout << gone->node.name << (gone->graceful ? " left" : " failed") << std::endl;
}

int main(int argc, char** argv) try {
    if (argc < 5) {
        std::cerr << "usage: hello NAME IP:PORT LABEL KEY-FILE [SEED...]\n";
        return 2;
    }
    const SocketAddress address = SocketAddress::parse(argv[2]).value();
    Config config = Config::own_cluster(argv[3], read_key(argv[4]));
    config.name = argv[1];
    config.bind_host = address.ip.to_string();
    config.bind_port = address.port;
    config.seeds.assign(argv + 5, argv + argc);
    config.log_level = LogLevel::warn;
    config.on_event = print_event;

    Memberlist node = Memberlist::create(config).value();
    node.wait_until_ready(30s).value();
    std::cin.get();
    if (const auto left = node.leave(20s); !left) std::cerr << left.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
