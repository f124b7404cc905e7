// Pulls: the maps in which we are behind, and the requests that fetch them.
//
// A member has one pull open, and a map is in one pull, unless that has stalled. Not thread-safe.
#pragma once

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
    void forget(const std::string& source) { timeouts_.erase(source); }
    // Whether a sync may do without this wish, whose source has failed us.
    bool is_dispensable(const Wishes::value_type& entry) const;
    // Whether we still lack something that we knew of at `ticket`.
    bool lacks_any_up_to(TimePoint now, Ticket ticket) const;

private:
    struct Pull {
        TimePoint stalls_at;
        Wishes wishes;
    };

    void send(TimePoint now, const std::string& source, Wishes wishes);
    bool has_stalled(TimePoint now, const std::string& source) const;
    bool is_under_way(TimePoint now, const std::string& writer) const;

    Context& context_;
    const Replicas& replicas_;
    Wishes waiting_;
    std::map<std::string, Pull> open_;             // by source
    std::map<std::string, std::size_t> timeouts_;  // in a row, by source
};

}  // namespace memberlist::tables
