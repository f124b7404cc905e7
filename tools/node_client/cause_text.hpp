// What the tools say when the node on their command line does not answer as it should.
#pragma once

#include <string>

#include "node_client/cause.hpp"

namespace memberlist::tools {

// What is wrong, and what to do about it. Both fields hold whole sentences.
struct Explanation {
    std::string problem;
    std::string advice;
};

// Advice for a node that accepts connections but never answers. The packets that open a connection
// are small, so they pass a link that drops those with a member list.
inline constexpr const char* mtu_advice = "A link in between may also drop large packets: check its MTU.";

// Explains `cause`. `place` is the node's address, and `error` says why it gave no proper answer
// over TCP. Causes that only other members can reveal are not covered: the doctor explains those
// itself, because it knows the members' names.
Explanation explain_cause(Cause cause, const std::string& place, const std::string& error);

}  // namespace memberlist::tools
