// Engine: runs one endpoint. AsioEngine runs it on sockets or on the application's transport, with
// its own thread or on the application's executor; src/testing runs it in a virtual network.
//
// The interface of net to other modules; it includes no Asio. Thread-safe except where noted.
#pragma once

#include <memory>
#include <optional>

#include "base/function_ref.hpp"
#include "endpoint/endpoint.hpp"
#include "memberlist/capabilities.hpp"
#include "memberlist/completion.hpp"
#include "memberlist/executor.hpp"
#include "net/resolver.hpp"

namespace memberlist {
class Transport;
}

namespace memberlist::net {

class DirectSender;
class GivenExecutor;

struct EngineConfig {
    std::optional<Executor> executor;        // absent: our own thread
    SocketAddress bind;                      // port 0: picks a free one
    std::optional<SocketAddress> advertise;  // absent: derived from the bound address
    // The engine fills in the addresses in `endpoint` once it has bound its sockets.
    endpoint::EndpointConfig endpoint;
    core::Questions questions;
    std::uint64_t random_seed = 0;
    Resolver::Lookup lookup;               // null: the system's resolver
    std::shared_ptr<Entropy> entropy;      // null: the system's
    std::shared_ptr<Clock> clock;          // null: the system's
    std::shared_ptr<Transport> transport;  // null: sockets
    std::size_t transport_packet_bytes = 65'535;
    Logger log;
    // The MetricsSink behind `metrics` must live until EngineListener::on_stopped().
    Metrics metrics;
};

// Called on the engine's thread, after the step that caused the report, in order. A slow listener
// delays the node.
struct EngineListener {
    virtual ~EngineListener() = default;
    // Called after each step, before the events and results of that step. `state` is valid only
    // during the call. `over_limit`: drops that `state` does not count, such as packets and streams
    // that a NodePort refused; the total since the start.
    virtual void on_step(const core::NodeContext& state, std::uint64_t over_limit) = 0;
    // Reports an event. `members` is the node's member table, which may already contain later
    // changes. It is valid only during the call.
    virtual void on_event(endpoint::Announce& announce, const core::MemberTable& members) = 0;
    virtual void on_finish(endpoint::Finish finish) = 0;
    // Reports what happened on a stream that stays open for many messages (endpoint::KeptStream).
    // Called only with EndpointConfig::keeps_streams, or after Endpoint::dial_kept().
    virtual void on_kept(endpoint::KeptReport& /*report*/) {}
    // The transport can never work again, so the node should shut down.
    virtual void on_transport_ended() {}
    // The engine has stopped. Only on_abandoned() may follow this call.
    virtual void on_stopped() = 0;
    // The application's context is being destroyed before the engine has done its last work. This
    // call replaces or follows on_stopped(). The listener must release the application's functions,
    // which may own the node, and call none: what they refer to may be gone.
    virtual void on_abandoned() {}
};

class Engine {
public:
    using Input = FunctionRef<void(endpoint::Endpoint& endpoint, TimePoint now, endpoint::Actions& out)>;

    // Binds the sockets or starts the transport. Fails with `bind_failed` or the transport's error;
    // nothing is left open then. `listener` and everything that `config` points to must outlive the
    // engine.
    static Result<std::unique_ptr<Engine>> create(EngineConfig config, EngineListener& listener);

    Engine() = default;
    // shutdown() must have been called.
    virtual ~Engine() = default;
    Engine(const Engine&) = delete;
    Engine& operator=(const Engine&) = delete;

    virtual const SocketAddress& bound_address() const = 0;
    // The configured limits on streams, lowered if the process may not open enough descriptors.
    virtual const endpoint::StreamLimits& stream_limits() const = 0;
    // The current time on the clock of all the node's TimePoints.
    virtual TimePoint now() const = 0;

    // Starts the thread, which keeps `owner` alive until it ends; on an executor, the context
    // does. Returns after the node's first step; its events are reported later. Fails only
    // if the system cannot create a thread.
    virtual Result<void> start(const std::shared_ptr<void>& owner) = 0;

    // Runs `command` on the engine's thread. If the engine has stopped, calls it with
    // `shutting_down`, possibly on the calling thread.
    virtual void post(Completion<> command) = 0;

    // Stops accepting, ends all operations, closes the sockets, and waits until the thread has
    // ended. On an executor, or if must_not_wait(), it only requests this and returns. Idempotent.
    virtual void shutdown() = 0;

    // Whether the calling thread works for any engine of the process, or currently runs this
    // engine's strand.
    virtual bool must_not_wait() const = 0;

    // Whether a fork has left the engine's thread in the parent. The engine then refuses every
    // command, and makes no more reports, not even on_stopped().
    virtual bool is_left_behind() const { return false; }

    // Whether the engine runs only while the application runs a context.
    bool is_on_executor() const { return given_executor() != nullptr; }
    // The executor of that context, or null.
    virtual std::shared_ptr<const GivenExecutor> given_executor() const { return nullptr; }

    // Sends reliable messages without the engine's thread. Null unless the engine has a thread of
    // its own, and the system's sockets, clock and entropy.
    virtual DirectSender* direct_sender() const { return nullptr; }

    // A number that is the same for as long as one callback runs, and zero while none does.
    virtual std::uint64_t running_callback() const { return 0; }

    // Whether the engine makes progress while the calling thread waits. If not, the waiting thread
    // must drive it with run_until().
    virtual bool runs_by_itself() const = 0;
    virtual void run_until(FunctionRef<bool()> is_done) = 0;

    // --- on the engine's thread only, from a posted command ---

    // Runs one step: passes the endpoint to `input` and reports what it announces before returning.
    virtual void step(Input input) = 0;
    // The time that the application's callbacks have taken so far in the current command or, during
    // a report, in the step that caused it.
    virtual Duration time_in_callbacks() const { return Duration::zero(); }
    // Whether packets wait in the node's socket.
    virtual bool has_unread_packets() const { return false; }
};

}  // namespace memberlist::net
