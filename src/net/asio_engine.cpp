// AsioEngine: the production engine. Runs on real sockets, or on the application's Transport and
// Clock.
#include <future>
#include <mutex>
#include <new>
#include <thread>

#include "base/call_back.hpp"
#include "base/log_limit.hpp"
#include "base/start_thread.hpp"
#include "net/advertise_address.hpp"
#include "net/context_watch.hpp"
#include "net/descriptor_limit.hpp"
#include "net/direct_sender.hpp"
#include "net/engine.hpp"
#include "net/engine_thread.hpp"
#include "net/given_executor.hpp"
#include "net/own_context.hpp"
#include "net/socket_carrier.hpp"
#include "net/step_loop.hpp"
#include "net/transport_carrier.hpp"
#include "os/process.hpp"

namespace memberlist::net {

class AsioEngine final : public Engine {
public:
    static Result<std::unique_ptr<Engine>> create(EngineConfig config, EngineListener& listener);
    // Joins the thread, or detaches it when called on that thread.
    ~AsioEngine() override;

    const SocketAddress& bound_address() const override;
    const endpoint::StreamLimits& stream_limits() const override;
    TimePoint now() const override;
    Result<void> start(const std::shared_ptr<void>& owner) override;
    void post(Completion<> command) override;
    void shutdown() override;
    bool must_not_wait() const override;
    bool is_left_behind() const override;
    std::shared_ptr<const GivenExecutor> given_executor() const override;
    DirectSender* direct_sender() const override;
    std::uint64_t running_callback() const override;
    bool runs_by_itself() const override { return true; }
    void run_until(FunctionRef<bool()>) override {}
    void step(Input input) override;
    Duration time_in_callbacks() const override;
    bool has_unread_packets() const override;

private:
    struct Parts;
    explicit AsioEngine(std::unique_ptr<Parts> parts);
    Result<void> start_thread(std::shared_ptr<void> owner);
    bool is_current_thread() const;

