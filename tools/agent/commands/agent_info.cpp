#include "agent/commands/agent_info.hpp"

#include <sched.h>
#include <sys/utsname.h>

#include <fstream>
#include <limits>
#include <thread>

#include "memberlist/version.hpp"

namespace memberlist::agent {

namespace {

using Section = std::map<std::string, std::string>;

// The processors that this process may use.
unsigned usable_processors() {
    cpu_set_t usable;
    if (::sched_getaffinity(0, sizeof usable, &usable) != 0) return std::thread::hardware_concurrency();
    return static_cast<unsigned>(CPU_COUNT(&usable));
}

// Returns 0 without /proc.
unsigned thread_count() {
    std::ifstream status("/proc/self/status");
    unsigned count = 0;
    for (std::string name; status >> name; status.ignore(std::numeric_limits<std::streamsize>::max(), '\n')) {
        if (name == "Threads:") status >> count;
    }
    return count;
}

// Go: util.go runtimeStats. Some clients need every field, so threads stand in for goroutines.
Section runtime() {
    utsname system{};
    ::uname(&system);
    const std::string processors = std::to_string(usable_processors());
    return {{"os", "linux"},
            {"arch", system.machine},
            {"version", "memberlist for C++ " MEMBERLIST_VERSION},
            {"max_procs", processors},
            {"goroutines", std::to_string(thread_count())},
            {"cpu_count", processors}};
}

Section counters(const serf::Serf& serf, bool is_encrypted) {
    const serf::Stats stats = serf.stats();
    return {{"members", std::to_string(stats.members)},
            {"failed", std::to_string(stats.failed)},
            {"left", std::to_string(stats.left)},
            {"health_score", std::to_string(serf.memberlist().stats().health_score)},
            {"member_time", std::to_string(stats.member_time)},
            {"event_time", std::to_string(stats.event_time)},
            {"query_time", std::to_string(stats.query_time)},
            {"intent_queue", std::to_string(stats.queued_intents)},
            {"event_queue", std::to_string(stats.queued_events)},
            {"query_queue", std::to_string(stats.queued_queries)},
            {"encrypted", is_encrypted ? "true" : "false"},
            {"coordinate_resets", std::to_string(stats.coordinate_resets)}};
}

// Returns the command for each event, under Go's keys: "user:deploy", "member-join:" or "*:".
Section handlers_of(const std::vector<EventHandler>& handlers) {
    Section all;
    for (const EventHandler& handler : handlers) {
        for (const std::string& event : handler.filter.events)
            all[event.find(':') == std::string::npos ? event + ':' : event] = handler.command;
        if (handler.filter.events.empty()) all["*:"] = handler.command;
    }
    return all;
}

}  // namespace

std::map<std::string, std::map<std::string, std::string>> agent_info(const Controlled& node) {
    const serf::Tags tags = node.serf->tags();
    return {{"agent", {{"name", node.serf->memberlist().local_node().name}}},
            {"runtime", runtime()},
            {"serf", counters(*node.serf, node.keyring != nullptr)},
            {"tags", Section(tags.begin(), tags.end())},
            {"event_handlers", handlers_of(node.handlers())}};
}

}  // namespace memberlist::agent
