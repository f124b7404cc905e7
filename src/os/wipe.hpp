// Erases a secret that was read from a file. It does not use OpenSSL, because a program that links
// Serf to the shared library need not link OpenSSL itself.
#pragma once

#include <span>

namespace memberlist::os {

inline void wipe(std::span<char> secret) {
    for (volatile char& byte : secret) byte = 0;
}

}  // namespace memberlist::os
