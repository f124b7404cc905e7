// The filters of a query (Go: query.go shouldProcessQuery). A member is asked if it passes all.
#pragma once

#include <string>

#include "serf/core/matcher.hpp"
#include "serf/core/messages.hpp"

namespace memberlist::serf {

// The value of a tag; empty if there is none.
std::string_view value_of(const Tags& tags, std::string_view tag);

// The time that a search for `expression` in `text` may take, in microseconds.
std::size_t search_time(std::string_view expression, std::string_view text);

// The time that the regular expressions among `filters` may take for a member with these tags, in
// microseconds. A rough upper estimate.
std::size_t matching_time(const ByteStrings& filters, const Tags& tags);

// All that pass_tag_filters() depends on: if this text is the same, so is its result.
std::string tag_question(const ByteStrings& filters, const Tags& tags);

// Whether the member with this name passes all filters, apart from the expressions of those by
// tag. A filter that is empty, malformed or of an unknown type lets nobody pass.
bool pass_node_filters(const ByteStrings& filters, std::string_view name);

// Whether a member with these tags passes all filters by tag. May take as long as matching_time()
// says.
bool pass_tag_filters(const ByteStrings& filters, const Tags& tags, Matcher& matcher);

}  // namespace memberlist::serf
