// UnusedParameters: deals with the parameters of a query string that a command does not read.
//
// A POST takes its arguments from the body, and a stream skips those that it does not know. Neither
// may ignore a parameter silently, so the agent warns. Unknown parameters are not refused, because
// proxies and scripts add their own. Remembers at most 64 names of 128 bytes. Thread-safe.
#pragma once

#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "agent/commands/command_table.hpp"
#include "agent/http/http_message.hpp"

namespace memberlist::agent {

// Checks the query string of a POST against `body`, the arguments in its JSON body. Error:
// `invalid_argument`, if a parameter names an argument of the command and the body does not have
// the same value.
Result<void> check_query_of_post(const Command& command, const HttpRequest& request, const Json& body);

class UnusedParameters {
public:
    using Warn = std::function<void(const std::string& message)>;

    explicit UnusedParameters(Warn warn) : warn_(std::move(warn)) {}

    // Warns of each parameter that is none of `arguments`, once per path and name.
    void note(const HttpRequest& request, const std::vector<Argument>& arguments);

private:
    const Warn warn_;
    std::mutex mutex_;
    std::set<std::string> given_warnings_;
    bool has_told_of_limit_ = false;
};

}  // namespace memberlist::agent
