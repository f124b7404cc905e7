// The operations of a Memberlist for any Asio completion token: callbacks, asio::use_future,
// asio::use_awaitable, asio::deferred. This is the only header that includes Asio. It needs the
// standalone version, which the application provides.
//
//   const auto joined = co_await async_join(list, seeds, 10s, asio::use_awaitable);
//
// async_join() corresponds to Memberlist::start_join(), and so on: it takes the same parameters,
// except for the id, and reports the same errors. The token comes last, as everywhere in Asio, so
// the timeout before it has no default. Pass `no_timeout` for no limit. In addition:
//
// - The completion handler runs on its associated executor (asio::bind_executor, or the coroutine's
//   own), or on Asio's system thread pool if it has none. The pending operation counts as
//   outstanding work there. The handler is always posted, never called from inside the initiating
//   function.
// - Cancellation of any type ends the operation with `operation_canceled` as soon as the node
//   handles the request. That code and Asio's own `operation_aborted` both equal
//   std::errc::operation_canceled.
// - A pending operation, except for async_next(), keeps its node alive.
// - The executor's context must outlive the operation: shut the node down, and run the context
//   until the operation has ended, before you destroy the context.
//
// Thread-safe: the functions may be called from any thread, including callbacks of the node. Asio's
// cancellation is not thread-safe: emit the signal on the thread or strand on which the handler
// runs. Combined operations such as `async_next(...) || timer.async_wait(...)` therefore belong in
// a coroutine on a strand, or on a context that a single thread runs.
//
// The library may run and free handlers that the program allocated, and vice versa. Therefore,
// compile all files of the library and the program with the same version of Asio and with
// ASIO_DISABLE_STD_ALIGNED_ALLOC defined. The CMake target memberlist::asio and the pkg-config
// module memberlist-asio do that.
#pragma once

#ifndef ASIO_DISABLE_STD_ALIGNED_ALLOC
#error "link memberlist::asio (pkg-config: memberlist-asio), or compile with -DASIO_DISABLE_STD_ALIGNED_ALLOC"
#endif

#include <asio/any_io_executor.hpp>
#include <asio/associated_executor.hpp>
#include <asio/async_result.hpp>
#include <asio/execution/outstanding_work.hpp>
#include <asio/post.hpp>
#include <asio/prefer.hpp>
#include <asio/version.hpp>
#include <atomic>
#include <concepts>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "memberlist/memberlist.hpp"

// Older versions have no cancellation. With them, this header offers only Executor.
#if ASIO_VERSION >= 101900
#include <asio/associated_cancellation_slot.hpp>
#endif

namespace memberlist {

// Runs a node that has no thread of its own: Memberlist::create_on(context.get_executor(), config).
// The context must support sockets, as asio::io_context and asio::thread_pool do.
class Executor {
public:
    // Accepts any executor that converts to asio::any_io_executor.
    template <class Given>
    requires std::convertible_to<Given, asio::any_io_executor> Executor(Given given)
        : value_(std::move(given)) {}

    // The wrapped executor.
    const asio::any_io_executor& value() const { return value_; }

private:
    asio::any_io_executor value_;
};

#if ASIO_VERSION >= 101900 || defined(DOXYGEN)

#ifndef DOXYGEN
namespace detail {

// Decayed because prefer() returns a reference to its argument if the executor cannot track work.
template <class Handler>
using TrackingExecutor =
    std::decay_t<decltype(asio::prefer(asio::get_associated_executor(std::declval<const Handler&>()),
                                       asio::execution::outstanding_work.tracked))>;

// Posts the handler to its executor when the operation ends. Keeps the node alive until the handler
// is about to run. Otherwise the node's own thread might destroy the last Memberlist copy, and
// nobody could wait for that thread to end.
template <class Handler, class... Args>
class Handover {
public:
    Handover(Memberlist node, Handler handler)
        : node_(std::move(node)),
          executor_(asio::prefer(asio::get_associated_executor(handler),
                                 asio::execution::outstanding_work.tracked)),
          handler_(std::move(handler)) {}

