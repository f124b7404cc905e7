// Not for applications: connects the start_ functions to the completion tokens of one Asio.
//
// This file is included once for each Asio; asio_reactor.ipp describes how. The namespace
// MEMBERLIST_ASIO must also have to_asio(), which turns a std::error_code into an ErrorCode.

#include "memberlist/detail/pending_handler.ipp"

namespace memberlist::detail::MEMBERLIST_ASIO {

// Passes the outcome of an operation to its handler in Asio's usual form: an error code, followed
// by the values.
template <class... Values>
struct CodeAndValues {
    using Signature = void(ErrorCode, Values...);

    template <class Handler>
    static void call(Handler handler, const Error& error, Values... values) {
        std::move(handler)(to_asio(error.code), std::move(values)...);
    }
};

// Passes the outcome to the handler as one Result, as with_detail() asks. There is at most one
// value.
template <class... Values>
struct OneResult {
    using Outcome = Result<std::tuple_element_t<0, std::tuple<Values..., void>>>;
    using Signature = void(Outcome);

    template <class Handler>
    static void call(Handler handler, Error error, Values... values) {
        std::move(handler)(error.code ? Outcome(std::move(error)) : Outcome(std::move(values)...));
    }
};

template <class Given>
inline constexpr bool wants_detail = false;
template <class Inner>
inline constexpr bool wants_detail<WithDetail<Inner>> = true;

// Calls `initiation` with the handler, with the form of outcome that `token` asks for
// (CodeAndValues or OneResult), and with `args`.
template <class... Values, class Token, class Initiation, class... Args>
auto initiate_with(Token&& token, Initiation initiation, Args... args) {
    if constexpr (wants_detail<std::remove_cvref_t<Token>>) {
        using Form = OneResult<Values...>;
        auto inner = std::forward<Token>(token).token;
        return io::async_initiate<decltype(inner), typename Form::Signature>(initiation, inner, Form{},
                                                                             std::move(args)...);
    } else {
        using Form = CodeAndValues<Values...>;
        return io::async_initiate<Token, typename Form::Signature>(initiation, token, Form{},
                                                                   std::move(args)...);
    }
}

// Calls `start` with `handler`. A plain handler is first bound to the executor that the node of
// `source` got from create_on(), if any, just as a socket's handler runs on the socket's executor.
template <class Source, class Handler, class Start>
void start_on_executor_of(const Source& source, Handler handler, Start start) {
    if constexpr (is_plain_handler<Handler>) {
        if (const std::optional<Executor> given = given_executor(source))
            return start(io::bind_executor(given->value<Adapter>(), std::move(handler)));
    }
    start(std::move(handler));
}

// Posts the handler to its executor when the operation ends. Keeps the node alive until the handler
// is about to run. Otherwise the node's own thread might destroy the last Memberlist copy, and
// nobody could wait for that thread to end.
template <class Handler, class Form, class... Args>
class Handover : public TakesDetail {
public:
    Handover(Memberlist node, OpId id, Handler handler)
        : claim_(Held::create(std::move(node), std::move(handler),
                              [id](Memberlist& kept) { kept.cancel(id); })) {}

    void operator()(Error error, Args... args) {
        claim_.redeem([error = std::move(error),
                       ... args = std::move(args)](const std::shared_ptr<Held>& pending) mutable {
            const auto parts = pending->take();
            if (parts == nullptr) return;
            io::get_associated_cancellation_slot(parts->handler).clear();
            { const Memberlist released = std::move(parts->source); }
            Form::call(std::move(parts->handler), std::move(error), std::move(args)...);
        });
    }

private:
    using Held = Pending<Handler, Memberlist>;
    Claim<Held> claim_;
};

template <class Form, class Record, class Stream, class Handler>
void start_next_event(const Stream& events, Handler handler);

// One async_next(): waits, without blocking a thread, until an event is queued, then takes it on
// the handler's executor. `Stream` is an EventStream, or has the same functions.
template <class Handler, class Form, class Stream, class Record>
class NextEvent {
public:
    static void start(Stream events, Handler handler) {
        const auto cancel = [](const std::shared_ptr<Read>& read) {
            read->is_canceled = true;
            read->events.cancel_next(read->id);
        };
        wait(Held::create(std::make_shared<Read>(std::move(events)), std::move(handler), cancel));
    }

private:
    struct Read {
        explicit Read(Stream stream) : events(std::move(stream)) {}

        Stream events;
        const ReadId id = events.reserve();
        std::atomic<bool> is_canceled{false};
    };
    using Held = Pending<Handler, std::shared_ptr<Read>>;

    static void wait(const std::shared_ptr<Held>& pending) {
        const auto read = pending->source().value_or(nullptr);
        if (read == nullptr) return;
        read->events.start_wait(read->id, [claim = Claim<Held>(pending)](std::error_code error) mutable {
            claim.redeem([error](const std::shared_ptr<Held>& ready) { take(ready, error); });
        });
    }

    static void take(const std::shared_ptr<Held>& pending, std::error_code error) {
        const auto read = pending->source().value_or(nullptr);
        if (read == nullptr) return;
        if (read->is_canceled) return complete(*pending, Errc::operation_canceled, {});
        if constexpr (is_plain_handler<Handler>) {
            // Serf's EventChannel may have got its node only after this read began.
            if (given_executor(read->events)) {
                if (const auto parts = pending->take())
                    start_next_event<Form, Record>(read->events, std::move(parts->handler));
                return;
            }
        }
        if (error) return complete(*pending, error, {});
        auto record = read->events.try_next();
        if (!record) return wait(pending);  // another reader took the event
        complete(*pending, {}, std::move(*record));
    }

    static void complete(Held& pending, std::error_code error, Record record) {
        const auto parts = pending.take();
        if (parts == nullptr) return;
        io::get_associated_cancellation_slot(parts->handler).clear();
        Form::call(std::move(parts->handler), error, std::move(record));
    }
};

template <class Form, class Record, class Stream, class Handler>
void start_next_event(const Stream& events, Handler handler) {
    start_on_executor_of(events, std::move(handler), [&](auto bound) {
        NextEvent<decltype(bound), Form, Stream, Record>::start(events, std::move(bound));
    });
}

// Starts an operation: calls `start` with the node, `args`, a completion and an id. The id is
// reserved, and cancellation is connected to it, before `start` is called.
template <class... Results, class Token, class Start, class... Args>
auto initiate(const Memberlist& list, Token&& token, Start start, Args... args) {
    return initiate_with<Results...>(
        std::forward<Token>(token),
        [start](auto handler, auto form, Memberlist node, Args... given) {
            const OpId id = node.reserve();
            Completion<Results...> done;
            start_on_executor_of(node, std::move(handler), [&](auto bound) {
                done = Handover<decltype(bound), decltype(form), Results...>(node, id, std::move(bound));
            });
            start(node, std::move(given)..., std::move(done), id);
        },
        list, std::move(args)...);
}

template <class Record, class Stream, class Token>
auto initiate_next(const Stream& stream, Token&& token) {
    return initiate_with<Record>(
        std::forward<Token>(token),
        [](auto handler, auto form, const Stream& events) {
            start_next_event<decltype(form), Record>(events, std::move(handler));
        },
        stream);
}

}  // namespace memberlist::detail::MEMBERLIST_ASIO
