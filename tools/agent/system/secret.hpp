// Compares what a client has sent with a secret.
#pragma once

#include <openssl/crypto.h>

#include <string_view>

namespace memberlist::agent {

// Compares in constant time: the duration depends only on the length of `given`. Needs no OpenSSL
// provider, so it cannot fail.
inline bool is_secret(std::string_view given, std::string_view secret) {
    const bool has_its_length = given.size() == secret.size();
    const std::string_view compared = has_its_length ? secret : given;
    return ::CRYPTO_memcmp(given.data(), compared.data(), given.size()) == 0 && has_its_length;
}

}  // namespace memberlist::agent
