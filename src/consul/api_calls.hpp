// What all calls of Consul's HTTP API share: their targets, and the JSON of their answers. No I/O.
#pragma once

#include <nlohmann/json.hpp>

#include "consul/http_text.hpp"
#include "serf/consul_services.hpp"

namespace memberlist::consul {

using Json = nlohmann::json;

bool is_word_letter(char c);
std::string in_quotes(std::string_view text);

// "/v1/PATH", with the datacenter and the partition of a node that has `tags`.
std::string target_of(const std::string& path, const serf::Tags& tags);

// Appended to a request's target to make the leader answer. Without it, servers with
// `discovery_max_stale` answer from their own copy.
inline constexpr const char* from_leader = "&leader";

// Any status other than 200 is an error. `permission` is what the token needs for the call.
Result<void> check_status(const Result<HttpAnswer>& answer, const std::string& permission);
// Parses the body of an answer that passes check_status().
Result<Json> json_of(const Result<HttpAnswer>& answer, const std::string& permission);

// These return null, an empty text or nullopt if there is no such field of that type.
const Json& field(const Json& object, std::string_view name);
std::string text_field(const Json& object, const std::string& name);
std::optional<std::uint64_t> number_field(const Json& object, const std::string& name);

const char* health_name(serf::ConsulHealth health);
// Returns the health of a check. A status that we do not know is no evidence of health, and counts
// as `critical`.
serf::ConsulHealth health_of(const Json& check);

}  // namespace memberlist::consul
