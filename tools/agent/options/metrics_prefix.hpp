// --metrics-prefix: the name of the service, which go-metrics puts before the name of each metric.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist::agent {

// Returns the prefix as it appears in names: "serf_agent_" for "serf-agent" or "serf_agent_". An
// empty text means no prefix. Error: `invalid_argument`.
Result<std::string> parse_metrics_prefix(const std::string& text);

// Puts `prefix` before the name of each metric in `text`, a result of prometheus_text().
std::string with_metrics_prefix(std::string_view text, std::string_view prefix);

}  // namespace memberlist::agent
