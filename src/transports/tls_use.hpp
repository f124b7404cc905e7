// TlsUse: a guard that keeps OpenSSL from being cleaned up while we use it for TLS. Each call that
// needs OpenSSL's shared state holds one.
//
// exit() lets OpenSSL free that state while our threads still run, and before it destroys older
// globals. TLS cannot work without it. So a TlsUse converts to false from the start of that
// cleanup, and the cleanup waits for the uses that are under way.
#pragma once

#include <system_error>

#include "base/exit_gate.hpp"

namespace memberlist::transports {

class TlsUse {
public:
    TlsUse();
    explicit operator bool() const { return is_allowed_; }

private:
    const ExitGate::Pass pass_;
    const bool is_allowed_;
};

// What an operation fails with if its TlsUse is false. is_tls_failure() holds for it.
std::error_code tls_has_ended();

// Keeps a pointer to an object that can no longer be freed, so that leak checkers do not report it.
void keep_unfreed(void* object);

// A deleter for OpenSSL's objects that outlive a TlsUse.
template <auto free_object>
struct FreeUnlessEnded {
    template <class Object>
    void operator()(Object* object) const {
        const TlsUse use;
        use ? free_object(object) : keep_unfreed(object);
    }
};

}  // namespace memberlist::transports
