#include "security/crypto_use.hpp"

#include <openssl/crypto.h>

#include <atomic>
#include <cstdlib>

namespace memberlist::security {
namespace {

constinit ExitGate crypto_gate;

// Exit handlers run in reverse order, so ours runs before OpenSSL's. Unlike those of
// OPENSSL_atexit(), it does not outlive a plugin that contains us.
bool watch_exit() {
    static std::atomic<bool> is_watched = false;
    if (is_watched || is_watched.exchange(true)) return true;
    is_watched = std::atexit([] { crypto_gate.close(); }) == 0;
    return is_watched;
}

}  // namespace

CryptoUse::CryptoUse() : pass_(crypto_gate), is_allowed_(pass_ && is_openssl_alive() && watch_exit()) {}

// Asks for nothing that a use of the error queue does not. OpenSSL registers its cleanup with it.
bool is_openssl_alive() { return OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, nullptr) == 1; }

}  // namespace memberlist::security
