// Pulls: the maps in which we are behind, and the requests that fetch them.
//
// A member has one pull open, and a map is in one pull, unless that has stalled. Not thread-safe.
#pragma once

#include "base/function_ref.hpp"
#include "tables/replicas.hpp"

namespace memberlist::tables {

class Pulls {
public:
    struct Wish {
        std::string source;
        // What the source is said to have. Run 0 asks the writer for whatever it has.
        std::uint64_t run = 0;
        std::uint64_t version = 0;
        bool is_news = false;  // we pass on what it brings
        Ticket ticket = 0;
        std::size_t map_bytes = 0;
        std::uint64_t pulled_run = 0;  // what the pull has named
    };
    using Wishes = std::map<std::string, Wish, std::less<>>;  // by writer

    // Both outlive this object.
    Pulls(Context& context, const Replicas& replicas) : context_(context), replicas_(replicas) {}

    void add(TimePoint now, std::string_view writer, Wish wish);
    void send_due(TimePoint now);
    // The pull from `source` has ended. Returns what it was for.
    Wishes finish(const std::string& source, bool has_timed_out);
    bool is_open(const std::string& source, Ticket request) const;
    // A pull has ended without what this wish was for.
    void note_failure(const Wishes::value_type& entry);
    // We have received the writer's map, or there is none to receive.
    void forget_failures(std::string_view writer);
    void on_gone(const std::string& member);
    // Whether a sync may do without this wish, whose source has failed us.
    bool is_dispensable(const Wishes::value_type& entry) const;
    // Whether we still lack something that we knew of at `ticket`.
    bool lacks_any_up_to(TimePoint now, Ticket ticket) const;
    // Whether we lack more than the latest changes, apart from the map of `except`.
    bool is_far_behind(std::string_view except) const;
    // Whether the pull of some map has failed too often in a row to be chance.
    bool keeps_failing() const;
    // The members from which we are fetching, or have failed to.
    std::vector<std::string> sources() const;

private:
    struct Failures {
        std::string last_source;
        std::size_t in_a_row = 0;
    };
    struct Pull {
        Ticket request = 0;
        TimePoint stalls_at;
        Wishes wishes;
    };

    void send(TimePoint now, const std::string& source, Wishes wishes);
    bool has_any(FunctionRef<bool(const Wishes::value_type&)> is_chosen) const;
    bool has_stalled(TimePoint now, const std::string& source) const;
    bool is_under_way(TimePoint now, const std::string& writer) const;

    Context& context_;
    const Replicas& replicas_;
    Wishes waiting_;
    std::map<std::string, Pull> open_;                       // by source
    std::map<std::string, std::size_t> timeouts_;            // in a row, by source
    std::map<std::string, Failures, std::less<>> failures_;  // by writer
};

}  // namespace memberlist::tables
