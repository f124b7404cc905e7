// Capabilities: what one member has shown that it understands, and which process it is.
//
// Link finds out whether it keeps connections, and tables::Inquiries whether it reads requests.
// Both report their evidence here, and all other code asks here. Silence is no evidence, so at
// first every question has the answer "no". Not thread-safe.
#pragma once

#include "messaging/frames.hpp"

namespace memberlist::messaging {

class Capabilities {
public:
    bool keeps_connections() const { return connections_ == Connections::kept; }
    // As a Go member does.
    bool lacks_connections() const { return connections_ == Connections::lacking; }
    bool are_connections_unknown() const { return connections_ == Connections::unknown; }
    bool reads_prefaces() const { return keeps_connections() && dialect_of(boot_id_) == Dialect::extended; }
    bool reads_requests() const { return keeps_connections(); }
    // As a plain Go member does.
    bool ignores_requests() const { return has_ignored_requests_ && !reads_requests(); }
    // Of the process that greeted us last, even if the member has been gone since. 0: none.
    std::uint64_t boot_id() const { return boot_id_; }

    // --- evidence ---
    void on_greeting(std::uint64_t boot_id) {
        connections_ = Connections::kept;
        boot_id_ = boot_id;
    }
    // It has answered a ping over TCP between two hang-ups, so no proxy hangs up in its place.
    void on_hang_up_confirmed() {
        connections_ = Connections::lacking;
        boot_id_ = 0;
    }
    // Nothing confirms a one-shot stream, so a member that may be gone must prove itself again.
    void on_connection_failed() {
        if (lacks_connections()) connections_ = Connections::unknown;
    }
    // It has acked pings before and after requests that it left unanswered.
    void on_requests_ignored() { has_ignored_requests_ = true; }
    void on_request_or_answer() { has_ignored_requests_ = false; }
    // Its incarnation has risen, so it may be a newer program. If it is an older one, its next
    // hang-ups will tell.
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
