// Not for applications: connects the start_ functions to the completion tokens of one Asio.
//
// The file is included as asio_reactor.ipp is. The namespace also has to_asio(), which turns a
// std::error_code into an ErrorCode.

namespace memberlist::detail::MEMBERLIST_ASIO {

// Decayed because prefer() returns a reference to its argument if the executor cannot track work.
template <class Handler>
using TrackingExecutor = std::decay_t<decltype(io::prefer(
    io::get_associated_executor(std::declval<const Handler&>()), io::execution::outstanding_work.tracked))>;

// How a handler learns the outcome of an operation with these values. This is Asio's usual way.
template <class... Values>
struct CodeAndValues {
    using Signature = void(ErrorCode, Values...);

    template <class Handler>
    static void call(Handler handler, const Error& error, Values... values) {
        std::move(handler)(to_asio(error.code), std::move(values)...);
    }
};

// This is the way of with_detail(). There is at most one value.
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

// Calls `initiation` with the handler, the form of outcome that `token` asks for, and `args`.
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

// Posts the handler to its executor when the operation ends. Keeps the node alive until the handler
// is about to run. Otherwise the node's own thread might destroy the last Memberlist copy, and
// nobody could wait for that thread to end.
template <class Handler, class Form, class... Args>
class Handover : public TakesDetail {
public:
    Handover(Memberlist node, Handler handler)
        : node_(std::move(node)),
          executor_(
              io::prefer(io::get_associated_executor(handler), io::execution::outstanding_work.tracked)),
          handler_(std::move(handler)) {}

    void operator()(Error error, Args... args) {
        io::post(executor_, [node = std::move(node_), handler = std::move(handler_), error = std::move(error),
                             ... args = std::move(args)]() mutable {
            io::get_associated_cancellation_slot(handler).clear();
            { const Memberlist released = std::move(node); }
            Form::call(std::move(handler), std::move(error), std::move(args)...);
        });
    }

private:
    Memberlist node_;
    TrackingExecutor<Handler> executor_;
    Handler handler_;
};

template <class Handler, class Cancel>
void on_cancellation(const Handler& handler, Cancel cancel) {
    auto slot = io::get_associated_cancellation_slot(handler);
    if (!slot.is_connected()) return;
    slot.assign([cancel = std::move(cancel)](io::cancellation_type type) mutable {
        if (type != io::cancellation_type::none) cancel();
    });
}

// One async_next(): waits, without blocking a thread, until an event is queued, then takes it on
// the handler's executor.
template <class Handler, class Form>
class NextEvent : public std::enable_shared_from_this<NextEvent<Handler, Form>> {
public:
    NextEvent(EventStream events, Handler handler)
        : events_(std::move(events)),
          id_(events_.reserve()),
          executor_(
              io::prefer(io::get_associated_executor(handler), io::execution::outstanding_work.tracked)),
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
            io::post(self->executor_, [self, error] { self->take(error); });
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
        io::get_associated_cancellation_slot(handler_).clear();
        const auto keep_alive = this->shared_from_this();
        Form::call(std::move(handler_), error, std::move(record));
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
    return initiate_with<Results...>(
        std::forward<Token>(token),
        [start](auto handler, auto form, Memberlist node, Args... given) {
            const OpId id = node.reserve();
            on_cancellation(handler, [node, id]() mutable { node.cancel(id); });
            Handover<decltype(handler), decltype(form), Results...> done(node, std::move(handler));
            start(node, std::move(given)..., std::move(done), id);
        },
        list, std::move(args)...);
}

template <class Token>
auto initiate_next(const EventStream& stream, Token&& token) {
    return initiate_with<EventRecord>(
        std::forward<Token>(token),
        [](auto handler, auto form, EventStream events) {
            std::make_shared<NextEvent<decltype(handler), decltype(form)>>(std::move(events),
                                                                           std::move(handler))
                ->start();
        },
        stream);
}

}  // namespace memberlist::detail::MEMBERLIST_ASIO
