// PeerObservations: what this node has noticed about other members and memberlist does not keep:
// how fast they answer, and who has gone. Thread-safe.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "memberlist/delegate.hpp"
#include "memberlist/event.hpp"
#include "serf/event.hpp"

namespace memberlist::agent {

class PeerObservations final : public PingDelegate {
public:
    struct Departure {
        Node node;  ///< The member's last known data.
        std::chrono::system_clock::time_point time;
    };

    // Call on_event() with every event. The node calls on_ping_complete() itself, except with
    // --serf, where Serf measures round-trip times.
    void on_event(const Event& event);
    void on_event(const serf::Event& event);
    void on_ping_complete(const Node& peer, Duration round_trip, BytesView payload) override;

    // Records that an operator has declared a failed member to have left. No event reports that
    // change.
    void on_removed(std::string_view name);

    // How long the member took to answer our latest probe of it.
    std::optional<Duration> round_trip(std::string_view name) const;
    // The nodes that failed or left within the last hour and have not come back, in the order in
    // which they went. At most 1,000.
    std::vector<Departure> departures() const;

private:
    void note_departure(Node node);
    void note_return(std::string_view name);

    mutable std::mutex mutex_;  // guards the members below
    std::map<std::string, Duration, std::less<>> round_trips_;
    std::deque<Departure> departures_;
};

}  // namespace memberlist::agent
