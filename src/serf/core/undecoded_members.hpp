// Reads members and their tags without a std::map for each, for the agent, whose answers list
// thousands. Not a public interface, and not exported: the agent links the static library.
#pragma once

#include <string_view>
#include <vector>

#include "base/function_ref.hpp"
#include "serf/core/known_member.hpp"

namespace memberlist::serf {

class Serf;

// Calls `visit` for each member, in the order of names, until it returns false. As
// Serf::find_members() does, it copies a few members at a time, and holds no lock during `visit`.
void visit_known_members(const Serf& node, FunctionRef<bool(const KnownMember&)> visit);

struct TagView {
    std::string_view name;
    std::string_view value;
};

// Replaces `tags` by those that decode_tags() would return, in the same order. They point into
// `metadata`.
void list_tags(BytesView metadata, std::vector<TagView>& tags);

}  // namespace memberlist::serf
