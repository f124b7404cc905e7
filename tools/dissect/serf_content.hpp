// Decodes Serf's messages, push/pull state and tags into a Content (layer.hpp) for display, using
// the decoders of src/serf/core.
//
// Nothing in Serf's bytes marks them as Serf's. A message counts as Serf's if it has exactly the
// fields of its type, and as a guess if it has some of them. For other bytes, these functions
// return nothing. The content that they return never includes an encryption key of the cluster.
#pragma once

#include "dissect/layer.hpp"
#include "dissect/tree_budget.hpp"

namespace memberlist::tools {

std::optional<Content> serf_message_content(BytesView payload, TreeBudget& budget);
// `state`: the user state of a push/pull.
std::optional<Content> serf_state_content(BytesView state, TreeBudget& budget);
// Decodes a member's metadata as tags. The result is marked as a guess unless `versions`, the
// member's field Vsn, has the values that Serf announces.
std::optional<Content> serf_tags_content(BytesView metadata, BytesView versions, TreeBudget& budget);

}  // namespace memberlist::tools
