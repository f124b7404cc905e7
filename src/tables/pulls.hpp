// Pulls: tracks the other members' maps of which we lack a version, and sends the requests
// ("pulls") that fetch them.
//
// Answers that are too large for a packet share our link, so we request only about a megabyte of
// them at a time. If all came at once, all would be late, and would be fetched again. Not
// thread-safe.
//
// A PendingPull notes that we lack a version of one writer's map, and names a source: a member that
// has it. It first waits, and then joins an open Pull, which is one request to that source.
// An open Pull has "stalled" once its answer is overdue. Other sources may then be asked instead.
//
// What always holds:
// - A source has at most one Pull open, and only an open Pull is finished.
// - A Pull holds a bounded number of PendingPulls, at least one, and all name its source.
// - A map is requested again only when all open Pulls for it have stalled.
// - A PendingPull's `answered_version` is at most its `version`.
#pragma once

#include "base/function_ref.hpp"
#include "tables/replicas.hpp"

namespace memberlist::tables {

class Pulls {
public:
    struct PendingPull {
        std::string source;
        // The epoch and version that the source is said to have. Epoch 0 asks the writer for
        // whatever it has. If such a pull fails, a sync still needs `version`.
        std::uint64_t epoch = 0;
        std::uint64_t version = 0;
        bool is_news = false;  // the change is recent, so we pass it on once it arrives
        LogicalTime noticed_at = 0;
        std::size_t map_bytes = 0;
        std::uint64_t pulled_epoch = 0;  // our replica's epoch when the request was sent
        // The highest version that an answer to our requests has named. Changes that members pass
        // on unasked do not count.
        bool is_epoch_from_writer = false;
        std::uint64_t answered_version = 0;  // the highest version named by an answer, not by news
    };
    using PendingPulls = std::map<std::string, PendingPull, std::less<>>;  // by writer

    // `context` and `replicas` outlive this object.
    Pulls(Context& context, const Replicas& replicas) : context_(context), replicas_(replicas) {}

    // Notes that we lack a version of the writer's map. Only one pull per writer can wait, so if
    // there is one already, one of the two is dropped, preferably one whose source has stalled. If
    // a version that an answer has named is thereby lost, returns `noticed_at` of the dropped pull,
    // because a sync may depend on that version.
    std::optional<LogicalTime> add(TimePoint now, std::string_view writer, PendingPull pending);
    void send_due(TimePoint now);
    // When the next open pull stalls, which may let a waiting pull be sent. TimePoint::max() if no
    // pull is waiting.
    TimePoint next_deadline(TimePoint now) const;
    // Call it when the pull from `source` has ended. Returns the pending pulls that it carried.
    PendingPulls finish(TimePoint now, const std::string& source, std::error_code error);
    // When a pull of large maps was last answered, if ever.
    std::optional<TimePoint> last_progress() const { return last_progress_; }
    bool is_open(const std::string& source, LogicalTime request) const;
    // Notes that a pull has ended without bringing the version that `entry` asked for.
    void note_failure(const PendingPulls::value_type& entry);
    // Forgets the failed pulls of the writer's map, because we have received the map, or the writer
    // has none.
    void forget_failures(std::string_view writer);
    void on_gone(const std::string& member);
    // Whether a sync can finish without this pending pull, whose source has failed or stalled.
    bool is_dispensable(const PendingPulls::value_type& entry) const;
    // Whether we still lack a version whose absence we had noticed by `time`.
    bool lacks_any_up_to(TimePoint now, LogicalTime time) const;
    // Whether a map is missing altogether or its pull has failed, as opposed to merely lacking the
    // latest changes. The map of the writer `except` does not count.
    bool is_far_behind(std::string_view except) const;
    // Whether the pull of some map has failed too often in a row to be chance.
    bool keeps_failing() const;
    // The members from which we are pulling, and those from which a pull has failed.
    std::vector<std::string> sources() const;

private:
    struct Failures {
        std::string last_source;
        std::size_t in_a_row = 0;
    };
    struct Pull {
        LogicalTime request = 0;
        TimePoint stalls_at{};
        PendingPulls wanted{};
        std::size_t bulk_bytes = 0;  // the sum of bulk_bytes_of() over `wanted`
    };

    using BySource = std::map<std::string, Pull>;
    // How many bytes the open pulls put on our link. The answers of stalled pulls may still be
    // arriving.
    struct Load {
        std::size_t busy_sources = 0;
        std::size_t awaited_bytes = 0;
        std::size_t stalled_bytes = 0;
    };

    Load load_at(TimePoint now) const;
    std::size_t bulk_bytes_of(const PendingPulls::value_type& entry) const;
    std::vector<PendingPulls::iterator> oldest_first();
    BySource take_due(TimePoint now, Load& load);
    void send(TimePoint now, const std::string& source, Pull pull, const Load& load);
    bool has_any(FunctionRef<bool(const PendingPulls::value_type&)> is_chosen) const;
    bool has_stalled(TimePoint now, const std::string& source) const;
    bool is_under_way(TimePoint now, const std::string& writer) const;

    Context& context_;
    const Replicas& replicas_;
    PendingPulls waiting_;
    BySource open_;
    std::optional<TimePoint> last_progress_;
    std::map<std::string, std::size_t> timeouts_;            // timeouts in a row, by source
    std::map<std::string, Failures, std::less<>> failures_;  // by writer
};

}  // namespace memberlist::tables
