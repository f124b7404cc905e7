// Reads a table's entries without copying them, for the agent, whose answers list or search all.
// Not a public interface, and not exported: the agent links the static library.
#pragma once

#include <string_view>

#include "base/function_ref.hpp"

namespace memberlist {

class TableSnapshot;

// It points into the snapshot.
struct EntryView {
    std::string_view member;
    std::string_view key;
    std::string_view value;
};

// Visits the entries whose keys begin with `prefix`, by member and then by key, until `visit`
// returns false.
void visit_entries(const TableSnapshot& snapshot, std::string_view prefix,
                   FunctionRef<bool(const EntryView&)> visit);

}  // namespace memberlist
