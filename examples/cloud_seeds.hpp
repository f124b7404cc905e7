// Finds the seeds with a command, such as HashiCorp's `discover`. docs/consul.md shows its use.
#pragma once

#include <memberlist/config.hpp>

#include <cstdio>

// --- resolver ---

// Answers each host name among the seeds with the IP addresses that a shell command prints.
inline memberlist::HostResolver resolve_with(const std::string& command) {
    using namespace memberlist;
    return [command](const std::string& /*host*/) -> Result<std::vector<IpAddress>> {
        FILE* output = popen(command.c_str(), "r");
        if (output == nullptr) return Error{Errc::resolve_failed, "cannot start the command for seeds"};
        std::vector<IpAddress> addresses;
        char word[64];
        while (std::fscanf(output, "%63s", word) == 1) {
            if (const auto ip = IpAddress::parse(word)) addresses.push_back(*ip);
        }
        if (pclose(output) != 0) return Error{Errc::resolve_failed, "the command for seeds has failed"};
        return addresses;
    };
}
