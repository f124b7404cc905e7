// PingLog records the pings that the doctor sends to one member, so that late answers can be told
// from lost ones.
//
// A ping that is repeated until it is answered is a question. Each of its attempts has a sequence
// number of its own. A question is remembered beyond its timeout, because a paused or overloaded
// member answers all that waits in its socket once it runs again. Holds at most 1,024 questions.
// No I/O, no clock.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "doctor/observations.hpp"

namespace memberlist::tools {

class PingLog {
public:
    using Time = std::chrono::steady_clock::time_point;

    // How often a question is sent before its silence counts. If a fifth of all packets is lost, 16
    // attempts of an indirect ping, which takes four packets, all fail once in 4,000 times.
    static constexpr std::uint32_t attempts_max = 16;

    // Which nodes must act before a question is answered.
    enum class Answerer : std::uint8_t {
        /// Only the member, so a delay or a loss is the member's, or that of the way to it.
        member,
        member_and_other  ///< Another node, too, so neither says anything about the member.
    };

    // Begins a question, and returns its number.
    std::uint32_t open(Answerer answerer);
    // Notes the next attempt of a question, and returns the sequence number to send it with.
    std::uint32_t on_sent(std::uint32_t question, Time now);
    // Notes an answer. If it is the first to its question, returns the question's number.
    std::optional<std::uint32_t> on_answer(std::uint32_t seq_no, Time now);

    // The round trips of the attempts that the member has answered; zero if it has answered none.
    Duration fastest_answer() const { return fastest_answer_.value_or(Duration::zero()); }
    Duration slowest_answer() const { return slowest_answer_; }
    // An attempt counts as lost only once a later attempt of its question has been answered. Until
    // then, its answer may be on the way, or the member may have stopped. Questions from before the
    // member's first answer do not count, because the member may still have been starting.
    PingCount count() const { return count_; }

private:
    struct Attempt {
        Time sent;
        bool is_answered = false;
    };
    struct Question {
        Answerer answerer = Answerer::member;
        bool measures_loss = false;
        std::vector<Attempt> attempts = {};
        /// The number of attempts up to the last one that was answered.
        std::size_t settled = 0;
        std::size_t answered = 0;

        bool has_gap() const { return answered < settled; }
    };

    std::map<std::uint32_t, Question> questions_;
    std::uint32_t last_question_ = 0;
    std::optional<Duration> fastest_answer_;
    Duration slowest_answer_{};
    PingCount count_;
};

}  // namespace memberlist::tools
