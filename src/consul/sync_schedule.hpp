// SyncSchedule: decides when to sync, that is, to compare our services with Consul's catalog and
// correct it, and when to write only a changed health. No I/O and no clock.
//
// After a successful sync, changes are written as fast as a rate limit allows. After a failed one,
// only full syncs follow, with pauses, because the content of the catalog is then unknown.
// What always holds: the next sync is due at most `idle_pause` after the last.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/rate_limit.hpp"

namespace memberlist::consul {

enum class SyncStep : std::uint8_t {
    wait,
    write_health,  ///< Catalog::begin_health_writes(), because nothing else has changed.
    sync,          ///< Catalog::begin_sync().
};

// What the application has changed, and Consul has not confirmed.
enum class Owed : std::uint8_t {
    nothing,
    health,
    services,
    retry,  ///< Only changes that a sync has already failed to write.
};

class SyncSchedule {
public:
    static constexpr Duration idle_pause = std::chrono::minutes(1);

    // Returns what to do now. A new incarnation shows that the node has left or was taken for dead,
    // so Consul may have removed its entries.
    SyncStep next(TimePoint now, std::uint32_t incarnation, Owed owed);
    // After next() has said `wait`: when to ask it again.
    TimePoint next_deadline(TimePoint now, Owed owed) const;
    void on_synced(TimePoint now, bool has_succeeded);
    std::size_t failures() const { return failures_; }

private:
    TimePoint due_ = TimePoint::min();
    TimePoint last_sync_{};
    std::optional<std::uint32_t> incarnation_;
    std::size_t failures_ = 0;
    // Whether to sync again soon, because Consul may be late in acting on a rumor that our node
    // died.
    bool needs_second_look_ = false;
    // Writes are limited, because each goes through the servers' Raft log.
    RateLimit writes_{4, std::chrono::milliseconds(500)};
};

// NoteSchedule: when to write a service's note, the output of its check, if its health is
// unchanged. A heartbeat may have a new note each time, and each write goes through Raft and wakes
// all watches of the service. Consul's agent defers such writes, too (agent/local/state.go
// UpdateCheck).
class NoteSchedule {
public:
    static constexpr Duration pause = std::chrono::seconds(15);

    // Stores a note (the output of a check) to be written later, and replaces any note that waits.
    void hold(std::string note) { held_ = std::move(note); }
    void drop() { held_.reset(); }
    // Makes the waiting note due at once, because a caller waits for it to reach Consul.
    void hurry();
    // Returns the held note if it is due. The first note is due at once, and each later one `pause`
    // after the last was taken.
    std::optional<std::string> take(TimePoint now);
    std::optional<TimePoint> next_deadline() const { return held_ ? pause_ends_ : std::nullopt; }

private:
    std::optional<std::string> held_;
    std::optional<TimePoint> pause_ends_;
};

}  // namespace memberlist::consul
