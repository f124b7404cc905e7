// diagnose() turns observations of a cluster into findings: what is wrong, and what to do.
//
// It is a pure function. Errors come first, and findings of one kind stand together.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "doctor/observations.hpp"

namespace memberlist::tools {

enum class Severity : std::uint8_t {
    warning,  ///< The cluster works, but something in it is odd or will cause trouble.
    error     ///< Members do not reach or do not see each other.
};

struct Finding {
    Severity severity = Severity::warning;
    std::string_view kind;  ///< A stable name for programs, such as "udp-blocked".
    /// The names of the members concerned, as raw bytes that are not escaped.
    std::vector<std::string> members;
    std::string problem;  ///< One sentence, printable.
    std::string advice;   ///< One or two sentences.
    /// The instances or partitions of a ring that are concerned.
    std::vector<std::string> instances = {};
};

// The limit on findings of one kind. The last one that is kept says how many there were.
inline constexpr std::size_t findings_per_kind_max = 400;

std::vector<Finding> diagnose(const Observations& seen);

}  // namespace memberlist::tools