    void operator()(std::error_code error, Args... args) {
        asio::post(executor_, [node = std::move(node_), handler = std::move(handler_), error,
                               ... args = std::move(args)]() mutable {
            asio::get_associated_cancellation_slot(handler).clear();
            { const Memberlist released = std::move(node); }
            std::move(handler)(error, std::move(args)...);
        });
    }

private:
    Memberlist node_;
    TrackingExecutor<Handler> executor_;
    Handler handler_;
};

template <class Handler, class Cancel>
void on_cancellation(const Handler& handler, Cancel cancel) {
    auto slot = asio::get_associated_cancellation_slot(handler);
    if (!slot.is_connected()) return;
    slot.assign([cancel = std::move(cancel)](asio::cancellation_type type) mutable {
        if (type != asio::cancellation_type::none) cancel();
    });
}

// One async_next(): waits, without blocking a thread, until an event is queued, then takes it on
// the handler's executor.
template <class Handler>
class NextEvent : public std::enable_shared_from_this<NextEvent<Handler>> {
public:
    NextEvent(EventStream events, Handler handler)
        : events_(std::move(events)),
          id_(events_.reserve()),
          executor_(asio::prefer(asio::get_associated_executor(handler),
                                 asio::execution::outstanding_work.tracked)),
          handler_(std::move(handler)) {}

    void start() {
        // Weak, because the slot may belong to something that the handler owns.
        on_cancellation(handler_, [weak = this->weak_from_this()] {
            const auto self = weak.lock();
            if (self == nullptr) return;
            self->is_canceled_ = true;
            self->events_.cancel_next(self->id_);
        });
        wait();
    }

private:
    void wait() {
        events_.start_wait(id_, [self = this->shared_from_this()](std::error_code error) {
            asio::post(self->executor_, [self, error] { self->take(error); });
        });
    }

    void take(std::error_code error) {
        if (is_canceled_) return complete(Errc::operation_canceled, {});
        if (error) return complete(error, {});
        auto record = events_.try_next();
        if (!record) return wait();  // another reader took it
        complete({}, std::move(*record));
    }

    void complete(std::error_code error, EventRecord record) {
        asio::get_associated_cancellation_slot(handler_).clear();
        const auto keep_alive = this->shared_from_this();
        auto handler = std::move(handler_);
        std::move(handler)(error, std::move(record));
    }

    EventStream events_;
    const ReadId id_;
    TrackingExecutor<Handler> executor_;
    Handler handler_;
    std::atomic<bool> is_canceled_{false};
};

// Calls `start` with the node, these arguments, a completion and an id. Reserves the id and arms
// cancellation before that.
template <class... Results, class Token, class Start, class... Args>
auto initiate(const Memberlist& list, Token&& token, Start start, Args... args) {
    return asio::async_initiate<Token, void(std::error_code, Results...)>(
        [start](auto handler, Memberlist node, Args... given) {
            const OpId id = node.reserve();
            on_cancellation(handler, [node, id]() mutable { node.cancel(id); });
            Handover<decltype(handler), Results...> done(node, std::move(handler));
            start(node, std::move(given)..., std::move(done), id);
        },
        token, list, std::move(args)...);
}

}  // namespace detail

// A `start` for initiate(). A pointer to a member cannot name a function that has overloads.
#define MEMBERLIST_START(function) \
    [](Memberlist& node, auto&&... given) { node.function(std::forward<decltype(given)>(given)...); }
#endif

// Completes with void(std::error_code, JoinSummary). See Memberlist::join().
template <class Token>
auto async_join(const Memberlist& list, std::vector<std::string> seeds, Duration timeout, Token&& token) {
    return detail::initiate<JoinSummary>(list, std::forward<Token>(token), MEMBERLIST_START(start_join),
                                         std::move(seeds), timeout);
}

// Completes with void(std::error_code, JoinSummary). See Memberlist::rejoin().
template <class Token>
auto async_rejoin(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::initiate<JoinSummary>(list, std::forward<Token>(token), MEMBERLIST_START(start_rejoin),
                                         timeout);
}

// Completes with void(std::error_code). See Memberlist::wait_until_ready().
template <class Token>
auto async_wait_until_ready(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_wait_until_ready),
                              timeout);
}

// Completes with void(std::error_code). See Memberlist::leave().
template <class Token>
auto async_leave(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_leave), timeout);
}

// Completes with void(std::error_code, Duration), the round-trip time. See Memberlist::ping().
template <class Token>
auto async_ping(const Memberlist& list, Node target, Duration timeout, PingPath path, Token&& token) {
    return detail::initiate<Duration>(list, std::forward<Token>(token), MEMBERLIST_START(start_ping),
                                      std::move(target), timeout, std::move(path));
}

