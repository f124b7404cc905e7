// Decodes the state that Serf adds to push/pulls. Each part may be too large to be read in one
// step, so a FieldScan finds its fields first.
#pragma once

#include <optional>

#include "base/function_ref.hpp"
#include "serf/core/field_scan.hpp"
#include "serf/core/messages.hpp"

namespace memberlist::serf {

FieldScan scan_state(BytesView state);  ///< `state` must not include the type byte.
FieldScan scan_slot(BytesView slot);
FieldScan scan_event(BytesView event);

// Decode the fields that a completed scan has found, or return nullopt if they are malformed. Views
// point into the scan's input.
std::optional<PushPullState> read_state(const FieldScan& fields);
std::optional<EventSlot> read_slot(const FieldScan& fields);
std::optional<PastEvent> read_event(const FieldScan& fields);

// Whether a whole state, with its type byte, has a member of that name in any status. To stay
// within a millisecond, it is false for a state of more than about 40,000 members.
bool state_has_member(BytesView state, std::string_view name);
// Like state_has_member(), but true if `is_wanted` accepts the name of any member.
bool state_has_any(BytesView state, FunctionRef<bool(std::string_view name)> is_wanted);

}  // namespace memberlist::serf
