// What the tools say when the node on their command line does not answer as it should.
#pragma once

#include <string>

#include "probe/cause.hpp"

namespace memberlist::tools {

// Both are whole sentences.
struct Explanation {
    std::string problem;
    std::string advice;
};

// `place` is the node's address, and `error` says why it gave no proper answer over TCP. Causes
// that only other members can reveal are worded by the doctor, which knows their names.
Explanation explain_cause(Cause cause, const std::string& place, const std::string& error);

}  // namespace memberlist::tools
