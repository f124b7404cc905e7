// Admission by tags: a cluster in production refuses a node from staging. The nodes run on virtual
// time.
#include <serf/testing.hpp>

#include <iostream>

using namespace std::chrono_literals;
namespace serf = memberlist::serf;

// --- the policy ---
struct OnlyProduction : memberlist::AdmissionPolicy {
    // Refuses a node that gossip announces.
    std::error_code on_alive(const memberlist::Node& peer) override {
        serf::Tags tags = serf::decode_tags(peer.meta);
        if (tags["env"] == "production") return {};
        std::cerr << "refusing " << peer.address.to_string() << ": its tag env is not production\n";
        return std::make_error_code(std::errc::permission_denied);
    }

    // Refuses a whole join if it would bring such a node.
    std::error_code on_merge(std::span<const memberlist::Node> peers) override {
        for (const memberlist::Node& peer : peers) {
            if (const std::error_code refusal = on_alive(peer)) return refusal;
        }
        return {};
    }
};
// --- end ---

serf::Serf start(memberlist::testing::Network& network, const std::string& name, const std::string& env) {
    serf::Config config = serf::Config::lan();
    config.node.name = name;
    config.node.seeds = {"alice"};
    config.tags = {{"env", env}};
    if (env == "production") config.node.admission = std::make_shared<OnlyProduction>();
    return serf::create_in(network, config).value();
}

int main() try {
    memberlist::testing::Network network;
    const serf::Serf alice = start(network, "alice", "production");
    const serf::Serf bob = start(network, "bob", "production");
    const serf::Serf carol = start(network, "carol", "staging");
    network.run_for(10s);

    for (const serf::Member& member : alice.shared_members()) std::cout << member.name << " is a member\n";
    return alice.find_member("bob") && !alice.find_member("carol") ? 0 : 1;
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
