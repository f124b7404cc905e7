// Serf's keys: alice changes the key of the whole cluster. The nodes run on virtual time.
#include <serf/testing.hpp>

#include <iostream>

using namespace std::chrono_literals;
using memberlist::Bytes;
namespace serf = memberlist::serf;

// --- rotating ---
// Throws at the first step that a member has refused or missed. The error names that member.
void rotate(serf::Serf& node, const Bytes& old_key, const Bytes& new_key) {
    node.install_key(new_key).value();
    node.use_key(new_key).value();
    node.remove_key(old_key).value();
}
// --- end ---

serf::Serf start(memberlist::testing::Network& network, const std::string& name, const Bytes& key) {
    serf::Config config = serf::Config::lan();
    config.node.name = name;
    config.node.seeds = {"alice"};
    config.node.secret_key = key;
    return serf::create_in(network, config).value();
}

int main() try {
    // Make your own keys with `openssl rand -base64 32`.
    const Bytes old_key = memberlist::parse_key("AAECAwQFBgcICQoLDA0ODw==").value();
    const Bytes new_key = memberlist::parse_key("EBESExQVFhcYGRobHB0eHw==").value();

    memberlist::testing::Network network;
    serf::Serf alice = start(network, "alice", old_key);
    serf::Serf bob = start(network, "bob", old_key);
    network.run_for(1min);

    rotate(alice, old_key, new_key);
    const serf::KeyReport report = bob.list_keys().value();
    for (const auto& [key, members] : report.keys) std::cout << members << " members have " << key << '\n';
    return report.is_complete() && report.members == 2 && report.keys.size() == 1 ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
