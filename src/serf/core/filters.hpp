// The filters of a query (Go: query.go shouldProcessQuery). A member is asked if it passes all.
#pragma once

#include <algorithm>
#include <string>

#include "memberlist/time.hpp"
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

// Gives searches a tenth of the node's time, and only a little of it at once, so that they never
// hold up a ping for long.
class MatchingBudget {
public:
    // Whether a search of `microseconds` may run now. If all earlier ones are paid for, any may,
    // because the matcher bounds its cost.
    bool take(TimePoint now, std::size_t microseconds) {
        constexpr int shares = 10;
        constexpr Duration at_once = std::chrono::milliseconds(20);
        constexpr Duration longest_pause = std::chrono::seconds(1);
        const Duration price = shares * std::chrono::microseconds(microseconds);
        if (paid_at_ > now && paid_at_ + price > now + shares * at_once) return false;
        paid_at_ = std::max(paid_at_, now) + std::min(price, longest_pause);
        return true;
    }

private:
    // The time at which the searches so far will have had only their share.
    TimePoint paid_at_ = TimePoint::min();
};

// Returns a key for caching the result of pass_tag_filters(): equal keys mean equal results.
std::string tag_question(const ByteStrings& filters, const Tags& tags);

// Whether the member with this name passes all filters, except that the regular expressions of tag
// filters are not tried. A filter that is empty, malformed or of an unknown type lets nobody pass.
bool pass_node_filters(const ByteStrings& filters, std::string_view name);

// Whether a member with these tags passes all filters by tag. May take as long as matching_time()
// says.
bool pass_tag_filters(const ByteStrings& filters, const Tags& tags, Matcher& matcher);

}  // namespace memberlist::serf
