#include "sim/joins/join_run.hpp"

#include <array>
#include <deque>

#include "base/plain_text.hpp"
#include "base/seconds.hpp"
#include "sim/chaos/convergence_bound.hpp"
#include "sim/cluster/agreement.hpp"
#include "sim/joins/join_site.hpp"
#include "sim/joins/join_watcher.hpp"

namespace memberlist::sim {

namespace {

// The reason, if any, why a process and the other nodes do not accept each other.
enum class Misfit : std::uint8_t { none, other_key, other_label, refuses_merges, refuses_members };
constexpr std::array misfit_names{"fitting", "with another key", "with another label", "refusing merges",
                                  "refusing members"};

struct JoiningNode final : AdmissionPolicy {
    std::error_code on_alive(const Node& peer) override {
        return refusal_if(misfit == Misfit::refuses_members && peer.name != name);
    }
    std::error_code on_merge(std::span<const Node>) override {
        return refusal_if(misfit == Misfit::refuses_merges);
    }
    static std::error_code refusal_if(bool refuses) {
        return refuses ? std::make_error_code(std::errc::permission_denied) : std::error_code{};
    }

    HostId host{};
    std::string name;
    // This field and `has_left` describe the node's current process, and are reset at each boot.
    Misfit misfit = Misfit::none;
    bool has_left = false;
    std::uint32_t boots = 0;
};

std::string seeds_text(const std::vector<std::string>& seeds) { return "[" + joined(seeds, ", ") + "]"; }

class JoinRun {
public:
    JoinRun(const RunPlan& plan, bool keeps_trace)
        : plan_(plan),
          swarm_(swarm_of(plan)),
          rng_(plan.seed * 77'003 + 19),
          cluster_(Seed{plan.seed * 3 + 2}, Recording::counts_only),
          auditor_(cluster_.audit(findings_)),
          watcher_(cluster_.world(), findings_, keeps_trace),
          site_(cluster_, static_cast<std::uint32_t>(plan.nodes), Rng(rng_.next())) {}

    RunResult run();

private:
    bool one_in(std::uint64_t count) { return rng_.below(count) == 0; }
    // Draws a time of up to `longest`. The upper limit is first halved 0 to 9 times, so that short
    // times are as common as long ones.
    Duration draw_time(Duration longest) { return 1us + rng_.below(longest / (1 << rng_.below(10))); }
    Duration chaos_time() const { return tick * static_cast<Duration::rep>(plan_.ticks); }
    const Host& host_of(const JoiningNode& node) const { return cluster_.world().host(node.host); }
    bool can_act(const JoiningNode& node) const {
        return host_of(node).is_running() && !host_of(node).is_paused;
    }

    void configure();
    void run_chaos();
    void boot(JoiningNode& node, Misfit misfit);
    void boot_later(JoiningNode& node, Duration delay);
    void later(JoiningNode& node, Duration delay, std::function<void()> call);
    void act(JoiningNode& node);
    void join(JoiningNode& node);
    void leave(JoiningNode& node);
    void crash(JoiningNode& node);
    void disturb(JoiningNode& node);
    void repair();
    void run_calm();
    std::string unmet_in_calm() const;

    const RunPlan& plan_;
    Swarm swarm_;
    Rng rng_;
    // Declared before `cluster_` so that it outlives the processes, which use these objects as
    // their AdmissionPolicy.
    std::deque<JoiningNode> nodes_;
    Findings findings_;
    Cluster cluster_;
    Auditor& auditor_;
    JoinWatcher watcher_;
    JoinSite site_;
    std::vector<std::string> common_seeds_;
    // On average, one in this many boots starts a process that is incompatible with the others (see
    // Misfit). Zero means never.
    std::uint64_t boots_per_misfit_ = 0;
    bool is_calm_ = false;
    RunResult result_;
};

RunResult JoinRun::run() {
    configure();
    run_chaos();
    if (findings_.empty()) run_calm();
    result_.findings = findings_.list();
    result_.hash = cluster_.world().effects_hash();
    result_.events = cluster_.world().events();
    result_.join_counts = watcher_.counts();
    result_.join_trace = "# " + swarm_.to_string() + "\njoins seed " + std::to_string(plan_.seed) +
                         " nodes " + std::to_string(plan_.nodes) + " ticks " + std::to_string(plan_.ticks) +
                         "\n" + watcher_.trace();
    return result_;
}

void JoinRun::configure() {
    constexpr std::array<Duration, 4> rejoin_intervals{0s, 2s, 10s, 1min};
    endpoint::EndpointConfig& config = swarm_.config;
    config.swim.default_port = site_.port();
    config.seed_rejoin_interval = rejoin_intervals[rng_.below(rejoin_intervals.size())];
    if (one_in(2)) config.founding_delay = rng_.below(Duration(20s));
    if (one_in(5)) config.swim.heal_interval = 0s;
    config.swim.unreachable_first = one_in(8);
    if (one_in(3)) config.streams.join_parallel = 1 + rng_.below(2);
    if (one_in(8)) config.streams.seed_addresses_max = 1 + rng_.below(3);
    common_seeds_ = site_.draw_seeds();
    boots_per_misfit_ = one_in(3) ? 0 : 3 + rng_.below(6);

    LinkProfile& link = cluster_.network().profile();
    if (one_in(3)) {
        link = swarm_.chaos;
    } else {
        link.delay = draw_time(100ms);
        link.jitter = draw_time(20ms);
    }
    if (one_in(6)) link.loss_ppm = 1'000'000;  // a firewall lets only streams through
    cluster_.hash_logs_and_readiness();
}

// --- chaos ---------------------------------------------------------------------------------------

void JoinRun::run_chaos() {
    constexpr Duration time_per_act = 8s;  // the average time between two actions of one node
    const Duration start_spread = draw_time(chaos_time());
    for (std::uint32_t i = 0; i < plan_.nodes; ++i) {
        JoiningNode& node = nodes_.emplace_back();
        node.host = HostId{i};
        node.name = host_of(node).name;
        boot_later(node, rng_.below(start_spread));
        for (auto acts = rng_.below(static_cast<std::uint64_t>(2 * chaos_time() / time_per_act) + 1);
             acts > 0; --acts) {
            cluster_.at(cluster_.now() + rng_.below(chaos_time()), [this, &node] {
                if (can_act(node)) act(node);
            });
        }
    }
    cluster_.run_until([this] { return !findings_.empty(); }, chaos_time());
}

void JoinRun::boot(JoiningNode& node, Misfit misfit) {
    node.misfit = misfit;
    node.has_left = false;
    ++node.boots;
    cluster_.restart(node.name, [&](endpoint::EndpointConfig& config, core::Questions& questions) {
        swarm_.configure(config, rng_);
        Bytes key = swarm_.key;
        if (misfit == Misfit::other_key) key = key.empty() || one_in(2) ? Bytes(16, 0) : Bytes();
        if (!key.empty()) config.frame.keyring = *Keyring::create(key);
        if (misfit == Misfit::other_label) config.frame.label = "other";
        if (!one_in(8)) config.seeds = one_in(4) ? site_.draw_seeds() : common_seeds_;
        questions.admission = &node;
        watcher_.note(node.host, "starts at " + config.local.address.to_string() + ", " +
                                     misfit_names[static_cast<std::size_t>(misfit)] + ", with the seeds " +
                                     seeds_text(config.seeds));
    });
}

void JoinRun::boot_later(JoiningNode& node, Duration delay) {
    cluster_.at(cluster_.now() + delay, [this, &node] {
        if (is_calm_) return;
        const bool is_misfit = boots_per_misfit_ > 0 && one_in(boots_per_misfit_);
        boot(node, is_misfit ? static_cast<Misfit>(1 + rng_.below(misfit_names.size() - 1)) : Misfit::none);
        if (one_in(3)) join(node);
        if (one_in(4)) cluster_.begin(node.name, endpoint::WaitUntilReady{draw_time(30s)});
    });
}

// Runs `call` after `delay`, unless the node's current process has ended or is paused by then, or
// the phase with faults is over.
void JoinRun::later(JoiningNode& node, Duration delay, std::function<void()> call) {
    cluster_.at(cluster_.now() + delay, [this, &node, boots = node.boots, call = std::move(call)] {
        if (!is_calm_ && node.boots == boots && can_act(node)) call();
    });
}

void JoinRun::act(JoiningNode& node) {
    switch (rng_.below(10)) {
        case 0:
        case 1: return crash(node);
        case 2: return leave(node);
        case 3: return disturb(node);
        case 4: cluster_.begin(node.name, endpoint::WaitUntilReady{draw_time(30s)}); return;
        default: return join(node);
    }
}

void JoinRun::join(JoiningNode& node) {
    // Some timeouts last a few seconds, so that they expire while the join waits for gossip to
    // spread the node's record.
    const Duration timeout = one_in(4) ? 0s : one_in(2) ? draw_time(20s) : rng_.below(Duration(3s));
    const bool is_rejoin = one_in(8);
    const std::vector<std::string> seeds = one_in(4) ? common_seeds_ : site_.draw_seeds();
    // Progress reports reach the application through a callback, not as an action, so the World's
    // hash of effects would miss them. Logging them adds them to that hash.
    const auto on_progress = [log = cluster_.world().hashing_logger(node.host)](const JoinSummary& summary) {
        log.info("a join in progress has joined {joined}", {{"joined", summary.joined}});
        for (const SeedFailure& failure : summary.failures()) {
            const Error whole(failure.error.code, failure.message());
            log.info("a join in progress has not joined {error}", {{"error", whole}});
        }
    };
    watcher_.note(node.host, (is_rejoin ? "rejoins" : "joins " + seeds_text(seeds)) + " with a timeout of " +
                                 std::to_string(to_seconds(timeout)) + " s");
    node.has_left = false;
    const OpId operation = is_rejoin ? cluster_.begin(node.name, endpoint::Rejoin{timeout, on_progress})
                                     : cluster_.begin(node.name, endpoint::Join{seeds, timeout, on_progress});
    watcher_.on_join(operation, timeout);
    if (one_in(6))
        later(node, draw_time(2s), [this, &node, operation] { cluster_.cancel(node.name, operation); });
}

void JoinRun::leave(JoiningNode& node) {
    watcher_.note(node.host, "leaves");
    node.has_left = true;
    cluster_.begin(node.name, endpoint::AnnounceLeave{5s});
    later(node, draw_time(20s), [this, &node] { one_in(2) ? join(node) : crash(node); });
}

void JoinRun::crash(JoiningNode& node) {
    watcher_.note(node.host, "stops");
    switch (rng_.below(3)) {
        case 0: cluster_.kill(node.name); break;
        case 1: cluster_.power_off(node.name); break;
        default: cluster_.shutdown(node.name);
    }
    // With `unreachable_first`, the others keep a crashed member's name and address until the
    // application confirms its death. So the node may move only without that setting.
    const bool may_move = !swarm_.config.swim.unreachable_first;
    if (may_move && one_in(6)) cluster_.world().move(node.host, site_.unused_address());
    boot_later(node, one_in(2) ? draw_time(5s) : rng_.below(Duration(40s)));
}

void JoinRun::disturb(JoiningNode& node) {
    const Duration time = rng_.below(Duration(25s));
    const bool is_pause = one_in(3);
    watcher_.note(node.host, (is_pause ? "is paused for " : "is cut off for ") +
                                 std::to_string(to_seconds(time)) + " s");
    if (is_pause) return cluster_.pause(node.name, for_(time));
    cluster_.block_inbound(node.name, for_(time));
    cluster_.block_outbound(node.name, for_(time));
}

// --- calm ----------------------------------------------------------------------------------------

void JoinRun::repair() {
    is_calm_ = true;
    cluster_.network().profile() = swarm_.calm;
    cluster_.heal();
    for (JoiningNode& node : nodes_) {
        cluster_.resume(node.name);
        const bool needs_restart = node.has_left || node.misfit != Misfit::none;
        if (cluster_.runs(node.name) && needs_restart) cluster_.shutdown(node.name);
        if (!cluster_.runs(node.name)) boot(node, Misfit::none);
    }
}

std::string JoinRun::unmet_in_calm() const {
    for (const JoiningNode& node : nodes_) {
        if (!watcher_.is_ready(node.host)) return node.name + " is not ready";
    }
    return disagreement(cluster_.world(), Agreement::on_members);
}

void JoinRun::run_calm() {
    constexpr Duration join_interval = 5s;
    repair();
    const TimePoint began = cluster_.now();
    result_.calm_bound = convergence_bound({.nodes = plan_.nodes,
                                            .swim = swarm_.config.swim,
                                            .stream_timeout = swarm_.config.streams.timeout,
                                            .chaos = chaos_time(),
                                            .join_interval = join_interval,
                                            .seed_rejoin_interval = swarm_.config.seed_rejoin_interval});
    cluster_.run_for(join_interval);
    while (findings_.empty()) {
        result_.calm_needed = cluster_.now() - began;
        const std::string unmet = unmet_in_calm();
        if (unmet.empty()) break;
        if (result_.calm_needed > result_.calm_bound) findings_.add("convergence", unmet);
        // The nodes join one at a time, because n0 may be limited to one push/pull at once.
        for (const JoiningNode& node : nodes_) {
            cluster_.join(node.name, {node.name == "n0" ? "n1" : "n0"});
            cluster_.run_for(join_interval / static_cast<Duration::rep>(nodes_.size()));
        }
    }
    auditor_.shut_down_all();
}

}  // namespace

RunResult run_joins(const RunPlan& plan, bool keeps_trace) { return JoinRun(plan, keeps_trace).run(); }

}  // namespace memberlist::sim
