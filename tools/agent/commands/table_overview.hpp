// The answer of the command `table`, which the status page shows: each open table with its state
// and its first entries. It needs no permission, so it opens no table, and cuts keys and values.
#pragma once

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

// With the argument `filter`, the entries are the first that match it. Only `table search` takes
// that argument, and needs permission, because a filter can reveal any entry. Errors:
// `invalid_argument`, if the filter is too long; `limit_exceeded`, if too many clients search.
Result<Json> describe_tables(CommandContext& node, const Json& arguments);

}  // namespace memberlist::agent
