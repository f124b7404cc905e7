// One row for each counter in Serf's Stats, for the sink, prometheus_text() and the agent's
// `stats`. Go has none of these metrics.
#pragma once

#include <string>
#include <string_view>

#include "serf/stats.hpp"

namespace memberlist::serf {

struct CounterRow {
    std::uint64_t Stats::*field;
    std::string_view metric;
    const char* help;

    std::string json_name() const { return std::string(metric).replace(metric.find('.'), 1, "_"); }
};

inline constexpr CounterRow counter_rows[] = {
    {&Stats::coordinate_resets, "serf.coordinate_resets", "Times that this node's coordinate was reset."},
    {&Stats::malformed_messages, "serf.malformed_messages", "Messages dropped because they are not Serf's."},
    {&Stats::implausible_messages, "serf.implausible_messages",
     "Messages dropped because their Lamport time is too far ahead."},
    {&Stats::excess_messages, "serf.excess_messages", "Messages dropped for their size or number."},
};

}  // namespace memberlist::serf
