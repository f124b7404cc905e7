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

    // Asks Consul's servers whether they list this node, and reports a change, unless `stop` is
    // requested meanwhile. Returns how long to wait until the next check.
    Duration look(const std::stop_token& stop = {});

private:
    std::optional<bool> is_listed();

    serf::Serf serf_;
    EventPrinter& events_;
    std::optional<bool> was_listed_;
    std::size_t turn_ = 0;
    // Consecutive checks in which there were live servers, and this node was not known to be
    // listed.
    std::size_t unlisted_looks_ = 0;
};

// Runs a ConsulListingCheck periodically until `stop` is requested.
void watch_consul(const std::stop_token& stop, const serf::Serf& serf, EventPrinter& events);

}  // namespace memberlist::agent
