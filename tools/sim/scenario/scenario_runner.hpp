// ScenarioRunner: runs the statements of a scenario on a cluster and records a trace.
//
// The Auditor checks the protocol's rules at every step. Throws Unmet if an expectation fails or a
// statement cannot be carried out. Not thread-safe.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/checkers/findings.hpp"
#include "sim/cluster/auditor.hpp"
#include "sim/cluster/cluster.hpp"
#include "sim/cluster/sim_delegate.hpp"
#include "sim/scenario/scenario.hpp"
#include "sim/scenario/scenario_trace.hpp"

namespace memberlist::sim {

struct Unmet : std::runtime_error {
    using std::runtime_error::runtime_error;
};

// What to do with a key: add it to the keyring, make it the primary key, or remove it.
enum class KeyAct : std::uint8_t { add, use, remove };

class ScenarioRunner {
public:
    explicit ScenarioRunner(const ScenarioSetup& setup);

    // --- verbs ---
    void start(const std::string& name);
    void restart(const std::string& name, bool is_elsewhere);
    void crash(const std::string& name, bool power_off);
    void join(const std::string& name, const std::string& seed);
    void join_all();
    void leave(const std::string& name);
    void shutdown(const std::string& name);
    void update(const std::string& name, const std::string& meta);
    void pause(const std::string& name, std::optional<Duration> time);
    void resume(const std::string& name);
    void set_skew(const std::string& name, std::int64_t ppm) { cluster_.set_skew(name, ppm); }
    void change_key(const std::vector<std::string>& names, KeyAct act, std::uint8_t number);
    void run_for(Duration time);
    void run_until(const Condition& condition, Duration limit);
    // Calls `undo` after `time`.
    void later(Duration time, std::function<void()> undo) {
        cluster_.at(cluster_.now() + time, std::move(undo));
    }

    // --- expectations ---
    void expect_state(const std::string& observer, const std::string& subject,
                      std::optional<NodeState> state);
    void expect_members(const std::string& observer, std::size_t count);
    // Expects that the events that `observer` has reported about `subject` equal `wanted`. Who
    // suspects whom depends on luck, so suspicions and refutations count only if `wanted` has a
    // suspicion.
    void expect_reports(const std::string& observer, const std::string& subject, const History& wanted);
    // Expects that the calls, such as joins, that have ended on the node `name` equal `wanted`.
    void expect_calls(const std::string& name, const History& wanted);
    // Expects the counter named `what` to equal `wanted` or, without `wanted`, to be above zero.
    void expect_count(const std::string& what, std::optional<std::uint64_t> wanted);

    Cluster& cluster() { return cluster_; }
    ScenarioTrace& trace() { return trace_; }
    const Findings& findings() const { return findings_; }
    std::vector<std::string> started() const { return names_; }
    // Adds the counters as the last line of the trace.
    void sum_up();
    // Shuts all nodes down and checks that no operation or stream is left open.
    void end() { auditor_.shut_down_all(); }

    static const std::vector<std::string>& counters();

private:
    struct NodeRecord {
        std::shared_ptr<Keyring> keyring;
        std::unique_ptr<SimDelegate> delegate;
    };

    Cluster::Customize customize(const std::string& name);
    void require_running(const std::string& name) const;
    std::uint64_t count_of(const std::string& what) const;

    const ScenarioSetup setup_;
    Findings findings_;
    Cluster cluster_;
    Auditor& auditor_;
    ScenarioTrace trace_;
    std::vector<std::string> names_;
    std::map<std::string, NodeRecord> nodes_;
};

// Names a state or its absence: alive, suspect, dead, left, unknown.
std::string state_text(std::optional<NodeState> state);

}  // namespace memberlist::sim
