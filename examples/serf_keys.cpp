// Serf's keys: alice changes the key of the whole cluster. The nodes run on virtual time.
#include <serf/testing.hpp>

#include <iostream>

using namespace std::chrono_literals;
using memberlist::Bytes;
namespace serf = memberlist::serf;

// --- rotating ---
// Throws unless every member has taken the step.
void check(const std::string& step, const memberlist::Result<serf::KeyReport>& result) {
    const serf::KeyReport& report = result.value();
    if (report.is_complete()) return;
    for (const auto& [member, why] : report.messages) std::cerr << member << ": " << why << '\n';
    throw std::runtime_error("not every member could " + step);
}

void rotate(serf::Serf& node, const Bytes& old_key, const Bytes& new_key) {
    check("install the new key", node.install_key(new_key));
    check("use the new key", node.use_key(new_key));
    check("remove the old key", node.remove_key(old_key));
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
