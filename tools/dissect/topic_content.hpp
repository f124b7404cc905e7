// Decodes this library's messages for topics, requests and tables into a Content (layer.hpp) for
// display, using the decoders of src/messaging and src/tables. docs/internals/topics.md and
// tables.md have the formats.
#pragma once

#include "dissect/layer.hpp"
#include "dissect/tree_budget.hpp"

namespace memberlist::tools {

// Decodes a topic message. Returns nothing if `message` does not begin with the magic bytes of one.
std::optional<Content> topic_content(BytesView message, TreeBudget& budget);
// Like topic_content(), for the first piece of a message that was split. Only the message's header
// can be read from such a piece.
std::optional<Content> topic_head_content(BytesView piece);

// Returns "accepted", "no-handler" and so on, or "unknown".
std::string_view status_name(std::uint8_t status);

}  // namespace memberlist::tools
