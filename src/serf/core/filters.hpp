// The filters of a query (Go: query.go shouldProcessQuery). A member is asked if it passes all.
#pragma once

#include <string>

#include "serf/core/matcher.hpp"
#include "serf/core/messages.hpp"

namespace memberlist::serf {

// Returns the value of `tag`, or an empty text if `tags` lacks it.
std::string_view value_of(const Tags& tags, std::string_view tag);

// The time that a search for `expression` in `text` may take, in microseconds.
std::size_t search_time(std::string_view expression, std::string_view text);

// The time that the regular expressions among `filters` may take for a member with these tags, in
// microseconds. A rough upper estimate.
std::size_t matching_time(const ByteStrings& filters, const Tags& tags);

// Returns a key for caching the result of pass_tag_filters(): equal keys mean equal results.
std::string tag_question(const ByteStrings& filters, const Tags& tags);

// Whether the member with this name passes all filters, except that the regular expressions of tag
// filters are not tried. A filter that is empty, malformed or of an unknown type lets nobody pass.
bool pass_node_filters(const ByteStrings& filters, std::string_view name);

// Whether a member with these tags passes all filters by tag. May take as long as matching_time()
// says.
bool pass_tag_filters(const ByteStrings& filters, const Tags& tags, Matcher& matcher);

}  // namespace memberlist::serf