    std::unique_ptr<Parts> parts_;
    // The object that owns this engine. Set only if the engine runs on the application's executor.
    std::weak_ptr<void> owner_;
    // Not our fork-aware Mutex: this lock is held while joining the thread, and a fork must not
    // wait for that.
    std::mutex thread_mutex_;
    std::thread thread_;
};

namespace {

thread_local const AsioEngine* current_engine = nullptr;

// Go: memberlist.go setAlive.
void warn_about_plaintext(const EngineConfig& config, const SocketAddress& advertised) {
    const auto& keyring = config.endpoint.frame.keyring;
    const bool is_encrypted = keyring != nullptr && !keyring->empty();
    if (!is_encrypted && !is_special_purpose(advertised.ip)) {
        config.log.warn("Binding to public address without encryption!", {{"address", advertised}});
    }
}

// Warns if our own address is outside the allowed networks, because members with the same list will
// refuse us. Config::validate() has already rejected the cases that could be detected before
// binding.
void warn_about_refusal(const EngineConfig& config, const SocketAddress& advertised) {
    const auto& allowed = config.endpoint.swim.allowed_networks;
    if (allowed && !allowed->empty() && !any_contains(*allowed, advertised.ip)) {
        config.log.warn("Our own address is in none of the allowed networks", {{"address", advertised}});
    }
}

void warn_about_family(const EngineConfig& config, const SocketAddress& bound,
                       const SocketAddress& advertised) {
    if (bound.ip.is_v4() && !advertised.ip.is_v4())
        config.log.warn(
            "Advertising the IPv6 address {address}, but bound to IPv4 only: others may not reach us",
            {{"address", advertised}});
}

void fit_streams(EngineConfig& config) {
    endpoint::StreamLimits& streams = config.endpoint.streams;
    const std::size_t wanted = streams.accepted_max;
    const std::size_t descriptors = os::descriptors_max();
    streams = fit_to_descriptors(streams, descriptors);
    if (streams.accepted_max == wanted) return;
    config.log.warn(
        "Accepting at most {streams} streams at a time: the process may open only {descriptors} files",
        {{"streams", streams.accepted_max}, {"descriptors", descriptors}});
}

struct BoundCarrier {
    std::unique_ptr<Carrier> carrier;
    SocketAddress bound;
};

Result<BoundCarrier> bind_carrier(const Strand& strand, const std::shared_ptr<Mailbox>& mailbox,
                                  EngineConfig& config) {
    if (config.bind.ip.is_unspecified())
        config.bind = listen_address(config.bind, config.advertise, host_addresses());
    const core::SwimConfig& swim = config.endpoint.swim;
    if (swim.detect_closed_ports &&
        (config.transport != nullptr || swim.disable_tcp_pings || swim.unreachable_first))
        config.log.warn(
            "detect_closed_ports has no effect with a transport, disable_tcp_pings or unreachable_first");
    wait_for_parent_to_free(strand, config.bind);
    std::size_t& connections_max = config.endpoint.streams.connections_max;
    connections_max = fit_connections(connections_max, os::descriptors_max());
    if (config.transport != nullptr) {
        auto carrier = std::make_unique<TransportCarrier>(
            std::move(config.transport), config.endpoint.streams, config.transport_packet_bytes, mailbox,
            Telemetry(config.log, config.metrics));
        const auto bound = carrier->bind(config.bind);
        if (!bound) return bound.error();
        return BoundCarrier{std::move(carrier), *bound};
    }
    auto sockets = bind_sockets(strand, config.bind);
    if (!sockets) return sockets.error();
    fit_streams(config);
    const SocketAddress bound = sockets->address;
    const std::size_t waiting_max = waiting_streams_max(config.endpoint.streams, os::descriptors_max());
    const std::size_t lingering_max = lingering_sockets_max(os::descriptors_max());
    auto carrier =
        std::make_unique<SocketCarrier>(strand, std::move(*sockets), waiting_max, lingering_max, config.log);
    if (swim.detect_closed_ports) carrier->report_refusals();
    return BoundCarrier{std::move(carrier), bound};
}

}  // namespace

Result<std::unique_ptr<Engine>> Engine::create(EngineConfig config, EngineListener& listener) {
    try {
        return AsioEngine::create(std::move(config), listener);
    } catch (const std::system_error& error) {  // Asio needs a few descriptors for itself
        return Error{Errc::bind_failed, "cannot wait for sockets: " + error.code().message()};
    }
}

// The members below refer to `context`, so it is declared first and destroyed last.
struct AsioEngine::Parts {
    explicit Parts(const std::optional<Executor>& given)
        : context(given ? nullptr : std::make_unique<OwnContext>()),
          strand(given ? Strand(given->scheduler().make_reactor(), Strand::Thread::applications)
                       : Strand(context->make_reactor(), Strand::Thread::ours)),
          mailbox(
              std::make_shared<Mailbox>(*strand, given ? std::nullopt : std::optional(context->executor()))),
          given_executor(given ? GivenExecutor::keep(*given) : nullptr) {}

    const std::unique_ptr<OwnContext> context;  // null on the application's executor
    std::optional<Strand> strand;               // absent after leave_context()
    const std::shared_ptr<Mailbox> mailbox;
    const std::shared_ptr<const GivenExecutor> given_executor;  // null with a thread of our own
    std::string node_name;
    Logger log;
    SocketAddress bound;
    endpoint::StreamLimits stream_limits;
    std::shared_ptr<const NodeClock> clock;
    std::shared_ptr<StepLoop> loop;
    std::unique_ptr<Timer> context_watch;  // null with a thread of our own
    std::unique_ptr<DirectSender> direct_sender;
    std::unique_ptr<Timer> tidy_up_timer;  // null without a `direct_sender`
    StandingOperation tidying_up;
    Metrics metrics;

