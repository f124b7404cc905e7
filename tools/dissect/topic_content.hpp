// Our messages on topics, requests and tables as content, read by the decoders of src/messaging and
// src/tables. docs/internals/topics.md and tables.md have the formats.
#pragma once

#include "dissect/layer.hpp"
#include "dissect/tree_budget.hpp"

namespace memberlist::tools {

// Returns nothing if `message` does not begin like an envelope.
std::optional<Content> topic_content(BytesView message, TreeBudget& budget);
// Like topic_content(), for the first piece of a message, of which only the envelope's head can be
// read.
std::optional<Content> topic_head_content(BytesView piece);

// Returns "accepted", "no-handler" and so on, or "unknown".
std::string_view status_name(std::uint8_t status);

}  // namespace memberlist::tools
