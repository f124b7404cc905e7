#include "net/refusals.hpp"

#include <list>
#include <utility>

#include "memberlist/error.hpp"

namespace memberlist::net {

namespace {

// One call of refuse() on this thread's stack.
struct RefusingCall {
    RefusingCall() { innermost = this; }
    ~RefusingCall() { innermost = outer; }
    RefusingCall(const RefusingCall&) = delete;
    RefusingCall& operator=(const RefusingCall&) = delete;

    static inline thread_local RefusingCall* innermost = nullptr;
    RefusingCall* const outer = innermost;
    const unsigned depth = outer == nullptr ? 1 : outer->depth + 1;
    std::list<Completion<>> queued;
};

}  // namespace

bool Refusals::are_queued() {
    return RefusingCall::innermost != nullptr && RefusingCall::innermost->depth == depth_max;
}

void Refusals::refuse(Completion<> command) {
    if (are_queued()) {
        if (queued_++ < queued_max) RefusingCall::innermost->queued.push_back(std::move(command));
        return;
    }
    RefusingCall call;
    command(Errc::shutting_down);
    for (; !call.queued.empty(); call.queued.pop_front()) call.queued.front()(Errc::shutting_down);
}

}  // namespace memberlist::net
