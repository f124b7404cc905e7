// The topics on which tables are replicated.
#pragma once

#include <string_view>

namespace memberlist::api {

inline constexpr std::string_view table_prefix = "$table/";
inline bool is_of_table(std::string_view topic) { return topic.starts_with(table_prefix); }

}  // namespace memberlist::api
