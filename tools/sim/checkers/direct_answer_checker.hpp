// DirectAnswerChecker: a node answers its accusers directly at most twice per probe interval
// (core/rules/refutation.hpp).
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "memberlist/time.hpp"
#include "sim/checkers/findings.hpp"

namespace memberlist::sim {

class DirectAnswerChecker {
public:
    // The interval that we look at can overlap two of the node's.
    static constexpr std::size_t answers_max = 2 * 2;

    // When a process sent its latest answers.
    using History = std::deque<TimePoint>;

    explicit DirectAnswerChecker(Findings& findings) : findings_(findings) {}

    // `now` is on the sender's own clock.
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
