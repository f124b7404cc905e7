// Helpers that the agent's commands share for working with a Serf node (--serf).
#pragma once

#include <map>

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

// Returns the node, or `invalid_argument` without --serf.
Result<serf::Serf*> serf_of(CommandContext& node);
// Like serf_of(), for callers that know that the agent runs with --serf.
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

// Leaves the cluster. For Go's agent, and so for `serf leave`, only the leave counts. So the user
// events that the node has given up are logged, and are no error.
Result<void> leave_cluster(serf::Serf& node);

// If `error` reports an exceeded size, adds the option that raises the limit. Serf's own error
// text, which the RPC has to keep, does not name it.
Error naming_option(Error error, const char* option);

// Returns the error message of `result`, or an empty string on success. `on_timeout`, if given,
// replaces the message of a timeout with Serf's text.
template <class T>
std::string error_of(const Result<T>& result, const char* on_timeout = nullptr) {
    if (result) return {};
    const bool is_late = on_timeout != nullptr && result.error().code == Errc::timed_out;
    return is_late ? on_timeout : result.error().message();
}

}  // namespace memberlist::agent
