// The name of the interface that has 127.0.0.1, such as "lo".
#pragma once

#include <cstring>
#include <string>

#include "os/sockets.hpp"

namespace memberlist::test {

inline std::string loopback_interface() {
    for (const os::InterfaceAddress& entry : os::interface_addresses()) {
        sockaddr_in address{};
        std::memcpy(&address, &entry.address, sizeof address);
        if (address.sin_family == AF_INET && address.sin_addr.s_addr == htonl(INADDR_LOOPBACK))
            return entry.name;
    }
    return {};
}

}  // namespace memberlist::test
