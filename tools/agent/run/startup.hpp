// Startup and reporting, shared by agents with and without --serf.
#pragma once

#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "agent/events/event_feed.hpp"
#include "agent/events/event_printer.hpp"
#include "agent/http/control_server.hpp"
#include "agent/http/http_server.hpp"
#include "agent/node/peer_list.hpp"
#include "agent/node/peer_observations.hpp"
#include "agent/node/readiness.hpp"
#include "agent/options/options.hpp"
#include "agent/system/stop_request.hpp"
#include "memberlist/status.hpp"

namespace memberlist::agent {

// Time for the last events to be written.
inline constexpr std::chrono::seconds output_timeout{1};

// What every agent has besides its node: signals, the log and other output.
struct AgentProcess {
    // Create it before the first thread starts, because it blocks signals. Sets the log, the
    // metrics and the admission policy in `options.config`. `stop_limit`: see watch_stop_signals().
    AgentProcess(Options& options, Duration stop_limit);

    const std::shared_ptr<StopRequest> stop_request;
    const std::shared_ptr<CollectedMetrics> metrics = std::make_shared<CollectedMetrics>();
    EventPrinter events;
    EventFeed feed;
    Readiness readiness;
    const std::shared_ptr<PeerObservations> peers = std::make_shared<PeerObservations>();
    PeerList peer_list;
};

// Returns null if there is to be no control socket. A usual path that cannot be used only costs the
// socket.
Result<std::unique_ptr<ControlServer>> open_control(const Options& options, Controlled node);

// Returns null without --http.
Result<std::unique_ptr<HttpServer>> open_http(const Options& options, Controlled node);

// Returns why the node could not be created. Names the option that was given, where the library
// names a field of its configuration.
std::string explain_refusal(const Error& error, const Options& options);

// Reports why the node could not be created and returns the exit code.
ExitCode refuse(const Error& error, const Options& options);

// Reads --keys-file again, and says whether that worked.
void reread_keys(const Options& options, EventPrinter& events);

// Starts the threads that print the members and the counters, on SIGUSR1 and as --stats-every says,
// and that call `on_hangup` on SIGHUP. The first three arguments must outlive the threads.
std::vector<std::jthread> start_reporting(const Memberlist& list, const Options& options,
                                          AgentProcess& process, std::function<void()> on_hangup);

// Waits until the last events are written, for at most `output_timeout`. Returns the exit code.
// `left`: the result of the leave.
ExitCode finish(AgentProcess& process, const Result<void>& left);

}  // namespace memberlist::agent
