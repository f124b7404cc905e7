// MemberSelection: which members the command `members` lists, for agents with and without --serf.
#pragma once

#include <string>
#include <vector>

#include "agent/commands/commands.hpp"

namespace memberlist::agent {

class MemberSelection {
public:
    // Reads the arguments `name`, `state` and `glob`. `states`: the values allowed for `state`.
    // Error: `invalid_argument`.
    static Result<MemberSelection> parse(const Json& arguments, const std::vector<std::string>& states);

    bool wants(const std::string& name, std::string_view state) const;
    const std::string& name() const { return name_; }

private:
    std::string name_;
    std::string state_;
    std::string glob_;
};

// Reads a member's name from `arguments`. A name that is not UTF-8 can be given as "hex:" followed
// by its bytes in hexadecimal.
std::string member_name(const Json& arguments, const char* argument);

// Returns an error that says when the member `name` failed or left, or `otherwise` if the agent
// remembers no such departure.
Error explain_absence(const CommandContext& node, const std::string& name, Error otherwise);

}  // namespace memberlist::agent
