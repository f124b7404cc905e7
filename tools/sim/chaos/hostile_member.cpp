#include "sim/chaos/hostile_member.hpp"

#include <array>

#include "core/state/alive_message.hpp"
#include "wire/decode.hpp"
#include "wire/encode.hpp"

namespace memberlist::sim {

namespace {

using Versions = std::array<std::uint8_t, 6>;
constexpr Versions common_versions{1, 5, 2, 0, 0, 0};

// The second byte of the IP addresses that the hostile member makes up. Real nodes live in
// 10.0.0.0/16.
constexpr std::uint8_t own_network = 66;     // where invented members answer pings
constexpr std::uint8_t silent_network = 77;  // where nothing ever answers

SocketAddress address_in(std::uint8_t network, std::uint64_t number) {
    const std::array<std::uint8_t, 4> octets{10, network, static_cast<std::uint8_t>(number >> 8),
                                             static_cast<std::uint8_t>(number)};
    return {.ip = *IpAddress::from_bytes(octets), .port = 7946, .scope_id = 0};
}

bool is_in(std::uint8_t network, const SocketAddress& address) {
    return address.ip.mapped_bytes()[13] == network;
}

// Builds an alive message. It holds views of the arguments, which must outlive it.
wire::Alive alive_at(const SocketAddress& address, std::string_view name, std::uint32_t incarnation,
                     BytesView meta, const Versions& versions = common_versions) {
    return {.incarnation = incarnation,
            .node = name,
            .address = address.ip.wire_bytes(),
            .port = address.port,
            .meta = meta,
            .versions = BytesView(versions)};
}

template <class Message>
Bytes encoded(const Message& message) {
    Bytes out;
    wire::encode(message, out);
    return out;
}

// Appends the member that `alive` describes to `table`, the member list of a push/pull.
void add_entry(const wire::Alive& alive, Bytes& table) {
    wire::encode_push_node({.name = alive.node,
                            .address = alive.address,
                            .port = alive.port,
                            .meta = alive.meta,
                            .incarnation = alive.incarnation,
                            .state = static_cast<std::int64_t>(NodeState::alive),
                            .versions = alive.versions},
                           table);
}

}  // namespace

HostileMember::HostileMember(Cluster& cluster, const SeedNodes& nodes, const frame::FrameConfig& frame,
                             std::uint64_t seed, Findings& findings)
    : cluster_(cluster),
      nodes_(nodes),
      findings_(findings),
      rng_(seed),
      frame_(frame),
      entropy_(seed),
      invented_(4 + rng_.below(40)),
      forged_(4 + rng_.below(40)),
      pause_(20ms + rng_.below(Duration(1s))) {
    cluster_.world().add_observer(*this);
}

void HostileMember::begin() {
    is_active_ = true;
    attack_later();
}

void HostileMember::end() {
    is_active_ = false;
    check_versions();
}

void HostileMember::attack_later() {
    cluster_.at(cluster_.now() + 1ms + rng_.below(2 * pause_), [this] {
        if (!is_active_) return;
        attack();
        attack_later();
    });
}

void HostileMember::attack() {
    const auto node = static_cast<std::uint32_t>(rng_.below(nodes_.size()));
    if (!nodes_.can_act(node)) return;
    const std::string& name = nodes_.at(node).name;
    const core::Member* member = pick_live_member(cluster_.state(name).members);
    if (member == nullptr) return;
    const Target target{name, *member};
    switch (rng_.below(7)) {
        case 0: return repeat_member(target);
        case 1: return invent_members(target);
        case 2: return send_odd_versions(target);
        case 3: return forge_deaths(target);
        case 4: return alternate_news(target);
        case 5: return accuse_at_length(target);
        default: return claim_name(target);
    }
}

const core::Member* HostileMember::pick_live_member(const core::MemberTable& members) {
    const std::size_t first = rng_.below(members.size());
    for (std::size_t i = 0; i < members.size(); ++i) {
        const core::Member& member = members[members.all()[(first + i) % members.size()]];
        if (!member.is_gone()) return &member;
    }
    return nullptr;
}

// --- attacks -------------------------------------------------------------------------------------

void HostileMember::repeat_member(const Target& target) {
    ++counters_.repeated_members;
    const auto times = static_cast<std::uint32_t>(2 + rng_.below(300));
    Bytes table;
    for (std::uint32_t i = 0; i < times; ++i) {
        const Bytes meta(rng_.below(40), static_cast<std::uint8_t>(i));
        const SocketAddress elsewhere = address_in(own_network, rng_.below(invented_));
        add_entry(alive_at(elsewhere, target.member.name(), target.member.incarnation + i, meta), table);
    }
    send_table(target.name, times, table);
}

void HostileMember::invent_members(const Target& target) {
    ++counters_.invented_members;
    Bytes table;
    for (std::size_t i = 0; i < invented_; ++i) {
        const Bytes meta(rng_.below(200), static_cast<std::uint8_t>(i));
        const auto incarnation = static_cast<std::uint32_t>(1 + rng_.below(20));
        add_entry(alive_at(address_in(own_network, i), "invented-" + std::to_string(i), incarnation, meta),
                  table);
    }
    send_table(target.name, invented_, table);
}

void HostileMember::send_odd_versions(const Target& target) {
    static constexpr std::array<Versions, 4> odd{
        {{5, 5, 5, 0, 0, 0}, {1, 5, 2, 7, 7, 7}, {1, 5, 9, 0, 0, 0}, {255, 255, 255, 255, 255, 255}}};
    check_versions();
    ++counters_.odd_versions;
    const std::size_t kind = rng_.below(odd.size());
    const std::string name = "odd-" + std::to_string(kind);
    const SocketAddress address = address_in(own_network, kind);
    const wire::Alive ghost = alive_at(address, name, 1 + deaths_, {}, odd[kind]);
    if (rng_.below(2) == 0) return send_packet(target.name, address, {encoded(ghost)});
    Bytes table;
    add_entry(ghost, table);
    add_entry(*core::AliveMessage(target.member), table);
    send_table(target.name, 2, table);
}

void HostileMember::forge_deaths(const Target& target) {
    ++counters_.forged_deaths;
    ++deaths_;
    std::vector<Bytes> messages;
    const std::uint64_t first = rng_.below(forged_);
    for (std::uint64_t i = first; i < std::min<std::uint64_t>(first + 10, forged_); ++i) {
        const std::string name = "forged-" + std::to_string(i);
        messages.push_back(encoded(alive_at(address_in(silent_network, i), name, deaths_, {})));
        messages.push_back(
            encoded(wire::Dead{.incarnation = deaths_, .node = name, .from = target.member.name()}));
    }
    send_packet(target.name, address_in(own_network, 0), messages);
}

// Sends suspect and alive messages about one member in turn, at rising incarnations. The member may
// be real or invented, and keeps its address.
void HostileMember::alternate_news(const Target& target) {
    ++counters_.alternating_news;
    const core::Member& member = target.member;
    std::vector<Bytes> messages;
    const auto times = static_cast<std::uint32_t>(1 + rng_.below(10));
    for (std::uint32_t i = 0; i < times; ++i) {
        const std::uint32_t incarnation = member.incarnation + i;
        const Bytes meta(rng_.below(40), static_cast<std::uint8_t>(i));
        messages.push_back(encoded(wire::Suspect{
            .incarnation = incarnation, .node = member.name(), .from = "accuser-" + std::to_string(i)}));
        messages.push_back(encoded(alive_at(member.address(), member.name(), incarnation + 1, meta)));
    }
    send_packet(target.name, address_in(own_network, 0), messages);
}

void HostileMember::accuse_at_length(const Target& target) {
    ++counters_.long_accusers;
    // Nodes accept an accuser's name of up to 512 bytes, so draw lengths on both sides of that
    // limit.
    const std::string accuser(rng_.below(rng_.below(2) == 0 ? 520 : 60'000), 'a');
    const wire::Suspect suspect{
        .incarnation = target.member.incarnation, .node = target.member.name(), .from = accuser};
    send_packet(target.name, address_in(own_network, 0), {encoded(suspect)});
}

void HostileMember::claim_name(const Target& target) {
    ++counters_.claimed_names;
    const SocketAddress ours = address_in(own_network, rng_.below(invented_));
    send_packet(target.name, ours,
                {encoded(alive_at(ours, target.member.name(), target.member.incarnation + 1, {}))});
}

// --- rules ---------------------------------------------------------------------------------------

void HostileMember::check_versions() {
    for (std::uint32_t i = 0; i < nodes_.size(); ++i) {
        if (!nodes_.is_running(i)) continue;
        for (const char* name : {"odd-0", "odd-1", "odd-2", "odd-3"}) {
            if (cluster_.knows(nodes_.at(i).name, name))
                findings_.add("versions",
                              nodes_.at(i).name + " lists " + name + ", whose versions do not fit");
        }
    }
}

void HostileMember::on_action(HostId host, const endpoint::Action& action, BytesView datagram) {
    // With `doubt_early_verdicts`, a node treats a forged death as a mere suspicion, and probes
    // that member like any other until the suspicion ends. Such a probe may dial the member. Any
    // later dial comes from partition healing, and breaks the rule.
    const auto doubts_death_at = [&](const SocketAddress& address) {
        const core::NodeContext& node = cluster_.world().process(host).state();
        const TimePoint now = cluster_.world().host(host).clock.show(cluster_.world().now());
        const Duration longest_probe = node.config.awareness_max_multiplier * node.config.probe_interval;
        return node.config.doubt_early_verdicts &&
               std::ranges::any_of(node.members.all(), [&](core::MemberId id) {
                   const core::Member& member = node.members[id];
                   return member.address() == address &&
                          (!member.is_gone() || now - member.state_changed <= longest_probe);
               });
    };
    const auto* dial = std::get_if<endpoint::Connect>(&action);
    if (dial != nullptr && is_in(silent_network, dial->to) && !doubts_death_at(dial->to)) {
        findings_.add("healing", cluster_.world().host(host).name + " dialed " + dial->to.to_string() +
                                     ", where nobody has ever lived");
    }
    const auto* sent = std::get_if<endpoint::SendDatagram>(&action);
    if (is_active_ && sent != nullptr && is_in(own_network, sent->to)) answer(host, sent->to, datagram);
}

// --- traffic -------------------------------------------------------------------------------------

void HostileMember::answer(HostId host, const SocketAddress& invented, BytesView datagram) {
    const bool is_mute = invented.ip.wire_bytes().back() % 2 != 0;
    if (is_mute) return;
    static_cast<void>(tap_.read(datagram, [&](BytesView bytes) {
        const auto message = wire::decode_packet_message(bytes);
        const auto* ping = message ? std::get_if<wire::Ping>(&*message) : nullptr;
        if (ping == nullptr) return;
        const auto node = static_cast<std::uint32_t>(host);
        const Bytes ack = encoded(wire::Ack{.seq_no = ping->seq_no, .payload = {}});
        cluster_.at(cluster_.now() + Cluster::latency, [this, node, invented, ack] {
            if (!is_active_ || !nodes_.can_act(node)) return;
            ++counters_.answered_pings;
            send_packet(nodes_.at(node).name, invented, {ack});
        });
    }));
}

void HostileMember::send_packet(const std::string& to, const SocketAddress& from,
                                const std::vector<Bytes>& messages) {
    const std::vector<BytesView> views(messages.begin(), messages.end());
    Bytes datagram;
    if (packets_.write(views, false, datagram)) cluster_.inject(to, from, datagram);
}

void HostileMember::send_table(const std::string& to, std::size_t entries, BytesView encoded) {
    Bytes message;
    wire::encode_push_pull_header(rng_.below(2) == 0, entries, 0, message);
    append(message, encoded);
    Bytes data;
    if (!streams_.write(message, frame::StreamRole::dialed, data)) return;
    cluster_.world().streams().talk_to(cluster_.id(to), address_in(own_network, 0), data);
}

}  // namespace memberlist::sim
