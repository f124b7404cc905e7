// Recognizes the application data of Prometheus Alertmanager, and judges names in its clusters.
//
// Its user message is a protobuf `Part` (1 key, 2 data), and its push/pull state is a list of
// parts. The keys are "sil" for silences and "nfl" for notifications. Grafana's alerting has
// "silences:" and "notificationlog:", followed by the number of an organization.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/bytes.hpp"

namespace memberlist::tools {

bool is_alertmanager_message(BytesView message);
bool is_alertmanager_state(BytesView state);

// Whether `name` is a ULID, as Alertmanager's default names are.
bool is_default_alertmanager_name(std::string_view name);

// Returns a name like `name` that sorts after `last_alertmanager`. An Alertmanager delays its
// notifications by 15 s for each member whose name sorts before its own, bytewise.
std::string name_sorting_after(std::string_view last_alertmanager, std::string_view name);

}  // namespace memberlist::tools
