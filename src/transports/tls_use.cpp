#include "transports/tls_use.hpp"

#include <openssl/ssl.h>

#include <atomic>
#include <new>
#include <tuple>

#include "os/unloading.hpp"

namespace memberlist::transports {

namespace {

constinit ExitGate tls_gate;

// Asks for nothing that a use of the error queue does not.
bool is_libcrypto_alive() { return OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CRYPTO_STRINGS, nullptr) == 1; }

// OpenSSL runs its handlers when it begins to clean up, so TLS lasts as long as it can. But it
// would also call into a plugin that is long gone. A library therefore takes an ordinary exit
// handler, which runs earlier than OpenSSL's because it is registered later.
bool watch_cleanup() {
    static std::atomic<bool> is_watched = false;
    if (is_watched || is_watched.exchange(true)) return true;
    // libssl's own handler must run after ours. If this fails, SSL_CTX_new() will tell why.
    std::ignore = OPENSSL_init_ssl(0, nullptr);
    const auto close = [] { tls_gate.close(); };
    is_watched = os::is_in_executable() ? OPENSSL_atexit(close) == 1 : os::at_exit_or_unload(close);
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
