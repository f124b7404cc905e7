// One row for each counter in Serf's Stats. RunningSerf reports them to the sink, and
// prometheus_text() explains them. Go has none of these metrics.
#pragma once

#include <string_view>

#include "serf/stats.hpp"

namespace memberlist::serf {

struct CounterRow {
    std::uint64_t Stats::*field;
    std::string_view metric;
    const char* help;
};

inline constexpr CounterRow counter_rows[] = {
    {&Stats::coordinate_resets, "serf.coordinate_resets", "Times that this node's coordinate was reset."},
    {&Stats::malformed_messages, "serf.malformed_messages", "Messages dropped because they are not Serf's."},
    {&Stats::implausible_messages, "serf.implausible_messages",
     "Messages dropped because their Lamport time is too far ahead."},
    {&Stats::excess_messages, "serf.excess_messages", "Messages dropped for their size or number."},
};

}  // namespace memberlist::serf
