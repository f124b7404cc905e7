// Not for applications: a node for async_ functions whose object has none, such as a mock.
#pragma once

#include "memberlist/export.hpp"

namespace memberlist {
class Memberlist;
}

namespace memberlist::detail {

// Returns a handle that behaves as if its node had been shut down.
MEMBERLIST_API const Memberlist& stopped_memberlist();

}  // namespace memberlist::detail
