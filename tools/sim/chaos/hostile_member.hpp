// HostileMember: a simulated attacker that has the cluster's label and keys, and sends well-formed
// but malicious messages during the chaos phase of a simulation.
//
// It knows every node's member table and reaches every running node, even across partitions, and
// its packets are never lost. Half of the members that it invents answer pings, until the chaos
// phase ends.
//
// It leaves out what docs/security.md lists under "What a holder of the key can do", because those
// attacks may break the rules by design. It forges no leaves. It claims a member's name only at
// nodes that see that member alive, so the claim never succeeds. It raises the incarnation of a
// member only a little at a time.
//
// It checks two rules itself, because the Auditor does not know which members are forged:
// - versions: no node lists a member whose protocol versions are incompatible.
// - healing: no node dials a member that was forged as alive and dead in one packet.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "frame/packet_writer.hpp"
#include "frame/stream_writer.hpp"
#include "sim/chaos/seed_nodes.hpp"
#include "sim/cluster/packet_tap.hpp"

namespace memberlist::sim {

// Counts the messages that the hostile member has sent, by kind of attack. One message may list
// many members.
struct HostileCounters {
    std::uint64_t repeated_members = 0;  ///< Push/pulls that list one live member up to 300 times.
    std::uint64_t invented_members = 0;  ///< Push/pulls that list members that do not exist.
    /// Announcements of members with incompatible protocol versions.
    std::uint64_t odd_versions = 0;
    std::uint64_t forged_deaths = 0;  ///< Packets that call invented members alive, then dead.
    /// Packets that call a live member suspect and alive in turn.
    std::uint64_t alternating_news = 0;
    /// Suspect messages whose accuser has a name of up to 60,000 bytes.
    std::uint64_t long_accusers = 0;
    /// Alive messages that claim a live member's name for another address.
    std::uint64_t claimed_names = 0;
    std::uint64_t answered_pings = 0;  ///< Acks sent in the name of invented members.

    std::uint64_t messages() const {
        return repeated_members + invented_members + odd_versions + forged_deaths + alternating_news +
               long_accusers + claimed_names + answered_pings;
    }
};

class HostileMember final : private Observer {
public:
    // `frame` holds the real nodes' settings for encoding packets and streams, including their
    // keyring. `cluster`, `nodes` and `findings` must outlive this object, and the cluster must not
    // run after this object is destroyed.
    HostileMember(Cluster& cluster, const SeedNodes& nodes, const frame::FrameConfig& frame,
                  std::uint64_t seed, Findings& findings);
    HostileMember(const HostileMember&) = delete;
    HostileMember& operator=(const HostileMember&) = delete;

    void begin();
    // Stops sending attacks and answering pings.
    void end();

    // How many invented member names may end up in the nodes' member tables.
    std::size_t names() const { return invented_ + forged_; }
    const HostileCounters& counters() const { return counters_; }

private:
    // The node that receives an attack, and a live member from its table for the attack to be
    // about.
    struct Target {
        const std::string& name;
        const core::Member& member;
    };

    void attack_later();
    void attack();
    void repeat_member(const Target& target);
    void invent_members(const Target& target);
    void send_odd_versions(const Target& target);
    void forge_deaths(const Target& target);
    void alternate_news(const Target& target);
    void accuse_at_length(const Target& target);
    void claim_name(const Target& target);

    const core::Member* pick_live_member(const core::MemberTable& members);
    void check_versions();
    void send_packet(const std::string& to, const SocketAddress& from, const std::vector<Bytes>& messages);
    void send_table(const std::string& to, std::size_t entries, BytesView encoded);
    void on_action(HostId host, const endpoint::Action& action, BytesView datagram) override;
    void answer(HostId host, const SocketAddress& invented, BytesView datagram);

    Cluster& cluster_;
    const SeedNodes& nodes_;
    Findings& findings_;
    Rng rng_;
    const frame::FrameConfig frame_;
    SimEntropy entropy_;
    security::MessageCipher cipher_{frame_.keyring, entropy_};
    frame::PacketWriter packets_{frame_, cipher_};
    frame::StreamWriter streams_{frame_, cipher_};
    PacketTap tap_{frame_};
    const std::size_t invented_;
    const std::size_t forged_;
    const Duration pause_;  // the average time between two attacks
    std::uint32_t deaths_ = 0;
    HostileCounters counters_;
    bool is_active_ = false;
};

}  // namespace memberlist::sim
