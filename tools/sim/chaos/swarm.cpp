#include "sim/chaos/swarm.hpp"

#include "core/state/member_table.hpp"
#include "core/state/timing_profiles.hpp"

namespace memberlist::sim {

using namespace std::chrono_literals;

namespace {

bool one_in(std::uint64_t count, Rng& rng) { return rng.below(count) == 0; }

void pick_protocol(endpoint::EndpointConfig& config, Rng& rng) {
    core::SwimConfig& swim = config.swim;
    if (one_in(2, rng)) {
        core::use_local_timing(swim);
    } else if (one_in(8, rng)) {
        core::use_wan_timing(swim);
    }
    if (one_in(4, rng)) swim.push_pull_interval /= 3;
    if (one_in(4, rng)) swim.heal_interval = 5s;
    if (one_in(4, rng)) swim.dead_node_reclaim_time = 5s;
    if (one_in(4, rng)) swim.indirect_checks = static_cast<std::uint32_t>(rng.below(4));
    if (one_in(4, rng)) swim.leave_streams = 0;
    if (one_in(5, rng)) swim.gossip_nodes = 1 + static_cast<std::uint32_t>(rng.below(4));
    if (one_in(5, rng)) swim.corrects_the_outdated = false;
    if (one_in(5, rng)) swim.urgent_news_first = false;
    if (one_in(5, rng)) swim.catches_up = swim.gossips_along_ring = false;
    if (one_in(5, rng)) swim.disable_tcp_pings = true;
    if (one_in(5, rng)) config.frame.packet_bytes_max = 512 + rng.below(1'500);
    if (one_in(10, rng)) swim.limits.broadcasts = 2 + rng.below(6);
}

LinkProfile pick_network(Rng& rng) {
    LinkProfile link;
    const auto share = [&](std::uint64_t odds, std::uint64_t max_ppm) {
        return one_in(odds, rng) ? static_cast<std::uint32_t>(rng.below(max_ppm)) : 0U;
    };
    link.delay = 100us + rng.below(Duration(one_in(4, rng) ? 80ms : 5ms));
    link.jitter = one_in(2, rng) ? rng.below(Duration(120ms)) : Duration::zero();
    link.loss_ppm = share(2, 250'000);
    link.duplicate_ppm = share(2, 150'000);
    link.reorder_ppm = share(2, 150'000);
    link.reorder_by = 1ms + rng.below(Duration(300ms));
    link.piece_loss_ppm = share(2, 150'000);
    link.reset_ppm = share(3, 100'000);
    link.dial_refused_ppm = share(3, 100'000);
    link.dial_hangs_ppm = share(3, 50'000);
    link.piece_max = one_in(2, rng) ? 200 : 16'384;
    // The MTU and the bandwidth are drawn low enough to affect gossip, whose full packets have 1400
    // bytes.
    if (one_in(4, rng)) link.mtu = 600 + rng.below(900);
    if (one_in(6, rng)) {
        link.bytes_per_second = 500 + rng.below(8'000);
        link.queue_max = 20ms + rng.below(Duration(500ms));
    }
    return link;
}

std::uint32_t pick_pings_per_probe(Rng& rng) {
    if (one_in(4, rng)) return 1;
    return one_in(8, rng) ? 3 + static_cast<std::uint32_t>(rng.below(8)) : 2;
}

// Draws limits so low that a small cluster reaches them. `has_seeds` says whether the nodes have
// seed addresses, through which they find each other even after forgetting each other.
void pick_limits(endpoint::EndpointConfig& config, std::size_t nodes, bool has_seeds, Rng& rng) {
    core::SwimConfig& swim = config.swim;
    if (one_in(6, rng)) swim.limits.relays = 1 + rng.below(3);
    if (one_in(6, rng)) swim.merge_entries_per_step = 1 + rng.below(4);
    if (one_in(6, rng)) swim.merge_effects_per_step = 1 + rng.below(4);
    if (one_in(6, rng)) swim.members_encoded_per_step = 1 + rng.below(4);
    if (one_in(6, rng)) config.streams.push_pulls_max = 1 + rng.below(4);
    // This many bytes suffice for a few push/pulls that list the whole cluster.
    if (one_in(6, rng)) config.streams.held_bytes_max = (64 + 2 * nodes) * 1024;
    if (one_in(6, rng)) config.streams.seeds_remembered_max = 1 + rng.below(3);
    // Limit the remembered lost members only if there are seeds. Without seeds, the halves of a
    // partition find each other only through the members that they remember.
    if (one_in(6, rng) && has_seeds) swim.lost_members_max = 1 + rng.below(3);
    // Only members that an attacker invents can fill a member table of this size. An eighth of the
    // table is reserved for members that have answered before, and that eighth must have room for
    // all real nodes.
    constexpr std::size_t reserved_part = 8;
    constexpr std::size_t name_and_meta_bytes = 256;
    if (one_in(3, rng)) swim.limits.members = reserved_part * nodes;
    if (one_in(6, rng))
        swim.limits.members_bytes =
            reserved_part * nodes * core::MemberTable::bytes_of(0, name_and_meta_bytes);
}

// Draws the versions that an older release would announce: it speaks protocol version 2, and
// understands versions up to a random maximum from 2 to 5.
ProtocolVersions older_versions(Rng& rng) {
    ProtocolVersions versions;
    versions.protocol_max = static_cast<std::uint8_t>(2 + rng.below(4));
    return versions;
}

// Names the limits that differ from the default.
std::string limits_text(const endpoint::EndpointConfig& config) {
    const endpoint::EndpointConfig usual;
    std::string text;
    const auto add = [&](std::size_t limit, std::size_t usual_limit, const char* what) {
        if (limit != usual_limit) text += ", at most " + std::to_string(limit) + " " + what;
    };
    add(config.swim.limits.members, usual.swim.limits.members, "members");
    add(config.swim.limits.members_bytes, usual.swim.limits.members_bytes, "bytes of members");
    add(config.swim.limits.broadcasts, usual.swim.limits.broadcasts, "broadcasts");
    add(config.swim.lost_members_max, usual.swim.lost_members_max, "lost members");
    add(config.swim.limits.relays, usual.swim.limits.relays, "relayed pings");
    add(config.swim.members_encoded_per_step, usual.swim.members_encoded_per_step,
        "members encoded per step");
    add(config.swim.merge_entries_per_step, usual.swim.merge_entries_per_step, "entries merged per step");
    add(config.swim.merge_effects_per_step, usual.swim.merge_effects_per_step, "effects of a merge per step");
    add(config.streams.accepted_max, usual.streams.accepted_max, "accepted streams");
    add(config.streams.dialed_max, usual.streams.dialed_max, "dialed streams");
    add(config.streams.push_pulls_max, usual.streams.push_pulls_max, "push/pulls");
    add(config.streams.held_bytes_max, usual.streams.held_bytes_max, "bytes held by streams");
    add(config.streams.seeds_remembered_max, usual.streams.seeds_remembered_max, "remembered seeds");
    return text;
}

}  // namespace

Swarm::Swarm(Rng rng, std::size_t nodes) {
    pick_protocol(config, rng);
    config.streams.timeout = one_in(3, rng) ? 1s : 10s;
    if (one_in(8, rng)) config.streams.accepted_max = 2 + rng.below(4);
    if (one_in(8, rng)) config.streams.dialed_max = 4 + rng.below(4);
    if (one_in(3, rng)) config.frame.label = std::string(1 + rng.below(30), 'l');
    if (one_in(2, rng)) key = Bytes(16 + 8 * rng.below(3), static_cast<std::uint8_t>(1 + rng.below(255)));
    if (one_in(8, rng)) config.frame.encryption = security::EncryptionVersion::padded;
    config.frame.compression = static_cast<wire::Compression>(rng.below(3));
    mixes_compression = one_in(3, rng);
    config.frame.accept_lz4 = true;
    mixes_versions = one_in(4, rng);
    has_delegate = one_in(2, rng);
    if (one_in(2, rng)) skew_max_ppm = static_cast<std::int64_t>(rng.below(50'000));
    chaos = pick_network(rng);
    calm.piece_max = chaos.piece_max;
    has_seeds = one_in(2, rng);
    if (has_seeds) config.seed_rejoin_interval = one_in(2, rng) ? 1min : 5min;
    config.swim.pings_per_probe = pick_pings_per_probe(rng);
    config.swim.answers_accusers = !one_in(4, rng);
    config.swim.repeats_refutations = config.swim.answers_accusers;
    if (one_in(3, rng)) zones = 2 + static_cast<std::uint32_t>(rng.below(3));
    chaos_between_zones = pick_network(rng);
    chaos_between_zones.delay += rng.below(Duration(150ms));
    calm_between_zones = calm;
    // The added delay is short enough that no timeout expires.
    calm_between_zones.delay += rng.below(Duration(60ms));
    pick_limits(config, nodes, has_seeds, rng);
    config.swim.prefer_responsive_helpers = one_in(4, rng);
    config.swim.extend_suspicions_on_loss = one_in(4, rng);
    if (one_in(5, rng)) config.swim.ignores_hearsay = false;
    if (!key.empty() && one_in(2, rng)) core::use_own_cluster(config.swim);
    if (config.swim.probe_timeout == core::SwimConfig().probe_timeout && one_in(4, rng)) {
        core::use_fast_timing(config.swim);
        // The fast timing is meant for round trips of at most 50 ms.
        calm_between_zones.delay = std::min<Duration>(calm_between_zones.delay, 25ms);
    }
    config.swim.detect_closed_ports = one_in(4, rng);
    hands_over = !one_in(8, rng);
    // Only a delegate has a state to hand over.
    if (hands_over && !one_in(4, rng)) has_delegate = true;
}

void Swarm::configure(endpoint::EndpointConfig& node, Rng& rng) const {
    const core::LocalNode local = node.local;
    node = config;
    node.local = local;
    if (mixes_versions) node.local.versions = older_versions(rng);
    if (mixes_compression) node.frame.compression = static_cast<wire::Compression>(rng.below(3));
}

std::string Swarm::to_string() const {
    const auto ms = [](Duration time) {
        return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms";
    };
    std::string text =
        "probe " + ms(config.swim.probe_interval) + ", push/pull " + ms(config.swim.push_pull_interval) +
        ", packets of " + std::to_string(config.frame.packet_bytes_max) + " bytes, key of " +
        std::to_string(key.size()) + " bytes, label of " + std::to_string(config.frame.label.size()) +
        " bytes, delay " + ms(chaos.delay) + " + " + ms(chaos.jitter) + ", loss " +
        std::to_string(chaos.loss_ppm) + " ppm, skew up to " + std::to_string(skew_max_ppm) + " ppm";
    if (mixes_versions) text += ", mixed versions";
    if (config.swim.prefer_responsive_helpers) text += ", responsive helpers";
    if (config.swim.extend_suspicions_on_loss) text += ", extended suspicions";
    if (!config.swim.ignores_hearsay) text += ", trusts hearsay";
    if (config.swim.has_own_key) text += ", own cluster";
    if (config.swim.detect_closed_ports) text += ", closed ports";
    if (has_delegate) text += ", delegate";
    if (!hands_over) text += ", no hand-over";
    if (has_seeds) text += ", seeds";
    if (zones > 1) {
        text += ", " + std::to_string(zones) + " zones with a delay of " + ms(chaos_between_zones.delay) +
                " + " + ms(chaos_between_zones.jitter) + " between them";
    }
    return text + limits_text(config);
}

}  // namespace memberlist::sim
