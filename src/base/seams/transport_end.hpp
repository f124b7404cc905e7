// How our own transports tell their node that they can never work again.
#pragma once

#include <system_error>

#include "memberlist/export.hpp"

namespace memberlist {

// The error code that a transport passes to NodePort::dropped() when it can never work again. The
// node then logs the Error's `detail` text and shuts down. Otherwise the node would go on reporting
// successes, even of a leave, although no other member hears it.
MEMBERLIST_API std::error_code transport_has_ended();

}  // namespace memberlist
