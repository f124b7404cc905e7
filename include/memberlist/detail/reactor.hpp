// Not for applications: the interfaces through which the library uses an Asio.
//
// The library has a private copy of Asio, and the program may have another version, with other
// settings, or Boost's. So no type of Asio passes between the library and the program. A node asks
// these interfaces to wait and to post, and asio_reactor.ipp implements them, compiled once with
// each Asio.
//
// Errors are the system's numbers; zero is a success.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "memberlist/completion.hpp"

namespace memberlist::detail {

class StandingOperation;

// What to call when a wait ends. Not a std::function, which would allocate for every packet.
struct WaitHandler {
    std::shared_ptr<void> target;
    void (*function)(void* target, int error) = nullptr;

    void operator()(int error) const { function(target.get(), error); }
};

// Posted work: `function` is called with the two other fields.
struct Task {
    std::shared_ptr<void> target = nullptr;
    void (*function)(void* target, Completion<>& command) = [](void*, Completion<>& only) { only({}); };
    Completion<> command{};

    void operator()() { function(target.get(), command); }
};

// In ReactorTimer and ReactorSocket, `memory` is null, or provides the storage for the operation so
// that starting it allocates nothing. A canceled operation calls its handler with an error.
class ReactorTimer {
public:
    virtual ~ReactorTimer() = default;
    // Calls `handler` at `time`. Cancels an earlier wait, if there is one.
    virtual void wait_until(std::chrono::steady_clock::time_point time, WaitHandler handler,
                            StandingOperation* memory) = 0;
    virtual void cancel() = 0;
};

class ReactorSocket {
public:
    enum class Kind : std::uint8_t { stream, datagrams, listening };

    // Closes the socket.
    virtual ~ReactorSocket() = default;
    // Makes the system's socket non-blocking. If that succeeds, this object owns the socket.
    virtual int adopt(std::uintptr_t socket, int family, Kind kind) = 0;
    virtual void wait_until_readable(WaitHandler handler, StandingOperation* memory) = 0;
    // `address` is a sockaddr.
    virtual void connect(const void* address, std::size_t size, WaitHandler handler) = 0;
    // Writes all bytes, which must stay valid until the handler is called.
    virtual void write(const void* bytes, std::size_t size, WaitHandler handler) = 0;
    virtual void cancel() = 0;
    virtual void close() = 0;
};

// Calls the handlers and tasks of one node, one at a time, and never from inside the call that
// started the operation or posted the task.
class Reactor {
public:
    virtual ~Reactor() = default;
    // post() and is_running_in_this_thread() are thread-safe.
    virtual void post(Task task) = 0;
    virtual bool is_running_in_this_thread() const = 0;

    virtual std::unique_ptr<ReactorTimer> make_timer() = 0;
    virtual std::unique_ptr<ReactorSocket> make_socket() = 0;
};

enum class AsioKind : std::uint8_t { standalone, boost, library };
inline constexpr std::size_t asio_kinds = 3;

// An execution context of one Asio that is owned by a context of another Asio. If a program creates
// sockets or timers with Executor::value(), and the Executor wraps an executor of that other Asio,
// they belong to a GuestContext.
class GuestContext {
public:
    virtual ~GuestContext() = default;
    // Destroys all pending handlers.
    virtual void end() = 0;
};

// An executor of some Asio. Thread-safe.
class Scheduler {
public:
    using MakeGuestContext = std::unique_ptr<GuestContext> (*)();

    virtual ~Scheduler() = default;
    // Returns a new strand of the executor.
    virtual std::shared_ptr<Reactor> make_reactor() const = 0;
    // Returns a pointer to the any_io_executor if it belongs to the Asio `kind`, and null
    // otherwise.
    virtual const void* native(AsioKind kind) const = 0;
    // Returns the same executor, in a form that does not count as work of its context.
    virtual std::shared_ptr<const Scheduler> untracked() const = 0;
    // Whether the calling thread is running the executor's context.
    virtual bool is_running_in_this_thread() const = 0;

    // --- for a StandInExecutor, which lets another Asio use this executor ---
    virtual void post(Task task) const = 0;
    // The context does not run out of work while the result exists.
    virtual std::shared_ptr<void> track_work() const = 0;
    // Returns the guest context for the Asio `kind`. `make` creates it, once for each context and
    // kind.
    virtual GuestContext& guest_context(AsioKind kind, MakeGuestContext make) const = 0;
    virtual bool equals(const Scheduler& other) const = 0;
};

}  // namespace memberlist::detail
