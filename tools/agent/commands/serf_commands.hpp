// The commands of an agent that runs with --serf, and Serf's way of doing what both kinds of agents
// do.
#pragma once

#include <map>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

Json to_json(const serf::Member& member);

// Returns the node, or `invalid_argument` without --serf.
Result<serf::Serf*> serf_of(Controlled& node);
// Splits texts such as "role=web". `form`: what they must be, for the error. Error:
// `invalid_argument`.
Result<std::map<std::string, std::string>> parse_pairs(const std::vector<std::string>& texts,
                                                       const std::string& form = "NAME=VALUE");

// To be called only with a Serf node. `arguments`: those of the command `members`.
Result<Json> serf_members(const serf::Serf& serf, const Json& arguments);
// Removes tags by name, sets others, announces the result and writes it to --tags-file.
// Thread-safe: no change is lost if several clients change tags at once.
Result<Json> change_tags(Controlled& node, const std::vector<std::string>& removed,
                         const std::map<std::string, std::string>& set_tags);
Result<Json> serf_force_leave(serf::Serf& serf, const std::string& name, bool prune);

// The commands that only such an agent knows. They fail without Serf.
std::vector<Command> serf_commands();

}  // namespace memberlist::agent
