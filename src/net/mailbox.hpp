// Mailbox: posts tasks to the strand from other threads, until it is closed.
//
// Tasks accepted before close() will run; later ones are refused. Thread-safe.
#pragma once

#include <optional>
#include <utility>

#include "base/fork.hpp"
#include "memberlist/executor.hpp"
#include "net/strand.hpp"

namespace memberlist::net {

class Mailbox {
public:
    // `own_executor` is the executor of the node's own thread, if the node has one.
    Mailbox(Strand strand, std::optional<Executor> own_executor)
        : strand_(std::move(strand)), own_executor_(std::move(own_executor)) {}

    // Whether the node had a thread of its own, which a fork has left in the parent. The mailbox
    // then counts as closed.
    bool is_left_behind() const { return has_own_thread_ && origin_.has_forked(); }

    // Moves from `task` and returns true. If the mailbox is closed, returns false and leaves `task`
    // alone.
    bool post(Task&& task) {
        if (is_posting_on_this_thread()) return false;
        const std::lock_guard lock(mutex_);
        if (!strand_ || is_left_behind()) return false;
        const Posting posting(this);
        strand_->post(std::move(task));
        return true;
    }

    // Whether the strand runs on this thread. False when closed.
    bool is_running_in_this_thread() {
        if (is_posting_on_this_thread()) return false;
        const std::lock_guard lock(mutex_);
        return strand_ && strand_->is_running_in_this_thread();
    }

    // The executor of the node's own thread. Absent if there is none, or if the mailbox is closed.
    std::optional<Executor> own_executor() {
        const std::lock_guard lock(mutex_);
        return is_left_behind() ? std::nullopt : own_executor_;
    }

    void close() {
        const std::lock_guard lock(mutex_);
        strand_.reset();
        own_executor_.reset();
    }

private:
    // A strand whose context is being destroyed destroys a task at once, under our lock. The
    // destructors of what the task owns may call the node, and must find the mailbox closed.
    struct Posting {
        explicit Posting(const Mailbox* mailbox) : outer(std::exchange(current, mailbox)) {}
        ~Posting() { current = outer; }

        static inline thread_local const Mailbox* current = nullptr;
        const Mailbox* const outer;
    };
    bool is_posting_on_this_thread() const { return Posting::current == this; }

    Mutex mutex_;                   // guards the next two members
    std::optional<Strand> strand_;  // absent when closed
    std::optional<Executor> own_executor_;
    const bool has_own_thread_ = own_executor_.has_value();
    const ForkDetector origin_;
};

}  // namespace memberlist::net
