// serf_week [--check]
//
// The memory of a Serf node over a simulated week. Each minute, a member with a new name joins,
// sends an event and a query, and leaves; every fifth crashes instead. At each reading, a node that
// has been there from the start is destroyed, and what that frees counts as its memory.
//
// With --check, it fails if a departed member takes more than 1 KB, or if the memory grows by more
// than a twentieth after the second day.
#include <malloc.h>

#include <cstdio>
#include <string>
#include <vector>

#include "bench/verdict.hpp"
#include "serf/testing.hpp"

namespace {

using namespace std::chrono_literals;
using memberlist::as_bytes;
using memberlist::serf::Serf;
using memberlist::testing::Network;

constexpr double departed_bytes_max = 1'000;
constexpr double growth_max = 1.05;
constexpr int readings = 4;

struct Reading {
    double bytes = 0;
    double departed = 0;
};

double heap_bytes() {
    const auto heap = ::mallinfo2();
    return static_cast<double>(heap.uordblks + heap.hblkhd);
}

class Cluster {
public:
    Cluster() {
        for (int i = 0; i < readings; ++i) {
            witnesses_.push_back(create("witness-" + std::to_string(i)));
            works_ = works_ && witnesses_.back().join({"seed"});
        }
    }

    Reading read_at(std::chrono::hours time) {
        for (; std::chrono::minutes(visitors_) < time; ++visitors_) {
            const auto end = network_.now() + 1min;
            visit();
            network_.run_for(end - network_.now());
        }
        const auto stats = witnesses_.back().stats();
        const double before = heap_bytes();
        witnesses_.pop_back();
        network_.run_for(1ms);
        const Reading reading{.bytes = before - heap_bytes(),
                              .departed = static_cast<double>(stats.left + stats.failed)};
        std::printf("%3d h: %5.0f KB, %4.0f departed members\n", static_cast<int>(time.count()),
                    reading.bytes / 1'000, reading.departed);
        return reading;
    }
    bool works() const { return works_; }

private:
    Serf create(const std::string& name) {
        auto config = memberlist::serf::Config::lan();
        config.node.name = name;
        config.node.log = nullptr;
        // Both only save time.
        config.node.compression = memberlist::CompressionMethod::none;
        config.node.push_pull_interval = 10min;
        config.tags = {{"role", "web"}, {"zone", "eu-west-1a"}, {"version", "1.20.42"}};
        return memberlist::serf::create_in(network_, std::move(config)).value();
    }

    void visit() {
        Serf visitor = create("visitor-" + std::to_string(1'000'000 + visitors_));
        works_ = works_ && visitor.join({"seed"}) && visitor.user_event("deploy", as_bytes("1.20.42")) &&
                 visitor.query("load");
        if (visitors_ % 5 != 0) works_ = works_ && visitor.leave();
        visitor.shutdown();
    }

    Network network_;
    Serf seed_ = create("seed");
    std::vector<Serf> witnesses_;
    int visitors_ = 0;
    bool works_ = true;
};

}  // namespace

int main(int argc, char** argv) {
    Cluster cluster;
    const Reading half = cluster.read_at(12h);  // the histories of events and queries are full
    const Reading day = cluster.read_at(24h);
    const Reading level = cluster.read_at(48h);
    const Reading week = cluster.read_at(168h);
    const double each = (day.bytes - half.bytes) / (day.departed - half.departed);
    std::printf("a departed member takes %.0f bytes; the limit is %.0f\n", each, departed_bytes_max);
    return memberlist::bench::Verdict(argc, argv)
        .exit_code(cluster.works() && day.departed > half.departed && each > 0,
                   each <= departed_bytes_max && week.bytes <= level.bytes * growth_max);
}
