// A running agent has two parts: AgentProcess, which is the same for every agent, and AgentNode,
// which is either a plain memberlist node or a Serf node.
#pragma once

#include <atomic>
#include <memory>
#include <thread>
#include <vector>

#include "agent/commands/commands.hpp"
#include "agent/events/event_feed.hpp"
#include "agent/events/event_printer.hpp"
#include "agent/node/agent_readiness.hpp"
#include "agent/node/peer_list.hpp"
#include "agent/node/peer_observations.hpp"
#include "agent/options/keys_file.hpp"
#include "agent/options/options.hpp"
#include "base/logger.hpp"

namespace memberlist::agent {

// Thread-safe.
class AgentProcess {
public:
    // Create it before the first thread starts, because it blocks signals. Sets the log, the
    // metrics and the admission policy in `options.config`.
    explicit AgentProcess(Options& options);

    // Passes an event of memberlist or Serf to the readiness check, the printer, the event feed and
    // the peer observations. `members` is how many members this node lists after the event.
    template <class AnyEvent>
    void report(const AnyEvent& event, std::size_t members) {
        readiness.on_event(event, members);
        if (is_own_seed(std::get_if<SeedsTried>(&event))) return;
        events.print(event, members);
        feed.on_event(event, members);
        peers->on_event(event);
    }
    // Returns the parts of the commands' context that plain nodes and Serf nodes have in common.
    CommandContext control(const Memberlist& list, const Options& options);

    /// The lowest level that is printed on standard error. The node's own log level may be lower.
    std::atomic<LogLevel> log_level;
    const std::shared_ptr<StopRequest> stop_request;
    const std::shared_ptr<CollectedMetrics> metrics = std::make_shared<CollectedMetrics>();
    EventPrinter events;
    EventFeed feed;
    AgentReadiness readiness;
    const std::shared_ptr<PeerObservations> peers = std::make_shared<PeerObservations>();
    PeerList peer_list;
    /// Only with --keys-file, and only for the thread of SIGHUP.
    std::optional<KeysFile> keys_file;

private:
    // Whether a join has found that all seeds are this node itself, which is no failure. Logs that
    // once.
    bool is_own_seed(const SeedsTried* tried);

    const Logger log_;
    std::atomic<bool> has_noted_own_seed_ = false;
};

// The agent calls these functions in the order of their declaration. The exceptions are reload()
// and reconfigure(), which SIGHUP calls on another thread, any number of times.
class AgentNode {
public:
    virtual ~AgentNode() = default;

    virtual Result<CommandContext> start() = 0;
    // Begins the work that only this kind of node has, and returns its threads.
    virtual std::vector<std::jthread> serve(const CommandContext& node) = 0;
    // Rereads the files that only this kind of node has.
    virtual void reload(const CommandContext& node) = 0;
    // Takes over the tags and handlers of `fresh`. After an error, nothing has changed.
    virtual Result<void> reconfigure(const CommandContext& /*node*/, const Options& /*fresh*/) { return {}; }
    // Fails only if the cluster may have missed the leave. What the node has given up is logged.
    virtual Result<void> leave() = 0;
    // Returns `failure` if the node had to stop.
    virtual ExitCode shut_down() = 0;
};

// The arguments must outlive the node.
std::unique_ptr<AgentNode> make_plain_node(const Options& options, AgentProcess& process);
std::unique_ptr<AgentNode> make_serf_node(Options& options, AgentProcess& process);

inline constexpr std::chrono::seconds plain_leave_timeout{5};
// The longest time that leave() and shut_down() of a Serf node take.
Duration serf_stop_timeout(const Options& options);

}  // namespace memberlist::agent
