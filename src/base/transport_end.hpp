// How our own transports tell their node that they can never work again.
#pragma once

#include <system_error>

#include "memberlist/export.hpp"

namespace memberlist {

// A code for NodePort::dropped(). The node logs the detail and shuts down: otherwise it would go on
// reporting successes, even of a leave, although nobody hears it.
MEMBERLIST_API std::error_code transport_has_ended();

}  // namespace memberlist
