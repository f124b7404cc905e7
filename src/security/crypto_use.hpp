// CryptoUse: a short use of what OpenSSL shares in the process: its providers and error queues.
//
// exit() frees that shared state while our threads still run, and before it destroys older globals.
// So a CryptoUse converts to false from shortly before OpenSSL's cleanup, and the cleanup waits for
// the uses that are under way. AesGcm goes on working without the shared state.
#pragma once

#include "base/exit_gate.hpp"

namespace memberlist::security {

class CryptoUse {
public:
    CryptoUse();
    explicit operator bool() const { return is_allowed_; }

private:
    const ExitGate::Pass pass_;
    const bool is_allowed_;
};

// False once OpenSSL has cleaned up, whether at exit or because the program told it to.
bool is_openssl_alive();

}  // namespace memberlist::security
