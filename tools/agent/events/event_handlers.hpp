// EventHandlers: runs the commands of --event-handler, one after the other, with what Serf's agents
// give them: variables that describe the event, and its data on standard input. What a command
// prints for a query is the answer.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "agent/events/event_filter.hpp"
#include "agent/system/shell_command.hpp"
#include "base/logger.hpp"
#include "memberlist/metrics.hpp"
#include "serf/serf.hpp"

namespace memberlist::agent {

// Thread-safe.
class EventHandlers {
public:
    // A command is killed after `timeout`. If that is zero, a command may take any time, and the
    // log warns of it after `warn_after`. `metrics` outlives this object.
    EventHandlers(std::vector<EventHandler> handlers, Duration timeout, Logger log, MetricsSink& metrics,
                  Duration warn_after = std::chrono::minutes(1));
    // Kills the running command, drops the queued events, and logs both.
    ~EventHandlers();
    EventHandlers(const EventHandlers&) = delete;
    EventHandlers& operator=(const EventHandlers&) = delete;

    // Replaces the handlers. A running command continues; queued events get the new handlers.
    void replace(std::vector<EventHandler> handlers);
    std::shared_ptr<const std::vector<EventHandler>> current() const;

    // Runs the commands for `event`, later, on a thread of its own. If too many events wait, drops
    // this one and says so.
    void handle(const serf::Serf& serf, const serf::Event& event);
    // Waits until all events are handled. Returns false if `end` came first.
    bool wait_until_idle(std::chrono::steady_clock::time_point end);
    // Kills the running command, and starts no other. Returns the earliest Lamport time among the
    // user events that have not been handled.
    std::optional<serf::LamportTime> stop();

private:
    struct Waiting {
        serf::Serf serf;
        serf::Event event;
        std::size_t bytes;
    };
    // A byte budget in the queue. Member events have their own, so that a flood of user events or
    // queries cannot crowd them out.
    struct Room {
        const char* events;
        std::size_t bytes = 0;
        std::size_t dropped = 0;  // Events dropped since the count was last logged.
    };

    Room& room_for(const serf::Event& event);
    void run(const std::stop_token& stop);
    bool run_all(Waiting& next, const std::stop_token& stop) const;
    bool run_one(ShellCommand command, Waiting& next, const std::stop_token& stop) const;
    void log_drops();

    const Duration timeout_;
    const Duration warn_after_;
    const Logger log_;
    MetricsSink& metrics_;
    mutable std::mutex mutex_;  // guards the members below
    std::shared_ptr<const std::vector<EventHandler>> handlers_;
    std::condition_variable_any changed_;
    std::deque<Waiting> waiting_;  // the first one is being handled
    Room members_{"member events"};
    Room others_{"user events and queries"};
    std::jthread thread_;
};

// Returns the environment and the input for a handler of `event`; the caller adds the command.
ShellCommand shell_command_for(const serf::Event& event, const std::string& ourselves,
                               const serf::Tags& tags);

}  // namespace memberlist::agent
