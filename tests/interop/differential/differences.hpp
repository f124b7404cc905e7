// The intended differences, one row each. interop/README.md says where they are explained.
#pragma once

#include "evidence.hpp"

namespace memberlist::differential {

struct Difference {
    std::string_view name;
    bool leads_apart = false;  ///< Afterwards, both nodes are in different states.
};

// Returns the row that explains the disagreement. Without one, it is our bug or a missing row.
std::optional<Difference> find_difference(const Evidence& evidence);

}  // namespace memberlist::differential
