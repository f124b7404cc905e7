// HostileMember: an inhabitant of the chaos that has the label and the keys, and sends well-formed
// but malicious messages.
//
// It knows every node's table and reaches every running node, even across partitions, and its
// packets are never lost. Members that it invents answer pings, half of them, until it falls silent
// at the end of the chaos.
//
// It leaves out what docs/security.md lists under "What a holder of the key can do", because that
// may break the rules by design. It forges no leaves. It claims a name only from nodes that see its
// owner alive, so it takes none. It raises the incarnation of a member only a little at a time.
//
// It checks two rules itself, which the auditor cannot know:
// - versions: no node lists a member whose versions do not fit.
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

// What it sent. One message may hold many entries.
struct HostileCounters {
    std::uint64_t repeated_members = 0;  ///< Tables that list a live member up to 300 times.
    std::uint64_t invented_members = 0;  ///< Tables of members that do not exist.
    std::uint64_t odd_versions = 0;      ///< Members whose versions fit nobody.
    std::uint64_t forged_deaths = 0;     ///< Members that are alive, then dead, in one packet.
    std::uint64_t alternating_news = 0;  ///< Live members suspected and alive in turn.
    std::uint64_t long_accusers = 0;     ///< Accusations by a name of up to 60,000 bytes.
    std::uint64_t claimed_names = 0;     ///< Live members at another address.
    std::uint64_t answered_pings = 0;    ///< By invented members.

    std::uint64_t messages() const {
        return repeated_members + invented_members + odd_versions + forged_deaths + alternating_news +
               long_accusers + claimed_names + answered_pings;
    }
};

class HostileMember final : private Observer {
public:
    // `frame` is the configuration of the other nodes, with their keyring. `cluster`, `nodes` and
    // `findings` must outlive this object, and this object every step of the cluster.
    HostileMember(Cluster& cluster, const SeedNodes& nodes, const frame::FrameConfig& frame,
                  std::uint64_t seed, Findings& findings);
    HostileMember(const HostileMember&) = delete;
    HostileMember& operator=(const HostileMember&) = delete;

    void begin();
    // Nothing is sent or answered any more.
    void end();

    // How many names it makes up that the nodes may come to know.
    std::size_t names() const { return invented_ + forged_; }
    const HostileCounters& counters() const { return counters_; }

private:
    // A node that receives an attack, and a live member of its table.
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
    const Duration pause_;  // between two attacks, on average
    std::uint32_t deaths_ = 0;
    HostileCounters counters_;
    bool is_active_ = false;
};

}  // namespace memberlist::sim
