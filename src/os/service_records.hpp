// Looks up and parses DNS SRV records, for which getaddrinfo() has no way to ask. Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "memberlist/bytes.hpp"
#include "memberlist/result.hpp"

namespace memberlist::os {

struct ServiceRecord {
    unsigned priority = 0;
    unsigned weight = 0;
    std::string host;  // a full name, without the final dot
    std::uint16_t port = 0;
};

// The texts that explain a `resolve_failed` error.
inline constexpr const char* no_such_name = "the name does not exist";
inline constexpr const char* no_service_records = "the name has no SRV records";
inline constexpr const char* no_name_server = "no name server answered";

// Returns the name server's answer. Uses the search list, and blocks.
Result<Bytes> ask_for_service(const std::string& name);
// Returns the SRV records in a name server's answer, and leaves out those that cannot be parsed.
std::vector<ServiceRecord> parse_service_records(BytesView answer);

// The path of the hosts file, such as /etc/hosts. Empty if getaddrinfo() finds the names in that
// file without our help.
const char* hosts_file();

}  // namespace memberlist::os
