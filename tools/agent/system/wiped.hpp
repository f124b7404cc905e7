// Wiped holds a secret and overwrites it when destroyed.
//
// Moving it moves the secret's memory, so that no copy stays behind. This holds for vectors, and
// for strings too long to be stored inside the string object, as every key in base64 is.
#pragma once

#include <openssl/crypto.h>

#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "memberlist/bytes.hpp"

namespace memberlist::agent {

inline void wipe(std::string& secret) { OPENSSL_cleanse(secret.data(), secret.size()); }
inline void wipe(Bytes& secret) {
    // Skip an empty vector, such as one that was moved from.
    if (!secret.empty()) OPENSSL_cleanse(secret.data(), secret.size());
}
inline void wipe(std::vector<Bytes>& secrets) {
    for (Bytes& secret : secrets) wipe(secret);
}

template <class Secret>
class Wiped {
public:
    explicit Wiped(Secret secret = {}) : secret_(std::move(secret)) {}
    ~Wiped() { wipe(secret_); }
    Wiped(Wiped&&) noexcept = default;
    Wiped& operator=(Wiped&&) = delete;

    void swap(Wiped& other) noexcept { secret_.swap(other.secret_); }

    const Secret& operator*() const { return secret_; }
    const Secret* operator->() const { return &secret_; }
    Secret* operator->() { return &secret_; }

private:
    Secret secret_;
};

}  // namespace memberlist::agent
