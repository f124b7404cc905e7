#include "transports/tls_use.hpp"

#include <openssl/ssl.h>

#include <atomic>
#include <new>
#include <tuple>

#include "os/unloading.hpp"

namespace memberlist::transports {

namespace {

constinit ExitGate tls_gate;

// This call fails once OpenSSL has cleaned up. It initializes only what any use of the error queue
// would.
bool is_libcrypto_alive() { return OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, nullptr) == 1; }

// Registers a handler that closes `tls_gate`, and so refuses further uses of TLS, before OpenSSL
// cleans up. An executable uses OPENSSL_atexit(), whose handlers run when the cleanup begins, so
// that TLS works as long as possible. But OpenSSL would call such a handler even after a plugin was
// unloaded. A library therefore uses an ordinary exit handler, which runs earlier than OpenSSL's
// because it is registered later.
//
// OpenSSL 4 cleans up only if the program asks for it, and then after all exit handlers.
bool watch_cleanup() {
    static std::atomic<bool> is_watched = false;
    if (is_watched || is_watched.exchange(true)) return true;
    // libssl's own handler must run after ours. If initializing libssl fails, SSL_CTX_new() will
    // tell why.
    std::ignore = OPENSSL_init_ssl(0, nullptr);
    const auto close = [] { tls_gate.close(); };
#if OPENSSL_VERSION_MAJOR >= 4
    is_watched = os::after_exit_handlers(close);
#else
    is_watched = os::is_in_executable() ? OPENSSL_atexit(close) == 1 : os::at_exit_or_unload(close);
#endif
    return is_watched;
}

}  // namespace

TlsUse::TlsUse() : pass_(tls_gate), is_allowed_(pass_ && is_libcrypto_alive() && watch_cleanup()) {}

void keep_unfreed(void* object) {
    struct Entry {
        void* object;
        const Entry* next;
    };
    static std::atomic<const Entry*> last = nullptr;
    if (auto* const entry = new (std::nothrow) Entry{object, nullptr}) entry->next = last.exchange(entry);
}

}  // namespace memberlist::transports
