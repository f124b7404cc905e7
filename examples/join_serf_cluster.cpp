// Joins a running Serf cluster. It prints events and answers a query, until you press Enter.
#include <serf/serf.hpp>

#include <cstdlib>
#include <iostream>

namespace serf = memberlist::serf;
using namespace std::chrono_literals;

std::string from_environment(const char* name) {
    const char* value = std::getenv(name);
    return value != nullptr ? value : "";
}

void on_event(serf::Serf& node, const serf::Event& event) {
    if (const auto* change = std::get_if<serf::MemberEvent>(&event)) {
        for (const serf::Member& member : change->members)
            std::cout << serf::member_change_name(change->change) << ' ' << member.name << std::endl;
    } else if (const auto* user = std::get_if<serf::UserEvent>(&event)) {
        std::cout << "event " << user->name << ' ' << memberlist::as_text(user->payload) << std::endl;
    } else if (const auto* query = std::get_if<serf::Query>(&event)) {
        if (query->name != "hello") return;
        const auto answered = node.respond(*query, memberlist::as_bytes("hello from C++"));
        if (!answered) std::cerr << answered.error().message() << '\n';
    }
}

int main(int argc, char** argv) try {
    if (argc < 4) {
        std::cerr << "usage: join_serf_cluster NAME IP:PORT SEED...\n";
        return 2;
    }
    const auto address = memberlist::SocketAddress::parse(argv[2]).value();  // throws on an error

    serf::Config config = serf::Config::lan();  // Serf's default profile; or wan(), local()
    config.node.name = argv[1];
    config.node.bind_host = address.ip.to_string();
    config.node.bind_port = address.port;
    config.node.seeds.assign(argv + 3, argv + argc);
    config.node.label = from_environment("MEMBERLIST_LABEL");
    const std::string key = from_environment("MEMBERLIST_ENCRYPT");
    if (!key.empty()) config.node.secret_key = memberlist::parse_key(key).value();
    config.keyring_file = from_environment("KEYRING_FILE");
    config.tags = {{"language", "cpp"}};
    config.on_event = on_event;

    serf::Serf node = serf::Serf::create(config).value();
    node.wait_until_ready(2min).value();
    std::cin.get();
    if (const auto left = node.leave(); !left) std::cerr << left.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
