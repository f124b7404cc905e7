// What the commands of all subjects need for an agent that runs with --serf.
#pragma once

#include <map>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

// Returns the node, or `invalid_argument` without --serf.
Result<serf::Serf*> serf_of(CommandContext& node);
// The same, where `node` is known to have one.
template <class Node>
auto& serf_in(Node& node) {
    return node.serf.value();  // NOLINT(bugprone-unchecked-optional-access): run() has checked it
}

// Splits texts such as "role=web". `form`: what they must be, for the error. Error:
// `invalid_argument`.
Result<std::map<std::string, std::string>> parse_pairs(const std::vector<std::string>& texts,
                                                       const std::string& form = "NAME=VALUE");

// Removes tags by name, sets others, announces the result and writes it to --tags-file.
// Thread-safe: no change is lost if several clients change tags at once.
Result<Json> change_tags(CommandContext& node, const std::vector<std::string>& removed,
                         const std::map<std::string, std::string>& set_tags);

// Serf's words for an exceeded size, which its RPC has to keep, do not say how to raise the limit.
Error naming_option(Error error, const char* option);

// Returns the message, or nothing. `on_timeout`: Serf's words if members were not told in time.
template <class T>
std::string error_of(const Result<T>& result, const char* on_timeout = nullptr) {
    if (result) return {};
    const bool is_late = on_timeout != nullptr && result.error().code == Errc::timed_out;
    return is_late ? on_timeout : result.error().message();
}

}  // namespace memberlist::agent
