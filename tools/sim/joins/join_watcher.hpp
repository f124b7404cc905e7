// JoinWatcher: follows the joins and the readiness of all nodes, shows them to the JoinChecker, and
// counts their outcomes. It sees only what an application would see. Not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "sim/checkers/join_checker.hpp"
#include "testing/world/world.hpp"

namespace memberlist::sim {

class JoinWatcher final : public Observer {
public:
    // Begins to observe `world`. `world` and `findings` must outlive this object.
    JoinWatcher(World& world, Findings& findings, bool keeps_trace);

    // Call it when the join `operation` has just begun. A `timeout` of zero means no limit.
    void on_join(OpId operation, Duration timeout);
    // Adds a line about `host` to trace(), if `keeps_trace` was set.
    void note(HostId host, const std::string& text);

    bool is_ready(HostId host) const { return processes_.at(host).is_ready; }
    const std::map<std::string, std::uint64_t>& counts() const { return counts_; }
    const std::string& trace() const { return trace_; }

    void on_boot(HostId host, const endpoint::EndpointConfig& config) override;
    void on_action(HostId host, const endpoint::Action& action, BytesView datagram) override;
    void on_log(HostId host, const LogRecord& record) override;

private:
    struct Process {
        TimePoint started{};
        Duration founding_delay{};
        std::optional<OpId> wait_until_ready;
        bool is_ready = false;
        // When the node last tried its seeds in the background and joined nobody, although at least
        // one seed did not lead back to the node itself.
        std::optional<TimePoint> missed_seeds_at{};
    };

    void on_finish(HostId host, const endpoint::Finish& finish);
    void on_ready(HostId host);
    void on_summary(HostId host, const JoinSummary& summary, const Error& error);

    World& world_;
    JoinChecker checker_;
    const bool keeps_trace_;
    std::map<HostId, Process> processes_;
    std::map<OpId, TimePoint> deadlines_;  // the deadlines of the joins passed to on_join()
    std::map<std::string, std::uint64_t> counts_;
    std::string trace_;
};

}  // namespace memberlist::sim
