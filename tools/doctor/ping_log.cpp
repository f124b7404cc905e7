#include "doctor/ping_log.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace memberlist::tools {

std::uint32_t PingLog::open(Answerer answerer) {
    constexpr std::size_t questions_max = 1'024;
    const bool measures_loss = answerer == Answerer::member && fastest_answer_.has_value();
    questions_[++last_question_] = {.answerer = answerer, .measures_loss = measures_loss};
    // The lowest number is that of the oldest question.
    if (questions_.size() > questions_max) questions_.erase(questions_.begin());
    return last_question_;
}

std::uint32_t PingLog::on_sent(std::uint32_t question, Time now) {
    const auto found = questions_.find(question);
    if (found == questions_.end()) return question * attempts_max;
    std::vector<Attempt>& attempts = found->second.attempts;
    MEMBERLIST_ASSERT(attempts.size() < attempts_max);
    attempts.push_back({.sent = now});
    return question * attempts_max + static_cast<std::uint32_t>(attempts.size() - 1);
}

std::optional<std::uint32_t> PingLog::on_answer(std::uint32_t seq_no, Time now) {
    const auto found = questions_.find(seq_no / attempts_max);
    const std::size_t index = seq_no % attempts_max;
    if (found == questions_.end() || index >= found->second.attempts.size()) return std::nullopt;
    Question& question = found->second;
    Attempt& attempt = question.attempts[index];
    if (std::exchange(attempt.is_answered, true)) return std::nullopt;

    const std::size_t settled_before = question.settled;
    const bool had_gap = question.has_gap();
    question.settled = std::max(question.settled, index + 1);
    ++question.answered;
    if (question.measures_loss) {
        count_.sent += question.settled - settled_before;
        ++count_.answered;
        count_.gaps = count_.gaps + (question.has_gap() ? 1 : 0) - (had_gap ? 1 : 0);
    }
    if (question.answerer == Answerer::member) {
        const auto delay = std::chrono::duration_cast<Duration>(now - attempt.sent);
        fastest_answer_ = std::min(fastest_answer_.value_or(delay), delay);
        slowest_answer_ = std::max(slowest_answer_, delay);
    }
    return settled_before == 0 ? std::optional(found->first) : std::nullopt;
}

}  // namespace memberlist::tools
