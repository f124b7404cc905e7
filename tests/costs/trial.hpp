// Trial: one run of one call, in a new cluster on the virtual network.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "memberlist/metrics.hpp"
#include "memberlist/testing.hpp"

namespace memberlist::costs {

enum class Condition : std::uint8_t {
    healthy,
    vanished,  // the host of one member vanishes just before the call
    lossy,     // 5 % of the packets are lost
};

struct Shape {
    std::size_t members = 0;
    Duration delay{};  // of each link, in one direction
    Condition condition = Condition::healthy;
};

struct Figures {
    double milliseconds = 0;    // the mean time of the outcomes that came
    double failed_percent = 0;  // the outcomes that never came
    double kilobytes = 0;       // what all members sent, their background traffic included
};

// An outcome is what the caller is after: an answer, a delivery, or a member that has noticed.
class Trial {
public:
    using Create = std::function<Memberlist(Config)>;

    // The member whose host vanishes.
    static constexpr std::size_t vanishing = 2;
    static std::string name_of(std::size_t member) { return "n" + std::to_string(member); }
    // The seeds of a newcomer. The one that vanishes comes first, where it can delay the others.
    static std::vector<std::string> seeds() { return {name_of(vanishing), name_of(0), name_of(1)}; }

    Trial(const Shape& shape, std::uint64_t seed);

    // Starts the members, each with `create` if there is one, and lets the cluster come to rest.
    void form(const Create& create = {});
    // Brings the shape's condition about, and counts bytes from now on.
    void begin();
    // Starts one more member with `config`.
    Memberlist add_member();
    // The same, with seeds().
    Memberlist add_newcomer();
    Config config_of(std::size_t member) const;

    std::size_t members() const { return shape_.members; }
    bool vanishes(const std::string& name) const;
    // The members that a call of one member can reach.
    std::size_t others() const;
    void expect(std::size_t outcomes) { expected_ += outcomes; }
    void note_outcome(TimePoint called);
    // Lets time pass until all expected outcomes have come, but at most `limit`.
    void await_outcomes(Duration limit);
    // Lets the traffic that follows the call pass first.
    Figures finish();

    testing::Network network;
    Config config;  // of the members that start from now on

private:
    struct ByteCounter;

    Shape shape_;
    std::shared_ptr<ByteCounter> sent_;
    std::size_t expected_ = 0;
    std::size_t arrived_ = 0;
    Duration total_time_{};

public:
    // Last, because the callbacks of the nodes use the other fields until the nodes are destroyed.
    std::vector<Memberlist> nodes;
};

}  // namespace memberlist::costs
