// Not for applications: implements reactor.hpp with one Asio.
//
// The file is included once for each Asio, after its headers. MEMBERLIST_ASIO names a namespace in
// memberlist::detail that has these declarations:
//
//   namespace io = ::asio;
//   using ErrorCode = std::error_code;
//   inline constexpr AsioKind asio_kind = AsioKind::standalone;
//
// The classes are templates, so a program compiles only those that it uses.

namespace memberlist::detail::MEMBERLIST_ASIO {

// Wraps `handler` in a completion handler of Asio, and calls `start` with the result. If `memory`
// is not null, Asio allocates the operation there.
template <class Start>
void start_wait(WaitHandler handler, StandingOperation* memory, Start start) {
    auto done = [handler = std::move(handler)](const ErrorCode& error) { handler(error.value()); };
    if (memory == nullptr) return start(std::move(done));
    start(memory->completed_by(std::move(done)));
}

template <class Strand>
class AsioTimer final : public ReactorTimer {
public:
    explicit AsioTimer(const Strand& strand) : timer_(strand) {}

    void wait_until(std::chrono::steady_clock::time_point time, WaitHandler handler,
                    StandingOperation* memory) override {
        timer_.expires_at(time);
        start_wait(std::move(handler), memory, [this](auto done) { timer_.async_wait(std::move(done)); });
    }
    void cancel() override { timer_.cancel(); }

private:
    using Clock = std::chrono::steady_clock;
    io::basic_waitable_timer<Clock, io::wait_traits<Clock>, Strand> timer_;
};

// Describes a socket that the library has opened, in the form of an Asio protocol type.
class AnyProtocol {
public:
    using endpoint = io::generic::basic_endpoint<AnyProtocol>;

    AnyProtocol(int family, int protocol, int type = SOCK_STREAM)
        : family_(family), protocol_(protocol), type_(type) {}
    int family() const { return family_; }
    int protocol() const { return protocol_; }
    int type() const { return type_; }

private:
    int family_;
    int protocol_;
    int type_;
};

template <class Strand>
class AsioSocket final : public ReactorSocket {
public:
    explicit AsioSocket(const Strand& strand) : socket_(strand) {}

    int adopt(std::uintptr_t socket, int family, Kind kind) override {
        // On Windows, Asio waits on a stream socket by starting an empty read, which a listening
        // socket refuses. So a listening socket is declared to Asio as a datagram socket.
        const int type = kind == Kind::stream ? SOCK_STREAM : SOCK_DGRAM;
        ErrorCode error;
        socket_.assign(AnyProtocol(family, 0, type), static_cast<io::detail::socket_type>(socket), error);
        if (error) return error.value();
        socket_.non_blocking(true, error);  // fails only for a socket that is not open
        return 0;
    }
    void wait_until_readable(WaitHandler handler, StandingOperation* memory) override {
        start_wait(std::move(handler), memory,
                   [this](auto done) { socket_.async_wait(io::socket_base::wait_read, std::move(done)); });
    }
    void connect(const void* address, std::size_t size, WaitHandler handler) override {
        socket_.async_connect(AnyProtocol::endpoint(address, size),
                              [done = std::move(handler)](const ErrorCode& error) { done(error.value()); });
    }
    void write(const void* bytes, std::size_t size, WaitHandler handler) override {
        io::async_write(
            socket_, io::const_buffer(bytes, size),
            [done = std::move(handler)](const ErrorCode& error, std::size_t) { done(error.value()); });
    }
    void cancel() override {
        ErrorCode ignored;
        socket_.cancel(ignored);
    }
    void close() override {
        ErrorCode ignored;
        socket_.close(ignored);
    }

private:
    io::basic_stream_socket<AnyProtocol, Strand> socket_;
};

// `Strand` is an executor that runs one handler at a time.
template <class Strand>
class AsioReactor final : public Reactor {
public:
    explicit AsioReactor(Strand strand) : strand_(std::move(strand)) {}

    void post(Task task) override { io::post(strand_, std::move(task)); }
    bool is_running_in_this_thread() const override { return strand_.running_in_this_thread(); }
    std::unique_ptr<ReactorTimer> make_timer() override {
        return std::make_unique<AsioTimer<Strand>>(strand_);
    }
    std::unique_ptr<ReactorSocket> make_socket() override {
        return std::make_unique<AsioSocket<Strand>>(strand_);
    }

private:
    const Strand strand_;
};

// An Asio service that owns the guest contexts of a context, so that they live as long as it does.
// Asio shuts all services down before it destroys any, so a task that is still queued may safely
// own a socket of a guest context.
template <class AnyExecutor>
class GuestContexts final : public io::execution_context::service {
public:
    static inline io::execution_context::id id;
    explicit GuestContexts(io::execution_context& owner) : service(owner) {}

    GuestContext& get(AsioKind kind, Scheduler::MakeGuestContext make) {
        const std::lock_guard lock(mutex_);
        std::unique_ptr<GuestContext>& guest = guests_[static_cast<std::size_t>(kind)];
        if (guest == nullptr) guest = make();
        return *guest;
    }

private:
    void shutdown() override {
        for (const auto& guest : guests_) {
            if (guest != nullptr) guest->end();
        }
    }

    std::mutex mutex_;
    std::array<std::unique_ptr<GuestContext>, asio_kinds> guests_;
};

template <class AnyExecutor>
class AsioScheduler final : public Scheduler {
public:
    explicit AsioScheduler(AnyExecutor executor) : executor_(std::move(executor)) {}

    std::shared_ptr<Reactor> make_reactor() const override {
        using Strand = io::strand<AnyExecutor>;
        return std::make_shared<AsioReactor<Strand>>(Strand(executor_));
    }
    const void* native(AsioKind kind) const override { return kind == asio_kind ? &executor_ : nullptr; }
    std::shared_ptr<const Scheduler> untracked() const override {
        return std::make_shared<AsioScheduler>(
            io::prefer(executor_, io::execution::outstanding_work.untracked));
    }
    // A polymorphic executor cannot be asked, and a strand would answer only for itself. So this
    // asks the service that runs an io_context or a thread_pool.
    bool is_running_in_this_thread() const override {
        using Runner = io::detail::io_context_impl;
        io::execution_context& context = io::query(executor_, io::execution::context);
        return io::has_service<Runner>(context) && io::use_service<Runner>(context).can_dispatch();
    }

    void post(Task task) const override { io::post(executor_, std::move(task)); }
    std::shared_ptr<void> track_work() const override {
        return std::make_shared<AnyExecutor>(io::prefer(executor_, io::execution::outstanding_work.tracked));
    }
    GuestContext& guest_context(AsioKind kind, MakeGuestContext make) const override {
        io::execution_context& context = io::query(executor_, io::execution::context);
        return io::use_service<GuestContexts<AnyExecutor>>(context).get(kind, make);
    }
    bool equals(const Scheduler& other) const override {
        const auto* const theirs = static_cast<const AnyExecutor*>(other.native(asio_kind));
        return theirs != nullptr && *theirs == executor_;
    }

private:
    const AnyExecutor executor_;
};

}  // namespace memberlist::detail::MEMBERLIST_ASIO
