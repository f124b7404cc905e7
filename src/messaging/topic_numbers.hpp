// TopicNumbers: numbers our broadcasts on topics, each higher than the one before, even after a
// restart.
//
// The numbers come from the clock. If the clock was set back across a restart, the others take
// our new broadcasts for old ones. So a node that uses topics asks the first members that it meets
// for the highest number they have received from it, and continues from there. Its first broadcasts
// wait for the answers. Go nodes do not answer. So a member that drops a broadcast as old also
// sends its answer without being asked. docs/internals/topics.md has the messages.
//
// For the engine's thread, except note_use(), mute() and is_muted().
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/rate_limit.hpp"
#include "messaging/outbox.hpp"
#include "messaging/topic_broadcasts.hpp"
#include "messaging/topic_envelope.hpp"

namespace memberlist::messaging {

class TopicNumbers {
public:
    // Our first broadcasts wait for the members' answers until this long after our latest question.
    // The wait needs a limit, because Go nodes never answer.
    static constexpr Duration longest_wait = std::chrono::milliseconds(500);
    // We answer at most this many members per second, each once. A node that gets no answer relies
    // on its clock.
    static constexpr std::size_t answers_per_second = 1'024;

    // `context`, `outbox` and `broadcasts` must outlive this object.
    TopicNumbers(Context& context, Outbox& outbox, const TopicBroadcasts& broadcasts)
        : context_(context), outbox_(outbox), broadcasts_(broadcasts), last_(context.time_of_day()) {}

    // Notes that the application uses topics. From the first call on, we ask the first members that
    // we meet for the highest broadcast number that they have from us. Any thread may call it.
    void note_use() { is_used_ = true; }
    // From now on, we neither ask members for our highest broadcast number nor answer their
    // questions.
    void mute() { is_muted_ = true; }
    bool is_muted() const { return is_muted_; }
    // Call it when a broadcast of ours is queued, and will need a number.
    void on_broadcast(TimePoint now);
    // Whether next() may be called. Until then, the members' answers may still raise our numbers.
    bool are_settled() const { return !is_waiting_; }
    std::uint64_t next() { return ++last_; }
    std::uint64_t last() const { return last_; }
    // The highest number to accept from others: a day ahead of our clock. A number far ahead would
    // make all later broadcasts of its sender look old.
    std::uint64_t highest_plausible() const;
    // Whether our clock has been set back so far that members would drop our next number.
    bool are_in_future() const { return last_ >= highest_plausible(); }
    void start_from_clock();

    void on_joined(TimePoint now, const std::string& member);
    // A broadcast of this member was dropped because its number is too low.
    void on_stale(TimePoint now, std::string_view member) { answer(now, member); }
    // Handles a question or an answer. Returns false for a question that is not answered because of
    // the limits at `answers_per_second`.
    bool on_message(TimePoint now, const NumberMessage& message);
    // Stops waiting for answers that are overdue, and renews the limits. Call it after each step.
    void expire(TimePoint now);

private:
    void ask(TimePoint now);
    bool answer(TimePoint now, std::string_view member);
    void continue_from(const NumberMessage& answer);

    Context& context_;
    Outbox& outbox_;
    const TopicBroadcasts& broadcasts_;
    std::atomic<bool> is_used_{false};
    std::atomic<bool> is_muted_{false};
    bool has_broadcast_ = false;
    std::uint64_t last_;
    // How many more members to ask for our highest number. One is not enough, because Go nodes do
    // not answer.
    unsigned members_to_meet_ = 3;
    std::vector<std::string> to_ask_;
    std::set<std::string> asked_;  // members whose answer is outstanding
    // Whether our broadcasts still wait for the first members and their answers.
    bool is_waiting_ = true;
    std::optional<TimePoint> answers_due_;
    // The members that we have answered since expire() last renewed the limits.
    std::set<std::string, std::less<>> answered_;
    // Whether an answer that we did not ask for may still be accepted. One is, until expire()
    // renews the limits.
    bool accepts_unasked_ = true;
    RateLimit renewals_{1};
};

}  // namespace memberlist::messaging
