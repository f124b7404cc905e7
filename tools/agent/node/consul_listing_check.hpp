// Warns a client in a Consul datacenter if the cluster refuses it, which Consul does not report.
#pragma once

#include <optional>
#include <stop_token>

#include "agent/events/event_printer.hpp"
#include "serf/serf.hpp"

namespace memberlist::agent {

class ConsulListingCheck {
public:
    // `events` outlives this object.
    ConsulListingCheck(serf::Serf serf, EventPrinter& events) : serf_(std::move(serf)), events_(events) {}

    // Asks the servers, and reports what has changed, unless `stop` is requested meanwhile.
    // Returns how long to wait until the next look.
    Duration look(const std::stop_token& stop = {});

private:
    std::optional<bool> is_listed();

    serf::Serf serf_;
    EventPrinter& events_;
    std::optional<bool> was_listed_;
    std::size_t turn_ = 0;
    std::size_t unlisted_looks_ = 0;  // in a row
};

// Looks again and again. Returns when `stop` is requested.
void watch_consul(const std::stop_token& stop, const serf::Serf& serf, EventPrinter& events);

}  // namespace memberlist::agent
