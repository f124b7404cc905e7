// Context: the state that all parts of Serf's core share, such as the settings, the member table
// and the Lamport clocks.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "base/rate_limit.hpp"
#include "base/rng.hpp"
#include "memberlist/time.hpp"
#include "serf/core/broadcasts.hpp"
#include "serf/core/config.hpp"
#include "serf/core/history.hpp"
#include "serf/core/lamport_clock.hpp"
#include "serf/core/limit_warnings.hpp"
#include "serf/core/matcher.hpp"
#include "serf/core/member_table.hpp"
#include "serf/core/outputs.hpp"
#include "serf/core/previous_members.hpp"
#include "serf/stats.hpp"

namespace memberlist::serf {

// Tasks that the core schedules for itself.
struct Reap {};
struct EndIntent {
    LamportTime time = 0;
};
struct EndQuery {
    LamportTime time = 0;
};
struct FlushMembers {};
struct FlushUserEvents {};
struct ContinueMerge {};
struct MeasureQueues {};
struct SaveCollectedKeys {};
using Task = std::variant<Reap, EndIntent, EndQuery, FlushMembers, FlushUserEvents, ContinueMerge,
                          MeasureQueues, SaveCollectedKeys>;

// How far this node has got with its seeds or, if it has none, with the living members of its
// snapshot. Its own events and queries wait while it is `seeking`, just as a Go program waits in
// Join.
enum class Contact : std::uint8_t {
    seeking,  // the first attempt to join them is under way
    failed,   // each has failed
    made,     // the node has joined or founded its cluster, or seeks none
};

struct Context {
    Context(CoreConfig config_, Rng rng_)
        : config(std::move(config_)), rng(rng_), broadcasts(config, outputs, limits) {}

    const CoreConfig config;
    Rng rng;
    LamportClock clock{config.clock.get()};        // orders join and leave intents
    LamportClock event_clock{config.clock.get()};  // orders user events
    LamportClock query_clock{config.clock.get()};
    Contact contact = config.has_seeds ? Contact::seeking : Contact::made;
    MemberTable members;
    PreviousMembers previous;
    Outputs outputs;
    LimitWarnings limits{config, outputs};
    Broadcasts broadcasts;
    std::multimap<TimePoint, Task> schedule;
    Stats counters;                                   // Core::stats() fills in the other fields
    RateLimit relays{CoreLimits::relays_per_second};  // answers relayed by us or on our behalf
    // The metrics that count events and queries by name.
    std::set<std::string> counted_names;
    bool has_uncounted_names = false;

    MemberRecord& self() { return *members.find(config.name); }
    bool is_self(std::string_view name) const { return name == config.name; }
    // Whether anybody else would hear a broadcast.
    bool has_peers() const {
        const std::size_t present = members.count(MemberStatus::alive) + members.count(MemberStatus::leaving);
        if (present != 1) return present > 1;
        const MemberRecord* const ours = members.find(config.name);
        return ours != nullptr && is_gone(*ours);
    }
    bool misses_its_seeds() const { return config.has_seeds && contact != Contact::made; }
    // Whether we have no peers, but know of members that may be running out of our reach.
    bool is_cut_off() const {
        if (has_peers()) return false;
        return misses_its_seeds() || members.count(MemberStatus::failed) > 0 || previous.has_living();
    }
    void log(LogLevel level, std::string text) {
        if (level >= config.log_level) outputs.push_back(WriteLog{level, std::move(text)});
    }
    // Counts and reports a message that is dropped because of a limit.
    void drop(Limit limit, std::string_view name = {}) {
        ++counters.excess_messages;
        limits.note(limit, name);
    }
    // Returns whether the event or query `name` is new and must be handled. Logs a warning if it is
    // ignored only because the history has reached a limit.
    bool is_news(Novelty novelty, std::string_view name) {
        if (novelty == Novelty::outdated) limits.note(Limit::history_slots, name);
        if (novelty == Novelty::crowded) drop(Limit::history_entries, name);
        return novelty == Novelty::news;
    }
    // Returns `has_matched`, which is what `matcher` has just said about a filter of the event or
    // query `name`. Logs a warning if the matcher has refused the filter as invalid or too costly.
    bool passes(bool has_matched, const Matcher& matcher, std::string_view name) {
        if (has_matched) return true;
        if (matcher.refusal() == Matcher::Refusal::invalid) limits.note(Limit::invalid_expression, name);
        if (matcher.refusal() == Matcher::Refusal::costly) drop(Limit::costly_expression, name);
        return false;
    }
    void count(std::string metric) {
        if (config.has_metrics) outputs.push_back(CountMetric{std::move(metric)});
    }
    void sample(std::string metric, double value) {
        if (config.has_metrics) outputs.push_back(SampleMetric{std::move(metric), value});
    }
    // Counts an event or query, also by its name. Any member can invent names, so the number of
    // names with a metric is limited.
    void count_by_name(const std::string& metric, std::string_view name) {
        if (!config.has_metrics) return;
        count(metric);
        std::string by_name = metric + '.' + std::string(name);
        const bool may_add =
            name.size() <= CoreLimits::counted_name_bytes && counted_names.size() < CoreLimits::counted_names;
        if (may_add) counted_names.insert(by_name);
        if (counted_names.contains(by_name)) return count(std::move(by_name));
        count("serf.names.dropped");
        if (!std::exchange(has_uncounted_names, true)) limits.note(Limit::counted_names, name);
    }
};

}  // namespace memberlist::serf
