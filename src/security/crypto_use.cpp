#include "security/crypto_use.hpp"

#include <openssl/crypto.h>

#include <atomic>
#include <cstdlib>

namespace memberlist::security {
namespace {

constinit ExitGate crypto_gate;

// Exit handlers run in reverse order, so ours runs before OpenSSL's. We avoid OPENSSL_atexit(),
// whose handler would stay registered after a plugin that contains this library is unloaded.
bool watch_exit() {
    static std::atomic<bool> is_watched = false;
    if (is_watched || is_watched.exchange(true)) return true;
    is_watched = std::atexit([] { crypto_gate.close(); }) == 0;
    return is_watched;
}

}  // namespace

CryptoUse::CryptoUse() : pass_(crypto_gate), is_allowed_(pass_ && is_openssl_alive() && watch_exit()) {}

// This call fails once OpenSSL has cleaned up. It initializes only what any use of the error queue
// would, and makes OpenSSL register its cleanup at exit.
bool is_openssl_alive() { return OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, nullptr) == 1; }

}  // namespace memberlist::security
