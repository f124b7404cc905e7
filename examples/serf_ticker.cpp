// An event loop that also does something every five seconds, as Go's `select` with a ticker does.
// The program stops its node at once, so the loop only reads what is queued, and ends.
#include <serf/serf.hpp>

#include <iostream>

namespace serf = memberlist::serf;
using namespace std::chrono_literals;

void handle(const serf::Event& event) {
    const auto* change = std::get_if<serf::MemberEvent>(&event);
    if (change == nullptr || change->change != serf::MemberChange::join) return;
    for (const serf::Member& member : change->members) std::cout << member.name << " has joined\n";
}

void print_status(const serf::Serf& node) {
    // --- reading a member ---
    for (const serf::Member& member : node.shared_members()) {
        std::cout << member.name << " at " << member.address.to_string() << " is "
                  << serf::member_status_name(member.status) << ", with the role "
                  << member.tag("role").value_or("none") << '\n';
    }
    // --- end ---
}

// --- the loop ---
void handle_events(const serf::Serf& node, serf::EventChannel& events) {
    using Clock = std::chrono::steady_clock;
    Clock::time_point next_tick = Clock::now() + 5s;
    while (true) {
        const Clock::time_point now = Clock::now();
        if (now >= next_tick) {
            print_status(node);
            next_tick = now + 5s;
        }
        const auto record = events.next(next_tick - now);
        if (record) {
            handle(record->event);
        } else if (record.error().code != memberlist::Errc::timed_out) {
            return;  // the node has stopped
        }
    }
}
// --- end ---

int main() try {
    serf::EventChannel events;
    serf::Config config = serf::Config::local();
    config.node.name = "alice";
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;
    config.events = events;
    serf::Serf node = serf::Serf::create(config).value();
    node.shutdown();
    handle_events(node, events);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
