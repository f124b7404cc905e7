#include "api/leaves.hpp"

#include <algorithm>
#include <new>

#include "api/running_node.hpp"
#include "base/deadline.hpp"

namespace memberlist::api {

Result<void> Leaves::begin(OpId id, TimePoint called, Duration timeout) {
    if (auto checked = endpoint::check_timeout(timeout); !checked) return checked;
    const auto deadline = deadline_after(called, timeout);
    open_[id] = {Phase::draining, deadline};
    node_.owner_requests().on_leave();
    messaging::Messaging& topics = node_.messenger().core();
    topics.begin_drain(node_.engine().now(), called + (deadline ? timeout / 2 : tcp_timeout_));
    if (topics.is_drained(called)) announce();
    return {};
}

bool Leaves::is_draining(OpId id) const {
    const auto found = open_.find(id);
    return found != open_.end() && found->second.phase == Phase::draining;
}

// A step may end leaves, so each one is looked up anew.
void Leaves::announce() {
    const auto first_draining = [&] {
        return std::ranges::find(open_, Phase::draining, [](const auto& any) { return any.second.phase; });
    };
    if (first_draining() == open_.end()) return;
    try {
        node_.messenger().core().end_drain(node_.engine().now());
    } catch (const std::bad_alloc&) {  // the stop drops and counts what is left
    }
    for (auto leave = first_draining(); leave != open_.end(); leave = first_draining()) {
        leave->second.phase = Phase::announcing;
        node_.engine().step([id = leave->first, deadline = leave->second.deadline](
                                endpoint::Endpoint& endpoint, TimePoint now, endpoint::Actions& out) {
            const Duration rest = deadline ? std::max(*deadline - now, Duration(1)) : no_timeout;
            endpoint.begin(now, id, endpoint::Leave{rest}, out);
        });
    }
}

bool Leaves::continues_after(endpoint::Finish& finish) {
    const auto found = open_.find(finish.operation);
    if (found == open_.end()) return false;
    Leave& leave = found->second;
    if (leave.phase == Phase::refusing) {
        finish.error = Errc::ok;  // the node has left, whatever has ended this wait
    } else if (!finish.error.code && begin_refusing(found->first, leave)) {
        return true;
    }
    open_.erase(found);
    return false;
}

// If the process ends while a request is under way, its caller cannot tell whether it was handled.
// So we stay for the longest round trip. Returns false if no request is to be expected.
bool Leaves::begin_refusing(OpId id, Leave& leave) try {
    if (!node_.messenger().core().responder().has_callers() || node_.view().member_count() == 0) return false;
    const TimePoint round_trip_end = node_.engine().now() + round_trip_max_;
    const TimePoint end = std::min(round_trip_end, leave.deadline.value_or(round_trip_end));
    leave.phase = Phase::refusing;
    node_.engine().post([this, id, end](std::error_code refused) {
        if (refused) return;
        node_.engine().step([&](endpoint::Endpoint& endpoint, TimePoint now, endpoint::Actions& out) {
            endpoint.begin(now, id, endpoint::Timer{.time = end}, out);
        });
    });
    return true;
} catch (const std::bad_alloc&) {
    return false;
}

}  // namespace memberlist::api
