#include "doctor/ping_log.hpp"

#include <algorithm>

namespace memberlist::tools {

void PingLog::on_sent(std::uint32_t seq_no, Answerer answerer, Time now) {
    constexpr std::size_t questions_max = 1'024;
    Question& question = questions_[seq_no];
    question.answerer = answerer;
    question.attempts.push_back(now);
    // The lowest sequence number is that of the oldest question.
    if (questions_.size() > questions_max) questions_.erase(questions_.begin());
}

void PingLog::on_timeout(std::uint32_t seq_no) {
    if (const auto found = questions_.find(seq_no); found != questions_.end())
        found->second.has_timed_out = true;
}

bool PingLog::on_answer(std::uint32_t seq_no, Time now) {
    const auto found = questions_.find(seq_no);
    if (found == questions_.end()) return false;
    Question& question = found->second;
    question.answers.push_back(now);
    const bool is_late = question.has_timed_out && question.answers.size() == 1;
    const std::size_t unanswered = question.attempts.size() - question.answers.size();
    if (question.answerer == Answerer::member) {
        has_late_answer_ = has_late_answer_ || is_late;
        // Answers do not say which attempt they are for. Assume that the earliest attempts were
        // lost, so that loss never passes for a delay.
        const auto delay = question.answers.front() - question.attempts[unanswered];
        slowest_answer_ = std::max(slowest_answer_, std::chrono::duration_cast<Duration>(delay));
    }
    if (unanswered == 0) questions_.erase(found);
    return is_late;
}

}  // namespace memberlist::tools
