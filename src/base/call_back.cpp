#include "base/call_back.hpp"

#include <exception>
#include <new>

#include "base/callback_timer.hpp"
#include "memberlist/executor.hpp"

namespace memberlist {

namespace {

thread_local const Executor* executor_for_exceptions = nullptr;
thread_local const LoggedExceptions::Log* log_for_exceptions = nullptr;

void throw_later(const Executor& executor, std::exception_ptr thrown) {
    // Move the exception into the task, so that this thread keeps no reference to it.
    // ThreadSanitizer cannot see the runtime's reference counting, and could report a race.
    auto rethrow = [kept = std::move(thrown)](std::error_code) { std::rethrow_exception(kept); };
    executor.scheduler().post({.command = std::move(rethrow)});
}

void log_exception(CallbackKind kind, const std::exception_ptr& thrown) {
    if (kind == CallbackKind::log_sink) return;  // the sink would throw again, without end
    try {
        std::rethrow_exception(thrown);
    } catch (const std::exception& exception) {
        (*log_for_exceptions)(kind, exception.what());
    } catch (...) {
        (*log_for_exceptions)(kind, "not a std::exception");
    }
}

}  // namespace

std::string_view callback_name(CallbackKind kind) {
    switch (kind) {
        case CallbackKind::on_event: return "on_event";
        case CallbackKind::on_message: return "on_message";
        case CallbackKind::on_request: return "on_request";
        case CallbackKind::on_restart: return "on_restart";
        case CallbackKind::on_reply: return "on_reply";
        case CallbackKind::save_keys: return "save_keys";
        case CallbackKind::table_watcher: return "Table::watch";
        case CallbackKind::completion: return "Completion";
        case CallbackKind::delegate: return "Delegate";
        case CallbackKind::ping_delegate: return "PingDelegate";
        case CallbackKind::admission_policy: return "AdmissionPolicy";
        case CallbackKind::predicate: return "predicate";
        case CallbackKind::log_sink: return "LogSink";
        case CallbackKind::metrics_sink: return "MetricsSink";
    }
    return {};
}

DeferredExceptions::DeferredExceptions(const Executor* executor)
    : outer_(std::exchange(executor_for_exceptions, executor)) {}

DeferredExceptions::~DeferredExceptions() { executor_for_exceptions = outer_; }

LoggedExceptions::LoggedExceptions(Log log) : log_(log), outer_(std::exchange(log_for_exceptions, &log_)) {}

LoggedExceptions::~LoggedExceptions() { log_for_exceptions = outer_; }

bool call_back(FunctionRef<void()> completion) { return call_back(CallbackKind::completion, completion); }

bool call_back(CallbackKind kind, FunctionRef<void()> callback) {
    const CallbackTimer::Call timed(kind);
    const Executor* const executor = executor_for_exceptions;
    if (executor == nullptr && log_for_exceptions == nullptr) {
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
    if (executor != nullptr) {
        throw_later(*executor, std::move(thrown));
    } else {
        log_exception(kind, thrown);
    }
    return false;
}

}  // namespace memberlist
