#include "agent/commands/member_selection.hpp"

#include <fnmatch.h>

#include <algorithm>

#include "agent/commands/command_table.hpp"
#include "agent/node/peer_observations.hpp"
#include "memberlist/encoding.hpp"
#include "text/iso_time.hpp"

namespace memberlist::agent {

namespace {

constexpr std::size_t glob_bytes_max = 512;

std::string as_alternatives(const std::vector<std::string>& words) {
    std::string text = words.front();
    for (std::size_t i = 1; i < words.size(); ++i) text += (i + 1 == words.size() ? " or " : ", ") + words[i];
    return text;
}

}  // namespace

std::string member_name(const Json& arguments, const char* argument) {
    constexpr std::string_view prefix = "hex:";
    std::string name = text_in(arguments, argument);
    const auto bytes = name.starts_with(prefix) ? parse_hex(std::string_view(name).substr(prefix.size()))
                                                : Result<Bytes>(Errc::invalid_argument);
    return bytes ? std::string(as_text(*bytes)) : name;
}

Result<MemberSelection> MemberSelection::parse(const Json& arguments,
                                               const std::vector<std::string>& states) {
    MemberSelection selection;
    selection.name_ = member_name(arguments, "name");
    selection.state_ = text_in(arguments, "state");
    selection.glob_ = text_in(arguments, "glob");
    if (!selection.state_.empty() &&
        std::find(states.begin(), states.end(), selection.state_) == states.end())
        return Error{Errc::invalid_argument,
                     "argument 'state': '" + selection.state_ + "' must be " + as_alternatives(states)};
    if (selection.glob_.size() > glob_bytes_max)
        return Error{Errc::invalid_argument, "argument 'glob' must have at most 512 bytes"};
    return selection;
}

bool MemberSelection::wants(const std::string& name, std::string_view state) const {
    return (name_.empty() || name == name_) && (state_.empty() || state == state_) &&
           (glob_.empty() || ::fnmatch(glob_.c_str(), name.c_str(), 0) == 0);
}

Error explain_absence(const CommandContext& node, const std::string& name, Error otherwise) {
    if (node.peers == nullptr) return otherwise;
    for (const auto& [member, time] : node.peers->departures()) {
        if (member.name != name) continue;
        const char* const how = member.state == NodeState::left ? "left" : "failed";
        return {Errc::unknown_node, "the member '" + name + "' " + how + " at " + tools::iso_time(time)};
    }
    return otherwise;
}

}  // namespace memberlist::agent
