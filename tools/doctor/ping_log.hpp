// PingLog records the pings ("questions") that the doctor sends to one member, so that late answers
// can be told from lost ones.
//
// A question is remembered beyond its timeout, because a paused or overloaded member answers all
// that waits in its socket once it runs again. Holds at most 1,024 questions. No I/O, no clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

#include "memberlist/time.hpp"

namespace memberlist::tools {

class PingLog {
public:
    using Time = std::chrono::steady_clock::time_point;

    // Which nodes must act before a question is answered.
    enum class Answerer : std::uint8_t {
        /// Only the member, so a delay is caused by the member or by the network path to it.
        member,
        member_and_other  ///< Another node, too, so a delay says nothing about the member.
    };

    // Notes one attempt. All attempts of a question have the same number.
    void on_sent(std::uint32_t seq_no, Answerer answerer, Time now);
    // Notes that the question has timed out.
    void on_timeout(std::uint32_t seq_no);
    // Notes an answer. Returns whether it is the first to a question that has timed out.
    bool on_answer(std::uint32_t seq_no, Time now);

    // Whether the member has answered a question after its timeout.
    bool has_late_answer() const { return has_late_answer_; }
    // A lower bound for the member's slowest answer. Time spent waiting for a lost packet does not
    // count.
    Duration slowest_answer() const { return slowest_answer_; }

private:
    struct Question {
        Answerer answerer = Answerer::member;
        std::vector<Time> attempts = {};
        std::vector<Time> answers = {};
        bool has_timed_out = false;
    };

    // The questions that have more attempts than answers, by sequence number.
    std::map<std::uint32_t, Question> questions_;
    bool has_late_answer_ = false;
    Duration slowest_answer_{};
};

}  // namespace memberlist::tools
