// Recovers the bytes that an answer's JSON shows as U+FFFD, from the fields that encode them; see
// events/exact_bytes.hpp. Any program may have sent the answer, so nothing here trusts its form.
#pragma once

#include <optional>
#include <string>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

// Returns the decoded bytes of a field such as `meta_hex`, `name_bytes` or `value_base64`, or
// nullopt if `field` is not the encoded form of another field of `object`.
std::optional<std::string> decoded_field(const Json& object, const std::string& field);

// Returns `object` with the exact bytes in each field that has an encoding beside it. Those
// encodings stay, except for `tags_hex`, which is of no use to people.
Json with_exact_bytes(Json object);
// False if with_exact_bytes() would change nothing.
bool has_encoded_fields(const Json& object);

}  // namespace memberlist::agent
