#include "sim/experiments/disturbances.hpp"

#include <algorithm>

namespace memberlist::sim {

namespace {

// UDP packets and TCP segments are lost alike.
LinkProfile with_loss(LinkProfile link, std::uint32_t percent) {
    link.loss_ppm = link.piece_loss_ppm = link.dial_loss_ppm = percent * 10'000;
    return link;
}

template <std::uint32_t percent>
void lose(Cluster& cluster, std::size_t) {
    cluster.network().profile() = with_loss(cluster.network().profile(), percent);
}

void lose_one_way(Cluster& cluster, std::size_t nodes) {
    const LinkProfile lossy = with_loss(cluster.network().profile(), 40);
    for (std::uint32_t to = 0; to < nodes / 4; ++to) {
        for (std::uint32_t from = 0; from < nodes; ++from)
            cluster.network().set_link(HostId{from}, HostId{to}, lossy);
    }
}

void delay(Cluster& cluster, std::size_t) {
    cluster.network().profile().delay = 225ms;
    cluster.network().profile().jitter = 50ms;
}

std::size_t nobody(std::size_t) { return 0; }
std::size_t an_eighth(std::size_t nodes) { return std::max<std::size_t>(1, nodes / 8); }

void pause_again_and_again(Cluster& cluster, std::size_t nodes) {
    for (std::size_t i = 0; i < an_eighth(nodes); ++i) cluster.pause("n" + std::to_string(i), for_(5s));
    cluster.at(cluster.now() + 10s, [&cluster, nodes] { pause_again_and_again(cluster, nodes); });
}

// Long enough that a node uses up its gossip about the members that it suspects meanwhile.
void cut_off_again_and_again(Cluster& cluster, std::size_t nodes) {
    const auto cut_off = [&cluster, nodes](bool is_cut_off) {
        for (std::size_t i = 0; i < an_eighth(nodes); ++i)
            cluster.cut_off("n" + std::to_string(i), is_cut_off);
    };
    cut_off(true);
    cluster.at(cluster.now() + 4s, [cut_off] { cut_off(false); });
    cluster.at(cluster.now() + 20s, [&cluster, nodes] { cut_off_again_and_again(cluster, nodes); });
}

constexpr Disturbance all[] = {
    {"loss-0", "nothing", lose<0>, nobody},
    {"loss-5", "5 % of all packets are lost", lose<5>, nobody},
    {"loss-10", "10 % of all packets are lost", lose<10>, nobody},
    {"loss-25", "25 % of all packets are lost", lose<25>, nobody},
    {"loss-40", "40 % of all packets are lost", lose<40>, nobody},
    {"one-way", "a quarter of the nodes lose 40 % of what they receive, and nothing of what they send",
     lose_one_way, nobody},
    {"delay", "round trips take 450 to 550 ms, and the probe timeout is 500 ms", delay, nobody},
    {"pauses", "an eighth of the nodes stop for 5 s in every 10 s", pause_again_and_again, an_eighth},
    {"cut-offs", "an eighth of the nodes lose their network for 4 s in every 20 s", cut_off_again_and_again,
     an_eighth},
};

}  // namespace

std::span<const Disturbance> disturbances() { return all; }

}  // namespace memberlist::sim
