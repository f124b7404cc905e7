// Adds text from the network to the JSON of an event. The text is cut and escaped, and extra fields
// keep different texts distinguishable.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"
#include "memberlist/text.hpp"

namespace memberlist::tools {

// Returns the SHA-256 of `bytes` in hexadecimal. Error: `encryption_failed`, if OpenSSL does not
// offer SHA-256.
Result<std::string> sha256(BytesView bytes);

// The tags of a member of Serf or Consul; nullopt for other metadata.
std::optional<std::map<std::string, std::string>> tags_in(BytesView meta);

// Adds the field `key` with a name. If the field cannot show all of the name, because it is too
// long or not UTF-8, two more fields follow, so that different names always give different fields:
// the first 512 bytes, which is the longest name of a member, and the SHA-256, both in hexadecimal.
// They are called `name_bytes` and `name_sha256` for the key "node", otherwise KEY_bytes and
// KEY_sha256.
void add_name(std::string_view key, std::string_view name, TextForm form, nlohmann::ordered_json& fields);

// Adds the field `payload`. If it cannot show all bytes because there are more than `limit`, the
// fields `bytes`, their number, and `crc32`, in hexadecimal, follow.
void add_payload(BytesView payload, std::size_t limit, TextForm form, nlohmann::ordered_json& fields);

}  // namespace memberlist::tools
