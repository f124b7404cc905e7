// The result of changing or listing the cluster's encryption keys.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

namespace memberlist::serf {

// The members' answers to a key request. Go: KeyResponse.
struct KeyReport {
    std::size_t members = 0;            ///< Members that were asked, ourselves included.
    std::size_t answers = 0;            ///< Members that answered.
    std::size_t failures = 0;           ///< Members that refused.
    std::vector<std::string> answered;  ///< Who answered; empty with RpcClient.
    /// For each member, why it refused the request, or that it has shortened its list of keys.
    std::map<std::string, std::string> messages;
    std::map<std::string, std::size_t> keys;  ///< By key, in base64: how many members have it.
    /// How many members encrypt with each key. Empty with RpcClient.
    std::map<std::string, std::size_t> primary;

    /// Whether every member has done what was asked. Always true after a change that has succeeded.
    bool is_complete() const { return answers == members && failures == 0; }
};

}  // namespace memberlist::serf
