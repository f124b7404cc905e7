#include "sim/joins/join_watcher.hpp"

#include <algorithm>
#include <array>

#include "base/seconds.hpp"

namespace memberlist::sim {

namespace {

// The reasons for which joining an address can fail. Over a range of simulated seeds, each reason
// must occur at least once.
constexpr std::array<std::pair<Errc, const char*>, 7> counted_failures{{
    {Errc::join_refused, "refusals"},
    {Errc::own_address, "own addresses"},
    {Errc::timed_out, "timeouts"},
    {Errc::stream_closed, "hang-ups"},
    {Errc::decrypt_failed, "other keys"},
    {Errc::resolve_failed, "failed lookups"},
    {Errc::operation_canceled, "cancellations"},
}};

}  // namespace

JoinWatcher::JoinWatcher(World& world, Findings& findings, bool keeps_trace)
    : world_(world), checker_(findings), keeps_trace_(keeps_trace) {
    world_.add_observer(*this);
    counts_ = {{"joined addresses", 0}, {"background joins", 0}, {"foundings after a delay", 0}};
    for (const auto& [code, name] : counted_failures) counts_[name] = 0;
}

void JoinWatcher::on_join(OpId operation, Duration timeout) {
    if (timeout > Duration::zero()) deadlines_[operation] = world_.now() + timeout;
}

void JoinWatcher::note(HostId host, const std::string& text) {
    if (!keeps_trace_) return;
    trace_ += std::to_string(to_seconds(world_.now().time_since_epoch())) + " " + world_.host(host).name +
              " " + text + "\n";
}

void JoinWatcher::on_log(HostId host, const LogRecord& record) {
    if (keeps_trace_) note(host, "[" + std::string(log_level_name(record.level)) + "] " + render(record));
}

void JoinWatcher::on_boot(HostId host, const endpoint::EndpointConfig& config) {
    processes_[host] = {.started = world_.now(),
                        .founding_delay = config.founding_delay,
                        .wait_until_ready = config.first_wait_until_ready};
}

void JoinWatcher::on_action(HostId host, const endpoint::Action& action, BytesView) {
    if (const auto* finish = std::get_if<endpoint::Finish>(&action)) return on_finish(host, *finish);
    if (const auto* dial = std::get_if<endpoint::Connect>(&action); dial != nullptr && keeps_trace_)
        return note(host, "dials " + dial->to.to_string());
    const auto* announce = std::get_if<endpoint::Announce>(&action);
    const auto* tried = announce == nullptr ? nullptr : std::get_if<SeedsTried>(&announce->event);
    if (tried == nullptr) return;
    ++counts_["background joins"];
    note(host, "has tried its seeds: " + tried->error.message());
    on_summary(host, tried->summary, tried->error);
    const auto is_elsewhere = [](const SeedFailure& failure) {
        return failure.error.code != Errc::own_address;
    };
    if (tried->summary.joined == 0 && std::ranges::any_of(tried->summary.failures(), is_elsewhere))
        processes_[host].missed_seeds_at = world_.now();
}

void JoinWatcher::on_finish(HostId host, const endpoint::Finish& finish) {
    if (finish.operation == processes_[host].wait_until_ready && !finish.error.code) return on_ready(host);
    note(host, "ends call " + std::to_string(static_cast<std::uint64_t>(finish.operation)) + ": " +
                   finish.error.message());
    if (!finish.join.seeds.empty()) on_summary(host, finish.join, finish.error);
    const Host& where = world_.host(host);
    const auto deadline = deadlines_.extract(finish.operation);
    // A paused process notices a deadline only when it resumes.
    if (deadline && !where.is_paused)
        checker_.on_end(where.name, world_.now() - std::max(deadline.mapped(), where.resumed_at));
}

void JoinWatcher::on_ready(HostId host) {
    note(host, "is ready");
    Process& process = processes_[host];
    process.is_ready = true;
    const bool is_alone = world_.process(host).members().size() == 1;
    const bool has_founded = is_alone && process.missed_seeds_at == world_.now();
    if (!has_founded) return;
    if (process.founding_delay > Duration::zero()) ++counts_["foundings after a delay"];
    checker_.on_founding(world_.host(host).name, world_.now() - process.started, process.founding_delay);
}

void JoinWatcher::on_summary(HostId host, const JoinSummary& summary, const Error& error) {
    checker_.on_summary(world_.host(host).name, summary, error);
    counts_["joined addresses"] += summary.joined;
    for (const SeedOutcome& outcome : summary.seeds) {
        for (const SocketAddress& address : outcome.joined) note(host, "  joined " + address.to_string());
    }
    for (const SeedFailure& failure : summary.failures()) {
        note(host, "  failed " + failure.message());
        for (const auto& [code, name] : counted_failures) {
            if (failure.error.code == code) ++counts_[name];
        }
    }
}

}  // namespace memberlist::sim
