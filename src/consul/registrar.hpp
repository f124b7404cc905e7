// Registrar: makes all decisions about registering our services in Consul, without I/O or a clock.
// It keeps the services that the application wants, and says which call to make next, or until when
// to wait. Not thread-safe.
//
// A pass is one series of calls that brings Consul's catalog in line with those services. The
// registrar alternates between waiting and making a pass. It is finished after stop() and
// the last write that may follow it, or once it has synced an empty list of services.
//
// What always holds:
// - At most one pass is under way. Answers arrive only during it, and it ends with no call left.
// - `synced_version_` <= `tried_version_` <= `version_`, and `updated_version_` <= `version_`.
// - The pass writes `tried_version_`, and adds services only if it is a full sync.
// - The status is a success only after a pass has succeeded.
#pragma once

#include <variant>

#include "consul/catalog.hpp"
#include "consul/sync_schedule.hpp"

namespace memberlist::consul {

// What gossip says about our node.
struct NodeFacts {
    std::optional<serf::Member> self;  ///< Absent once our node has left.
    bool is_alone = false;
    std::uint32_t incarnation = 0;
};

class Registrar {
public:
    struct WaitUntil {
        TimePoint deadline;
    };
    struct Finished {};
    using Step = std::variant<CatalogCall, WaitUntil, Finished>;

    // Reports: the events that the log, the metrics and the choice of a server need to know of.
    struct Registered {};
    struct NewFailure {
        Error error;
    };
    struct SyncEnded {
        Result<void> result;
    };
    struct ForeignEntries {
        std::vector<std::string> ids;
    };
    struct HealthExpired {
        WantedService wanted;
    };
    struct HealthLeftBehind {  // the last write has failed
        Error error;
    };
    using Report =
        std::variant<Registered, NewFailure, SyncEnded, ForeignEntries, HealthExpired, HealthLeftBehind>;

    // `services` have passed check_services().
    Registrar(TimePoint now, std::vector<serf::ConsulService> services, Catalog::Foreign foreign);

    // These implement the functions of the same names in ConsulRegistration. If version() grows,
    // next() should be called soon.
    Result<void> set_health(TimePoint now, std::string_view name, serf::ConsulHealth health,
                            std::string_view note);
    Result<void> update(const serf::ConsulService& service);
    // Releases the notes (the outputs of checks) that are held back to save writes. Call it before
    // waiting for version(), so that the version covers them.
    void hurry_notes(TimePoint now);
    // Makes the services with a `health_ttl` critical, because nobody will keep their time. Call it
    // just before stop(), which the attempts to write that then outlast for a few seconds.
    void end_health_ttls();
    void stop(TimePoint now);

    // What to do next. A CatalogCall must be followed by on_answer() or on_lack_of_resources().
    Step next(TimePoint now, const NodeFacts& node);
    void on_answer(const Result<Json>& answer);
    // Abandons the current series of calls to Consul, and schedules another attempt.
    void on_lack_of_resources(TimePoint now) noexcept;
    // Whether the registrar has been stopped, and the call under way should be abandoned.
    bool gives_up(TimePoint now) const;
    std::vector<Report> take_reports() { return std::exchange(reports_, {}); }

    const std::vector<WantedService>& services() const { return wanted_; }
    const Result<void>& status() const { return status_; }
    bool has_registered() const { return has_registered_; }
    // A counter that grows with each change of the wanted services or their health. A check's
    // output whose write is deferred counts only once it is due.
    std::uint64_t version() const { return version_; }
    bool has_synced(std::uint64_t version) const { return status_ && synced_version_ >= version; }

private:
    struct Pass {
        SyncStep kind = SyncStep::sync;
        std::uint64_t version = 0;  // the version() that this pass writes
        bool has_added = false;
    };

    void assert_invariants() const;
    void expire_health(TimePoint now);
    void release_notes(TimePoint now);
    Owed owed() const;
    void begin_pass(SyncStep kind, const serf::Member& self);
    std::optional<CatalogCall> next_call(const NodeFacts& node);
    void end_pass(TimePoint now, const NodeFacts& node);
    void end_last_write(TimePoint now, const Result<void>& result);
    bool may_sync(TimePoint now, const NodeFacts& node);
    TimePoint next_deadline(TimePoint now, const NodeFacts& node) const;
    void set_status(Result<void> status);

    std::vector<WantedService> wanted_;
    std::uint64_t version_ = 1;
    std::uint64_t updated_version_ = 0;  // version() after the last update()
    std::uint64_t tried_version_ = 0;    // version() when the last pass began
    std::uint64_t synced_version_ = 0;
    Catalog catalog_;
    SyncSchedule schedule_;
    std::optional<Pass> pass_;
    std::optional<TimePoint> stopped_at_;
    // The write that end_health_ttls() has asked for, until it is done.
    struct LastWrite {
        TimePoint due{};
        Error error = {Errc::timed_out, "Consul has not answered in time"};  // why it is not done
    };
    std::optional<LastWrite> last_write_;
    TimePoint last_with_peers_;
    Result<void> status_ =
        Error{Errc::unknown_node, "Consul has not been asked yet, or this node has not joined"};
    bool has_registered_ = false;

    std::vector<Report> reports_;
    std::string reported_failure_;
    std::vector<std::string> reported_foreign_;
};

}  // namespace memberlist::consul
