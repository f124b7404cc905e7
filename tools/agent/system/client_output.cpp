#include "agent/system/client_output.hpp"

#include <utility>

namespace memberlist::agent {

namespace {

constexpr std::size_t answers_max = 16;
// The limit on bytes queued for one client. It applies separately to answers to requests, and to
// the records of streams such as events and log lines.
constexpr std::size_t client_bytes_max = 1024 * 1024;

}  // namespace

bool ClientOutput::answer(Bytes message) {
    std::unique_lock lock(mutex_);
    const bool is_reading =
        changed_.wait_for(lock, patience_, [&] { return has_room_for(message) || is_closed_; });
    if (is_closed_) return true;
    if (is_reading) {
        answer_bytes_ += message.size();
        answers_.push_back(std::move(message));
    } else {
        is_closed_ = true;
    }
    report_change();
    return is_reading;
}

// An empty queue accepts an answer of any size. The caller holds `mutex_`.
bool ClientOutput::has_room_for(const Bytes& answer) const {
    return answers_.empty() ||
           (answers_.size() < answers_max && answer_bytes_ + answer.size() <= client_bytes_max);
}

void ClientOutput::record(Bytes message, bool is_last) {
    const std::lock_guard lock(mutex_);
    if (is_closed_ || (!is_last && !admit_record())) return;
    record_bytes_ += message.size();
    records_.push_back(std::move(message));
    report_change();
}

bool ClientOutput::has_room_for_record() {
    const std::lock_guard lock(mutex_);
    return !is_closed_ && admit_record();
}

// Returns whether there is room for a record, and counts a drop if not. The last admitted record
// may exceed the limit on bytes. The caller holds `mutex_`.
bool ClientOutput::admit_record() {
    const bool has_room = records_.size() < records_max_ && record_bytes_ < client_bytes_max;
    if (!has_room) ++dropped_;
    has_stalled_ = !has_room;
    return has_room;
}

std::size_t ClientOutput::dropped() const {
    const std::lock_guard lock(mutex_);
    return dropped_;
}

bool ClientOutput::has_stalled() const {
    const std::lock_guard lock(mutex_);
    return has_stalled_;
}

void ClientOutput::set_paused(bool is_paused) {
    const std::lock_guard lock(mutex_);
    is_paused_ = is_paused;
    if (!is_closed_) report_change();
}

std::optional<Bytes> ClientOutput::take_waiting() {
    const std::lock_guard lock(mutex_);
    if (answers_.empty() && !may_take_record()) return std::nullopt;
    changed_.notify_all();
    return take_next();
}

// Removes the next message; answers come before records. The caller holds `mutex_`.
std::optional<Bytes> ClientOutput::take_next() {
    std::optional<Bytes> next;
    if (!answers_.empty()) {
        next = std::move(answers_.front());
        answers_.pop_front();
        answer_bytes_ -= next->size();
    } else if (!records_.empty()) {
        next = std::move(records_.front());
        records_.pop_front();
        record_bytes_ -= next->size();
    }
    return next;
}

void ClientOutput::close() {
    const std::lock_guard lock(mutex_);
    if (!std::exchange(is_closed_, true)) report_change();
    changed_.notify_all();
}

bool ClientOutput::is_closed() const {
    const std::lock_guard lock(mutex_);
    return is_closed_;
}

}  // namespace memberlist::agent
