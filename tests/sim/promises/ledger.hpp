// What the programs of one story have seen through the public API. The judge reads nothing else.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "memberlist/time.hpp"

namespace memberlist::promises {

inline constexpr TimePoint never = TimePoint::max();

// One run of a program, from its start to its end. A restart begins another one.
struct Run {
    struct Departure {
        std::string member;
        TimePoint time;
        bool is_graceful = false;
    };

    std::string name{};
    TimePoint started{};
    bool is_founder = false;   // it has started before the first call
    TimePoint seed_started{};  // only for a job, which has one seed
    TimePoint leave_called = never;
    TimePoint stopped = never;
    int open_leaves = 0;
    bool was_ready_at_leave = false;
    bool has_left = false;  // a call of leave() has succeeded
    std::uint64_t posts_failed_before_leave = 0;
    std::vector<Departure> departures{};
    std::string own_entry{};
    std::map<std::string, std::string> final_table{};  // by member

    TimePoint end() const { return std::min(leave_called, stopped); }
};

enum class Kind : std::uint8_t { post, send, request, broadcast, reliable, event };

// A call that the node has accepted, or begun.
struct Call {
    struct Handling {
        std::size_t run = 0;
        TimePoint time;
    };

    Kind kind = Kind::post;
    std::size_t run = 0;
    std::string to{};  // empty if it is for all members
    TimePoint time{};
    bool follows_leave = false;  // its program had called leave()
    bool may_be_packet = false;
    int completions = 0;
    std::error_code error{};
    bool was_done_at_completion = false;  // its handler had run, and any reply was the right one
    std::vector<Handling> handled{};
};

struct Ledger {
    bool has_faults = false;
    std::vector<Run> runs;
    std::vector<Call> calls;
    std::vector<std::string> story;
};

// Runs the story of this seed.
Ledger play(std::uint64_t seed);
// Returns a line for each promise of docs/guarantees.md that was broken.
std::vector<std::string> judge(const Ledger& ledger);

}  // namespace memberlist::promises
