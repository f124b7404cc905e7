// DirectAnswerChecker: checks that a node sends its refutation directly to a member that suspects
// it at most twice per probe interval (core/rules/refutation.hpp).
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "memberlist/time.hpp"
#include "sim/checkers/findings.hpp"

namespace memberlist::sim {

class DirectAnswerChecker {
public:
    // A node may send two answers per interval. We allow twice that, because the sliding window
    // that we check can overlap two of the node's intervals.
    static constexpr std::size_t answers_max = 2 * 2;

    // The times at which a process has recently answered an accuser directly.
    using History = std::deque<TimePoint>;

    explicit DirectAnswerChecker(Findings& findings) : findings_(findings) {}

    // Call it when `sender` has answered an accuser directly. `now` is on the sender's own clock.
    void on_answer(std::string_view sender, TimePoint now, Duration interval, History& history) {
        while (!history.empty() && now - history.front() >= interval) history.pop_front();
        history.push_back(now);
        if (history.size() > answers_max)
            findings_.add("direct answer",
                          std::string(sender) + " answered too many accusers in an interval");
    }

private:
    Findings& findings_;
};

}  // namespace memberlist::sim
