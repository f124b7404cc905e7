#include "base/call_back.hpp"

#include <exception>
#include <new>

#include "base/callback_timer.hpp"
#include "memberlist/executor.hpp"

namespace memberlist {

namespace {

thread_local const Executor* executor_for_exceptions = nullptr;

}  // namespace

DeferredExceptions::DeferredExceptions(const Executor* executor)
    : outer_(std::exchange(executor_for_exceptions, executor)) {}

DeferredExceptions::~DeferredExceptions() { executor_for_exceptions = outer_; }

bool call_back(FunctionRef<void()> completion) { return call_back(CallbackKind::completion, completion); }

bool call_back(CallbackKind kind, FunctionRef<void()> callback) {
    const CallbackTimer::Call timed(kind);
    const Executor* const executor = executor_for_exceptions;
    if (executor == nullptr) {
        callback();
        return true;
    }
    std::exception_ptr thrown;
    try {
        callback();
        return true;
    } catch (const std::bad_alloc&) {
        throw;
    } catch (...) {
        thrown = std::current_exception();
        if (thrown == nullptr) throw;  // the thread is being canceled
    }
    // Move the exception into the task, so that this thread keeps no reference to it.
    // ThreadSanitizer cannot see the runtime's reference counting, and could report a race.
    auto rethrow = [kept = std::move(thrown)](std::error_code) { std::rethrow_exception(kept); };
    executor->scheduler().post({.command = std::move(rethrow)});
    return false;
}

}  // namespace memberlist
