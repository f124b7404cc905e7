#include "serf/core/state_codec.hpp"

#include "msgpack/reader.hpp"

namespace memberlist::serf {

namespace {

using namespace std::string_view_literals;

// Go: messages.go messagePushPull, userEvents, userEvent.
constexpr std::array state_fields{"LTime"sv,      "StatusLTimes"sv, "LeftMembers"sv,
                                  "EventLTime"sv, "Events"sv,       "QueryLTime"sv};
constexpr std::array slot_fields{"LTime"sv, "Events"sv};
constexpr std::array event_fields{"Name"sv, "Payload"sv};

// Returns false if the field is malformed. If the field is missing, `value` is unchanged.
template <class Value>
bool read_field(BytesView field, Value& value) {
    if (field.empty()) return true;
    msgpack::Reader reader(field, 0);
    reader.read(value);
    return !reader.has_failed();
}

}  // namespace

FieldScan scan_state(BytesView state) { return {state_fields, state}; }
FieldScan scan_slot(BytesView slot) { return {slot_fields, slot}; }
FieldScan scan_event(BytesView event) { return {event_fields, event}; }

std::optional<PushPullState> read_state(const FieldScan& fields) {
    PushPullState state{.status_times = fields[1], .left_members = fields[2], .events = fields[4]};
    const bool is_sound = !fields.has_failed() && read_field(fields[0], state.time) &&
                          read_field(fields[3], state.event_time) && read_field(fields[5], state.query_time);
    return is_sound ? std::optional(state) : std::nullopt;
}

std::optional<EventSlot> read_slot(const FieldScan& fields) {
    EventSlot slot{.events = fields[1]};
    const bool is_sound = !fields.has_failed() && read_field(fields[0], slot.time);
    return is_sound ? std::optional(slot) : std::nullopt;
}

std::optional<PastEvent> read_event(const FieldScan& fields) {
    PastEvent event;
    const bool is_sound =
        !fields.has_failed() && read_field(fields[0], event.name) && read_field(fields[1], event.payload);
    return is_sound ? std::optional(event) : std::nullopt;
}

bool state_has_member(BytesView state, std::string_view name) {
    return state_has_any(state, [&](std::string_view member) { return member == name; });
}

bool state_has_any(BytesView state, FunctionRef<bool(std::string_view name)> is_wanted) {
    if (state.empty() || static_cast<MessageType>(state.front()) != MessageType::push_pull) return false;
    FieldScan scan = scan_state(state.subspan(1));
    std::size_t values = 100'000;
    const auto fields = scan.advance(values) ? read_state(scan) : std::nullopt;
    if (!fields) return false;
    msgpack::Reader reader(fields->status_times, 0);
    for (std::size_t left = reader.read_map_head(); left > 0 && !reader.has_failed(); --left) {
        std::string_view member;
        reader.read(member);
        if (is_wanted(member)) return true;
        reader.skip();
    }
    return false;
}

}  // namespace memberlist::serf
