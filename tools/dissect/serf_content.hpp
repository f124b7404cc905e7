// Serf's messages, state and tags as content, read by the decoders of src/serf/core.
//
// Serf's bytes have no mark of their own. A message counts as Serf's if it has exactly the fields
// of its type, and as a guess if it has some of them. For other bytes, these functions return
// nothing. No content has a key of the cluster.
#pragma once

#include "dissect/layer.hpp"
#include "dissect/tree_budget.hpp"

namespace memberlist::tools {

std::optional<Content> serf_message_content(BytesView payload, TreeBudget& budget);
// `state`: the user state of a push/pull.
std::optional<Content> serf_state_content(BytesView state, TreeBudget& budget);
// Tags are a guess unless the member's `versions`, the field Vsn, are Serf's.
std::optional<Content> serf_tags_content(BytesView metadata, BytesView versions, TreeBudget& budget);

}  // namespace memberlist::tools
