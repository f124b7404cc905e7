// These pure functions combine the doctor's observations into conclusions about one member, which
// is given by its index in Observations::members.
#pragma once

#include "doctor/observations.hpp"

namespace memberlist::tools {

// Whether a slow member or lost packets could explain that a ping between two members has failed.
bool is_inconclusive(const Observations& seen, const ObservedPath& path);

// The members that we asked to ping a given member, by whether they got an answer.
struct Witnesses {
    std::vector<std::string> answered;
    std::vector<std::string> unanswered;
};

Witnesses witnesses_of(const Observations& seen, std::size_t member);

Evidence evidence_about(const Observations& seen, std::size_t index);

// The addresses from which this host has reached members on other hosts.
std::set<IpAddress> outward_addresses(const Observations& seen);

}  // namespace memberlist::tools
