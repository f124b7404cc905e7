// Describes the faults of a simulation's chaos phase as a list that can be printed, replayed and
// minimized.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/rng.hpp"
#include "memberlist/time.hpp"
#include "sim/scenario/scenario_words.hpp"

namespace memberlist::sim {

enum class FaultKind : std::uint8_t {
    crash,      // the node restarts after Fault::lasts, or never if that is zero
    power_off,  // a crash after which dials hang instead of being refused
    move,       // a crash and a restart at another address
    leave,      // the node leaves, and the same process joins again after Fault::lasts
    pause,      // the node's process is stopped for Fault::lasts
    cut_off,    // all traffic to and from the node is lost
    block_in,   // all traffic to the node is lost
    block_out,  // all traffic from the node is lost
    partition,  // the network splits; bit i % 64 of Fault::value is the side of node i
    one_way,    // a partition in which side 1 still hears side 0; lasts up to the whole chaos
    flap,       // the link between `node` and `other` goes down and up repeatedly
    slow_link,  // packets from `node` to `other` take `value` ms longer, and few get through
    // Fault::value millionths of all packets are lost, and half that share of the data of streams.
    packet_loss,
    clock_step,  // the clock of the node jumps ahead by `value` ms
    update,      // the node announces new metadata
    user_message,
    user_ping,
    canceled_join,  // the node starts a join, and cancels it after Fault::lasts
    rotate_key,     // add a key everywhere, then use it, then remove the old one
    last_ = rotate_key
};

struct Fault {
    Duration at{};  ///< When the fault starts, counted from the start of the chaos phase.
    FaultKind kind{};
    std::uint32_t node = 0;
    std::uint32_t other = 0;
    Duration lasts{};
    std::uint64_t value = 0;

    // The fault as a line of a scenario: "at 12.34s crash n3 for 5.2s". Omits fields that the kind
    // does not use.
    std::string to_string() const;
};

// Parses what Fault::to_string() returns. Throws ScenarioError if the line is malformed or names a
// node other than the first `nodes`.
Fault parse_fault(Words& words, std::size_t nodes);

// The first `stable_nodes` nodes never crash and never leave, so that some node always remembers
// the others.
inline constexpr std::uint32_t stable_nodes = 2;

// Draws random faults for `nodes` nodes and a chaos phase that lasts `chaos`.
std::vector<Fault> make_fault_plan(std::size_t nodes, Duration chaos, Rng rng);

}  // namespace memberlist::sim
