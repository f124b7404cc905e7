// Capabilities: what one member has shown that it understands, and which process it is.
//
// Link finds out whether it keeps connections, and tables::Inquiries whether it reads requests.
// Both report their evidence here, and all other code asks here. Silence is no evidence, so at
// first every question has the answer "no". Not thread-safe.
//
// Connections are `unknown` at first, `kept` after a greeting, and `lacking` after a confirmed
// hang-up. A member that keeps them has a boot id, and one that lacks them has none.
#pragma once

#include "messaging/frames.hpp"

namespace memberlist::messaging {

class Capabilities {
public:
    bool keeps_connections() const { return connections_ == Connections::kept; }
    // Whether the member hangs up instead of greeting, as a Go member does.
    bool lacks_connections() const { return connections_ == Connections::lacking; }
    bool are_connections_unknown() const { return connections_ == Connections::unknown; }
    bool reads_prefaces() const { return keeps_connections() && dialect_of(boot_id_) == Dialect::extended; }
    bool reads_requests() const { return keeps_connections(); }
    // Whether the member leaves requests unanswered, as plain Go memberlist does.
    bool ignores_requests() const { return has_ignored_requests_ && !reads_requests(); }
    // The boot id of the process that greeted us last, even if the member has been gone since. 0:
    // none.
    std::uint64_t boot_id() const { return boot_id_; }

    // --- evidence ---
    void on_greeting(std::uint64_t boot_id) {
        connections_ = Connections::kept;
        boot_id_ = boot_id;
    }
    // The member has answered a ping over TCP between two hang-ups. So it hangs up itself, and is
    // not a dead member behind a proxy.
    void on_hang_up_confirmed() {
        connections_ = Connections::lacking;
        boot_id_ = 0;
    }
    // The member may be gone, and messages on one-shot streams would be lost unnoticed. So it must
    // show again that it is alive and lacks connections.
    void on_connection_failed() {
        if (lacks_connections()) connections_ = Connections::unknown;
    }
    // The member has acked pings before and after requests that it left unanswered.
    void on_requests_ignored() { has_ignored_requests_ = true; }
    void on_request_or_answer() { has_ignored_requests_ = false; }
    // The member's incarnation has risen, so it may have restarted as a program that understands
    // more. If it understands less, its next hang-ups will tell.
    void on_renewed() {
        if (lacks_connections()) connections_ = Connections::unknown;
        has_ignored_requests_ = false;
    }
    // The boot id stays, so that we notice if another process returns under this name.
    void on_gone() {
        connections_ = Connections::unknown;
        has_ignored_requests_ = false;
    }

private:
    enum class Connections : std::uint8_t { unknown, kept, lacking };

    std::uint64_t boot_id_ = 0;
    Connections connections_ = Connections::unknown;
    bool has_ignored_requests_ = false;
};

}  // namespace memberlist::messaging
