// Decompresses the body of an answer (RFC 1952), with the inflater of Boost.Beast.
#pragma once

#include <string>
#include <string_view>

#include "memberlist/result.hpp"

namespace memberlist::consul {

// Inflates a single gzip stream, as Go's writer makes it. Errors:
// - `limit_exceeded`: the text has more than `bytes_max` bytes. No more than that is inflated.
// - `malformed_message`
Result<std::string> gunzip(std::string_view compressed, std::size_t bytes_max);

}  // namespace memberlist::consul
