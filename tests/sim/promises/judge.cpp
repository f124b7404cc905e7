// The promises of docs/guarantees.md, with the exceptions that this page names.
#include <algorithm>

#include "ledger.hpp"
#include "memberlist/error.hpp"

namespace memberlist::promises {
namespace {

using namespace std::chrono_literals;

// Without faults, a message has arrived after this time, and so has the news of a join.
constexpr Duration ample_time = 3s;

class Judge {
public:
    explicit Judge(const Ledger& ledger) : ledger_(ledger) {}

    std::vector<std::string> verdict() {
        for (std::size_t id = 0; id < ledger_.calls.size(); ++id) {
            const Call& call = ledger_.calls[id];
            subject_ = "call " + std::to_string(id);
            check_repeats(call);
            check_completion(call);
            if (!ledger_.has_faults) check_arrival(call);
        }
        for (std::size_t run = 0; run < ledger_.runs.size(); ++run) {
            subject_ = ledger_.runs[run].name + " (run " + std::to_string(run) + ")";
            check_leave(run);
            check_table(ledger_.runs[run]);
        }
        return broken_;
    }

private:
    void expect(bool holds, const std::string& otherwise) {
        if (!holds) broken_.push_back(subject_ + ' ' + otherwise);
    }
    static bool was_handled_by(const Call& call, std::size_t run) {
        return std::ranges::count(call.handled, run, &Call::Handling::run) > 0;
    }

    // A request or a broadcast may be handled again after a restart, and a broadcast also if its
    // sender was gone in between.
    void check_repeats(const Call& call) {
        const bool is_once_per_run = call.kind == Kind::request || call.to.empty();
        for (auto first = call.handled.begin(); first != call.handled.end(); ++first) {
            for (auto second = std::next(first); second != call.handled.end(); ++second) {
                if (is_once_per_run && first->run != second->run) continue;
                const bool was_gone =
                    std::ranges::any_of(ledger_.runs[first->run].departures, [&](const auto& gone) {
                        return gone.member == ledger_.runs[call.run].name && gone.time <= second->time;
                    });
                expect(call.kind == Kind::broadcast && was_gone, "was handled twice");
            }
        }
    }

    void check_completion(const Call& call) {
        if (call.kind != Kind::send && call.kind != Kind::request && call.kind != Kind::reliable) return;
        expect(call.completions == 1, "has completed " + std::to_string(call.completions) + " times");
        if (call.kind == Kind::reliable || call.completions == 0) return;
        expect(call.error || call.was_done_at_completion, "has succeeded, but was not done");
        if (call.kind == Kind::request && !may_have_been_handled(call.error))
            expect(call.handled.empty(), "was refused, but handled");
    }

    // Whether this is an event whose sender has joined through a seed that had only just started.
    bool may_lack_clock(const Call& call) const {
        const Run& sender = ledger_.runs[call.run];
        return call.kind == Kind::event && sender.seed_started + ample_time > sender.started;
    }
    bool may_be_too_old_for_all(const Call& call) const {
        constexpr std::ptrdiff_t event_buffer = 512;
        const auto is_earlier = [&](const Call& any) {
            return any.kind == Kind::event && any.time <= call.time;
        };
        return may_lack_clock(call) && std::ranges::count_if(ledger_.calls, is_earlier) > event_buffer;
    }

    // Without faults, a call reaches each addressee that is a member from before it until after it.
    void check_arrival(const Call& call) {
        const Run& sender = ledger_.runs[call.run];
        // A node that leaves refuses new calls, and its leave does not wait for send_reliable().
        const bool is_awaited = call.kind != Kind::reliable && !call.follows_leave;
        if (call.kind == Kind::broadcast && sender.leave_called != never && !sender.has_left) return;
        if (call.error == Errc::shutting_down && sender.leave_called != never && !is_awaited) return;
        const auto stops_meanwhile = [&](const Run& run) {
            return &run != &sender && run.stopped > call.time && run.stopped < call.time + ample_time;
        };
        if (call.kind == Kind::broadcast && std::ranges::any_of(ledger_.runs, stops_meanwhile)) return;
        for (std::size_t run = 0; run < ledger_.runs.size(); ++run) {
            const Run& receiver = ledger_.runs[run];
            const bool is_for_it =
                call.to.empty() ? call.kind == Kind::event || run != call.run : receiver.name == call.to;
            // A leave handles what has arrived, and send_reliable() does not queue.
            const bool arrives_soon = call.kind == Kind::reliable;
            const TimePoint needed_until =
                call.to.empty() ? never : call.time + (arrives_soon ? 100ms : ample_time);
            if (!is_for_it || receiver.started + ample_time > call.time || receiver.end() < needed_until)
                continue;
            // Members ignore the events from before their join, which a founder has none of.
            if ((may_lack_clock(call) && !receiver.is_founder) || may_be_too_old_for_all(call)) continue;
            expect(was_handled_by(call, run), "has not reached " + receiver.name);
            expect(!call.error || call.kind == Kind::reliable, "has failed: " + call.error.message());
        }
    }

    // A member that leaves wants no more posts, and one that crashes loses those that it has taken.
    bool may_have_dropped(const Call& post) const {
        return std::ranges::any_of(ledger_.runs, [&](const Run& run) {
            const bool has_left_lately = run.leave_called != never && run.stopped > post.time - 30s;
            return run.name == post.to &&
                   (has_left_lately || (run.stopped != never && run.stopped >= post.time));
        });
    }

    void check_leave(std::size_t index) {
        const Run& run = ledger_.runs[index];
        if (run.leave_called == never) return;
        expect(run.open_leaves == 0, "has a call of leave() that has not completed once");
        const bool may_report_loss = std::ranges::any_of(ledger_.calls, [&](const Call& call) {
            return call.run == index && may_be_too_old_for_all(call);
        });
        expect(run.has_left || ledger_.has_faults || !run.was_ready_at_leave || may_report_loss,
               "has failed to leave");
        if (!run.has_left) return;
        std::uint64_t lost_posts = 0;
        for (const Call& call : ledger_.calls) {
            if (call.run != index || call.kind != Kind::post || !call.handled.empty()) continue;
            if (call.follows_leave) continue;
            const bool is_to_self = call.to == run.name;
            if (is_to_self || (!call.may_be_packet && !may_have_dropped(call))) ++lost_posts;
        }
        expect(lost_posts <= run.posts_failed_before_leave,
               "has left with success, but has lost " + std::to_string(lost_posts) + " posts");
    }

    void check_table(const Run& reader) {
        for (const Run& writer : ledger_.runs) {
            if (reader.end() != never || writer.end() != never || writer.own_entry.empty()) continue;
            const auto entry = reader.final_table.find(writer.name);
            expect(entry != reader.final_table.end() && entry->second == writer.own_entry,
                   "lacks the last write of " + writer.name);
        }
    }

    const Ledger& ledger_;
    std::string subject_;
    std::vector<std::string> broken_;
};

}  // namespace

std::vector<std::string> judge(const Ledger& ledger) { return Judge(ledger).verdict(); }

}  // namespace memberlist::promises