// Completes with void(std::error_code). See Memberlist::set_metadata().
template <class Token>
auto async_set_metadata(const Memberlist& list, Bytes metadata, Duration timeout, Token&& token) {
    return detail::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_set_metadata),
                              std::move(metadata), timeout);
}

// Completes with void(std::error_code). See Memberlist::update_metadata().
template <class Token>
auto async_update_metadata(const Memberlist& list, Duration timeout, Token&& token) {
    return detail::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_update_metadata),
                              timeout);
}

// Completes with void(std::error_code). See Memberlist::remove_failed_node().
template <class Token>
auto async_remove_failed_node(const Memberlist& list, std::string name, Token&& token) {
    return detail::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_remove_failed_node),
                              std::move(name));
}

// Completes with void(std::error_code). See Memberlist::send_reliable().
template <class Token>
auto async_send_reliable(const Memberlist& list, Node to, Bytes payload, Duration timeout, Token&& token) {
    return detail::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_send_reliable),
                              std::move(to), std::move(payload), timeout);
}

// Completes with void(std::error_code). See Memberlist::send().
template <class Token>
auto async_send(const Memberlist& list, std::string node_name, std::string topic, Bytes payload,
                SendMode mode, Duration timeout, Token&& token) {
    return detail::initiate<>(list, std::forward<Token>(token), MEMBERLIST_START(start_send),
                              std::move(node_name), std::move(topic), std::move(payload), mode, timeout);
}

// Completes with void(std::error_code, Bytes), the reply. See Memberlist::request().
template <class Token>
auto async_request(const Memberlist& list, std::string node_name, std::string topic, Bytes payload,
                   Duration timeout, SendMode mode, Token&& token) {
    return detail::initiate<Bytes>(list, std::forward<Token>(token), MEMBERLIST_START(start_request),
                                   std::move(node_name), std::move(topic), std::move(payload), timeout, mode);
}

// Completes with void(std::error_code). See Table::sync(). Does not keep the node running.
template <class Token>
auto async_sync(const Table& table, Duration timeout, Token&& token) {
    const auto start = [](Memberlist&, Table synced, Duration limit, Completion<> done, OpId id) {
        synced.start_sync(limit, std::move(done), id);
    };
    return detail::initiate<>(table.node(), std::forward<Token>(token), start, table, timeout);
}

// Completes with void(std::error_code, EventRecord). See EventStream::start_next(). Keeps the
// stream alive, not the node. The event is taken only when the completion runs on its executor. If
// the operation is canceled before that, for example because a timer combined with it expired
// first, the event stays queued for the next reader.
template <class Token>
auto async_next(const EventStream& stream, Token&& token) {
    return asio::async_initiate<Token, void(std::error_code, EventRecord)>(
        [](auto handler, EventStream events) {
            using Next = detail::NextEvent<decltype(handler)>;
            std::make_shared<Next>(std::move(events), std::move(handler))->start();
        },
        token, stream);
}

#ifndef DOXYGEN
#undef MEMBERLIST_START

// --- deprecated: the forms that leave out a parameter ---

template <class Token>
[[deprecated("pass no_timeout")]] auto async_join(const Memberlist& list, std::vector<std::string> seeds,
                                                  Token&& token) {
    return async_join(list, std::move(seeds), no_timeout, std::forward<Token>(token));
}

template <class Token>
[[deprecated("pass PingPath{}")]] auto async_ping(const Memberlist& list, Node target, Duration timeout,
                                                  Token&& token) {
    return async_ping(list, std::move(target), timeout, PingPath{}, std::forward<Token>(token));
}

template <class Token>
[[deprecated("pass no_timeout and PingPath{}")]] auto async_ping(const Memberlist& list, Node target,
                                                                 Token&& token) {
    return async_ping(list, std::move(target), no_timeout, PingPath{}, std::forward<Token>(token));
}

template <class Token>
[[deprecated("pass no_timeout")]] auto async_send_reliable(const Memberlist& list, Node to, Bytes payload,
                                                           Token&& token) {
    return async_send_reliable(list, std::move(to), std::move(payload), no_timeout,
                               std::forward<Token>(token));
}

template <class Token>
[[deprecated("pass SendMode::automatic and no_timeout")]] auto async_send(const Memberlist& list,
                                                                          std::string node_name,
                                                                          std::string topic, Bytes payload,
                                                                          Token&& token) {
    return async_send(list, std::move(node_name), std::move(topic), std::move(payload), SendMode::automatic,
                      no_timeout, std::forward<Token>(token));
}
#endif

#endif

}  // namespace memberlist