    void add_direct_sender(const EngineConfig& config) {
        metrics = config.metrics;
        tidy_up_timer = strand->make_timer();
        direct_sender = std::make_unique<DirectSender>(
            config.endpoint, lingering_sockets_max(os::descriptors_max()),
            [this] { mailbox->post({.command = [this](std::error_code) { tidy_up(); }}); });
    }
    // Repeats itself while the direct sender has sockets. The handler need not own this object,
    // because the engine's thread does.
    void tidy_up() {
        if (loop->is_stopped() || !direct_sender->tidy_up(metrics)) return;
        const WaitHandler again{std::shared_ptr<void>(std::shared_ptr<void>(), this),
                                [](void* parts, int) { static_cast<Parts*>(parts)->tidy_up(); }};
        tidy_up_timer->wait_until(std::chrono::steady_clock::now() + std::chrono::milliseconds(10), again,
                                  &tidying_up);
    }

    void stop() {
        if (direct_sender != nullptr) {
            tidy_up();  // for the last counts
            tidy_up_timer->cancel();
        }
        loop->stop();
        if (context_watch != nullptr) context_watch->cancel();
        if (context != nullptr) context->release();
    }

    // Destroys all that belongs to the application's context. The engine may outlive that context,
    // because a table, a request or a handler on another executor may hold the last reference.
    void leave_context(WatchEnd end) {
        if (end == WatchEnd::context_destroyed) loop->abandon();
        loop->release_machine();
        context_watch.reset();
        strand.reset();
    }
};

Result<std::unique_ptr<Engine>> AsioEngine::create(EngineConfig config, EngineListener& listener) {
    auto parts = std::make_unique<Parts>(config.executor);
    // The application's Clock may stand still, and its Entropy expects calls on the node's thread.
    const bool sends_directly = !config.executor && config.transport == nullptr && config.clock == nullptr &&
                                config.entropy == nullptr;
    auto carrier = bind_carrier(*parts->strand, parts->mailbox, config);
    if (!carrier) return carrier.error();
    const auto advertised = advertise_address(config.advertise, carrier->bound, config.log);
    if (!advertised) return advertised.error();

    carrier->carrier->set_advertised(*advertised);
    parts->node_name = config.endpoint.local.name;
    parts->log = config.log;
    parts->bound = carrier->bound;
    parts->stream_limits = config.endpoint.streams;
    if (config.bind.port == 0)
        config.log.debug("Using dynamic bind port {port}", {{"port", carrier->bound.port}});
    config.endpoint.local.address = *advertised;
    config.endpoint.swim.default_port = carrier->bound.port;
    warn_about_plaintext(config, *advertised);
    warn_about_refusal(config, *advertised);
    warn_about_family(config, carrier->bound, *advertised);
    if (sends_directly) parts->add_direct_sender(config);
    parts->clock = std::make_shared<const NodeClock>(std::move(config.clock));
    parts->loop = std::make_shared<StepLoop>(
        StepLoop::Machine{*parts->strand, parts->mailbox, parts->clock, std::move(carrier->carrier)},
        std::move(config), listener);
    return std::unique_ptr<Engine>(new AsioEngine(std::move(parts)));
}

AsioEngine::AsioEngine(std::unique_ptr<Parts> parts) : parts_(std::move(parts)) {}

AsioEngine::~AsioEngine() {
    if (is_left_behind()) {
        abandon(std::move(parts_));
        abandon(std::move(thread_));
        return;
    }
    if (!thread_.joinable()) return;
    if (is_current_thread()) {
        thread_.detach();
    } else {
        thread_.join();
    }
}

const SocketAddress& AsioEngine::bound_address() const { return parts_->bound; }
const endpoint::StreamLimits& AsioEngine::stream_limits() const { return parts_->stream_limits; }

TimePoint AsioEngine::now() const { return parts_->clock->now(); }

Result<void> AsioEngine::start(const std::shared_ptr<void>& owner) {
    if (parts_->context != nullptr) return start_thread(owner);
    owner_ = owner;
    parts_->loop->start();  // safe outside the strand, because nothing runs on the strand yet
    parts_->context_watch =
        watch_context(*parts_->strand, [this, owner](WatchEnd end) { parts_->leave_context(end); });
    try {
        parts_->mailbox->post({.command = [loop = parts_->loop, owner](std::error_code) {
            loop->run_callbacks([&] {
                loop->open();
                loop->deliver();
            });
        }});
    } catch (const std::bad_alloc&) {
        parts_->context_watch->cancel();  // or the context would never run out of work
        throw;
    }
    return {};
}

Result<void> AsioEngine::start_thread(std::shared_ptr<void> owner) {
    std::promise<void> started;
    auto first_step = started.get_future();
    auto run = [this, started = std::move(started), keep_alive = std::move(owner)]() mutable {
        const EngineThread::Work at_work;
        current_engine = this;
        // The log is limited, because any peer may send messages that make a handler throw.
        LimitedLog log(std::move(parts_->log));
        const auto log_exception = [&](CallbackKind kind, std::string_view what) {
            log.renew_if_due(now());
            log.write(LogLevel::error, "a callback ({callback}) threw: {error}",
                      {{"callback", callback_name(kind)}, {"error", what}});
        };
        const LoggedExceptions logged(log_exception);
        parts_->loop->start();
        parts_->loop->open();
        started.set_value();
        parts_->loop->run_callbacks([&] { parts_->loop->deliver(); });
        parts_->context->run();
    };
    try {
        thread_ = memberlist::start_thread(parts_->node_name, std::move(run));
    } catch (const std::system_error& error) {
        return Error{error.code(), "cannot start the engine's thread: " + error.code().message()};
    }
    first_step.get();
    return {};
}

void AsioEngine::post(Completion<> command) {
    const auto run = [](void* target, Completion<>& posted) {
        StepLoop& loop = *static_cast<StepLoop*>(target);
        if (!loop.is_stopped()) return loop.run_callbacks([&] { posted({}); });
        const DeferredExceptions deferred(loop.given_executor());
        loop.refusals().refuse(std::move(posted));
    };
    // On the application's executor, the posted task keeps the engine's owner alive, and thereby
    // the StepLoop.
    const std::shared_ptr<void> owner = owner_.lock();
    Task task{owner != nullptr ? std::shared_ptr<StepLoop>(owner, parts_->loop.get()) : parts_->loop, run,
              std::move(command)};
    if (parts_->mailbox->post(std::move(task))) return;
    // NOLINTNEXTLINE(bugprone-use-after-move): a closed mailbox leaves the task alone.
    parts_->loop->refusals().refuse(std::move(task.command));
}

void AsioEngine::shutdown() {
    // Not left to the engine's thread: a callback there may wait for a lock that a sender holds.
    if (parts_->direct_sender != nullptr && !is_left_behind()) parts_->direct_sender->stop();
    post([parts = parts_.get()](const std::error_code& refused) {
        if (!refused) parts->stop();
    });
    if (must_not_wait() || parts_->context == nullptr || is_left_behind()) return;
    const std::lock_guard lock(thread_mutex_);
    if (thread_.joinable()) thread_.join();
}

// Also checks whether this thread runs our strand, because the strand may be running something
// other than a step, such as a coroutine of the application.
bool AsioEngine::must_not_wait() const { return is_current_thread() || EngineThread::is_current(); }

bool AsioEngine::is_current_thread() const {
    return parts_->context != nullptr ? current_engine == this : parts_->mailbox->is_running_in_this_thread();
}

std::shared_ptr<const GivenExecutor> AsioEngine::given_executor() const { return parts_->given_executor; }

DirectSender* AsioEngine::direct_sender() const { return parts_->direct_sender.get(); }

std::uint64_t AsioEngine::running_callback() const { return parts_->loop->running_callback(); }

bool AsioEngine::is_left_behind() const { return parts_->mailbox->is_left_behind(); }

void AsioEngine::step(Input input) { parts_->loop->step(input); }

Duration AsioEngine::time_in_callbacks() const { return parts_->loop->time_in_callbacks(); }

bool AsioEngine::has_unread_packets() const { return parts_->loop->has_unread_packets(); }

}  // namespace memberlist::net
