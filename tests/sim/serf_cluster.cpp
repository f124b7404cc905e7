// serf_cluster SEED...: runs a cluster of 64 Serf nodes through loss, partitions, restarts and
// leaves for each seed, and checks the rules that must hold. Prints a line for each seed.
//
// - No event is reported twice to one life of a node, and none of the calm phase is lost.
// - Who left stays left until it is back, and who is there is alive, to everybody.
// - Serf's members that are there are memberlist's members.
#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>

#include "base/rng.hpp"
#include "serf/serf.hpp"
#include "serf/testing.hpp"

namespace memberlist::serf {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t nodes = 64;

// What a node has reported in one of its lives.
struct Reports {
    std::map<std::string, int> events;
    std::map<std::string, int> left;  // members, and in which of their lives they left
};

// One node, through several lives.
struct Inhabitant {
    std::string name;
    std::optional<SocketAddress> address;
    std::optional<Serf> serf;  // absent: it left or crashed
    bool has_left = false;
    int life = 0;
    std::shared_ptr<Reports> reports;  // of this life
};

class Run {
public:
    explicit Run(std::uint64_t seed) : rng_(seed), network_(seed) {
        for (std::size_t i = 0; i < nodes; ++i) {
            inhabitants_.push_back(
                {.name = "n" + std::to_string(i), .address = {}, .serf = {}, .reports = {}});
            bear(inhabitants_.back());
        }
    }

    // Returns the rules that were broken.
    std::vector<std::string> run() {
        network_.run_for(1min);
        network_.set_quality({.jitter = 20ms, .loss = 0.05, .duplication = 0.02, .reordering = 0.05});
        for (int i = 0; i < 40; ++i) {
            disturb();
            network_.run_for(Duration(rng_.below(Duration(15s))));
        }
        network_.heal();
        network_.set_quality({});
        network_.run_for(3min);
        is_calm_ = true;
        for (int i = 0; i < 10; ++i) {
            send("calm-" + std::to_string(i));
            network_.run_for(1s);
        }
        network_.run_for(2min);
        check();
        // They use this object.
        for (Inhabitant& inhabitant : inhabitants_) inhabitant.serf.reset();
        return broken_;
    }

private:
    void bear(Inhabitant& inhabitant) {
        inhabitant.has_left = false;
        ++inhabitant.life;
        Config config = Config::lan();
        config.node.name = inhabitant.name;
        config.node.log = nullptr;
        config.node.advertise = inhabitant.address;
        // These restart as Go does, so that no higher incarnation reveals it.
        if (inhabitant.name.back() % 2 == 1) config.node.first_incarnation = 1;
        if (inhabitants_.size() > 1) config.node.seeds = {"n0", "n1", "n2"};
        const auto reports = std::make_shared<Reports>();
        config.on_event = [this, reports, observer = inhabitant.name](const Event& event) {
            if (const auto* user = std::get_if<UserEvent>(&event)) ++reports->events[user->name];
            if (const auto* change = std::get_if<MemberEvent>(&event)) note(observer, *change, *reports);
        };
        inhabitant.serf = create_in(network_, std::move(config)).value();
        inhabitant.address = inhabitant.serf->memberlist().bound_address();
        inhabitant.reports = reports;
    }

    // Once it is calm, a member that was reported to have left must not join again before its next
    // life. During a long partition, it can: as in Go, members forget it after a while, and then
    // believe the other side, which has not heard that it left.
    void note(const std::string& observer, const MemberEvent& event, Reports& reports) {
        for (const Member& member : event.members) {
            const auto other = std::find_if(inhabitants_.begin(), inhabitants_.end(),
                                            [&](const auto& each) { return each.name == member.name; });
            if (event.change == MemberChange::leave) reports.left[member.name] = other->life;
            if (event.change != MemberChange::join || !is_calm_ || other->serf || !other->has_left) continue;
            const auto left = reports.left.find(member.name);
            if (left != reports.left.end() && left->second == other->life)
                broken_.push_back(observer + " reported that " + member.name + " joined after it had left");
        }
    }

    Inhabitant& any() { return inhabitants_[3 + rng_.below(nodes - 3)]; }

    void disturb() {
        Inhabitant& chosen = any();
        switch (rng_.below(6)) {
            case 0: {
                std::vector<std::string> side;
                for (const Inhabitant& inhabitant : inhabitants_)
                    if (rng_.below(4) == 0) side.push_back(inhabitant.name);
                if (!side.empty()) network_.partition(side);
                break;
            }
            case 1: network_.heal(); break;
            case 2:
                if (chosen.serf) chosen.has_left = chosen.serf->leave().has_value();
                [[fallthrough]];
            case 3: chosen.serf.reset(); break;
            case 4:
                for (Inhabitant& inhabitant : inhabitants_)
                    if (!inhabitant.serf && rng_.below(2) == 0) bear(inhabitant);
                break;
            default: send("storm-" + std::to_string(++sent_));
        }
    }

    void send(const std::string& event) {
        const Inhabitant& chosen = any();
        // The first node never leaves.
        Serf sender = chosen.serf ? *chosen.serf : *inhabitants_.front().serf;
        if (!sender.user_event(event)) broken_.emplace_back("an event was refused");
    }

    void check() {
        for (const Inhabitant& inhabitant : inhabitants_) {
            if (!inhabitant.serf) continue;
            check_events(inhabitant);
            check_members(inhabitant);
        }
    }

    void check_events(const Inhabitant& inhabitant) {
        for (const auto& [event, times] : inhabitant.reports->events) {
            if (times > 1) broken_.push_back(inhabitant.name + " reported " + event + " twice");
        }
        const auto calm = std::count_if(inhabitant.reports->events.begin(), inhabitant.reports->events.end(),
                                        [](const auto& event) { return event.first.starts_with("calm-"); });
        if (calm != 10)
            broken_.push_back(inhabitant.name + " reported " + std::to_string(calm) + " of 10 calm events");
    }

    void check_members(const Inhabitant& observer) {
        for (const Inhabitant& other : inhabitants_) {
            const auto member = observer.serf->find_member(other.name);
            const MemberStatus status = member ? member->status : MemberStatus::none;
            const bool is_right = other.serf
                                      ? status == MemberStatus::alive
                                      : status != MemberStatus::alive && status != MemberStatus::leaving &&
                                            (!other.has_left || status != MemberStatus::failed);
            const bool agrees = observer.serf->memberlist().is_alive(other.name) == other.serf.has_value();
            if (!is_right || !agrees)
                broken_.push_back(observer.name + " sees " + other.name + " as " +
                                  std::string(member_status_name(status)));
        }
    }

    Rng rng_;
    testing::Network network_;
    std::vector<Inhabitant> inhabitants_;
    std::vector<std::string> broken_;
    int sent_ = 0;
    bool is_calm_ = false;
};

}  // namespace
}  // namespace memberlist::serf

int main(int argument_count, char** arguments) {
    int failures = 0;
    for (int i = 1; i < argument_count; ++i) {
        const auto broken = memberlist::serf::Run(std::strtoull(arguments[i], nullptr, 10)).run();
        std::cout << "seed " << arguments[i] << ": " << (broken.empty() ? "ok" : "broken rules:")
                  << std::endl;
        for (std::size_t line = 0; line < std::min<std::size_t>(broken.size(), 20); ++line)
            std::cout << "  " << broken[line] << '\n';
        failures += broken.empty() ? 0 : 1;
    }
    return failures;
}
