// Runs a command of the agent as its HTTP server does, and parses the answer.
#pragma once

#include "agent/commands/command_table.hpp"

namespace memberlist::agent {

inline Result<Json> parsed_answer(std::string_view command, CommandContext& node, const Json& arguments) {
    const auto text = run(*find_command(command), node, arguments);
    if (!text) return text.error();
    return Json::parse(*text);
}

}  // namespace memberlist::agent
