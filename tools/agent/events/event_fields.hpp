// Converts Serf's events into the fields of the agent's output lines; event_lines.hpp formats the
// lines.
#pragma once

#include <utility>
#include <vector>

#include "agent/events/event_lines.hpp"
#include "memberlist/result.hpp"
#include "serf/event.hpp"

namespace memberlist::agent {

// Returns the event name and the fields of each output line for `event`. An event about several
// members has one line per member.
std::vector<std::pair<const char*, Json>> serf_fields(const serf::Event& event, std::size_t members,
                                                      const EventStyle& style);

// Reads the `id` in the line of a query. The result can be passed to Serf::respond(). Error:
// `invalid_argument`.
Result<serf::Query> query_with_id(const std::string& text);

}  // namespace memberlist::agent
