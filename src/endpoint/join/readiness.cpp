#include "endpoint/join/readiness.hpp"

#include "base/backoff.hpp"

namespace memberlist::endpoint {

namespace {

// During a rollout, seeds hang up or refuse us for a moment without being at fault.
constexpr int probe_timeouts_until_warning = 20;

// Why the node is not ready, and what to do. Empty if the error of the failed join explains enough.
std::string_view cause_and_remedy(ReadyVerdict verdict) {
    switch (verdict) {
        case ReadyVerdict::outvoted:
            return "at least as many seeds refuse it as it lists members; give it the same key and label as "
                   "its seeds, and a name of its own; if they run Serf or Consul, join as such a node";
        case ReadyVerdict::needs_member_list:
            return "it has heard of members only by gossip, and none has listed it; check that it can reach "
                   "them and its seeds over TCP";
        case ReadyVerdict::may_not_found:
            return "a seed hangs up without an answer, so it founds no cluster; give it the same label as "
                   "its seeds, or start the first seed of the list";
        case ReadyVerdict::ready:
        case ReadyVerdict::not_joined:
        case ReadyVerdict::awaits_seeds: break;
    }
    return {};
}

}  // namespace

Readiness::Readiness(const EndpointConfig& config, const core::NodeContext& node, const Joins& joins)
    : node_(node),
      joins_(joins),
      verdict_(config.seeds.empty() ? ReadyVerdict::ready : ReadyVerdict::not_joined) {
    if (config.first_wait_until_ready) await(*config.first_wait_until_ready);
}

void Readiness::update(TimePoint now, Actions& out) {
    if (verdict_ != ReadyVerdict::ready) decide(now);
    if (verdict_ == ReadyVerdict::ready) end_all(Errc::ok, out);
}

void Readiness::decide(TimePoint now) {
    ReadyFacts facts = joins_.ready_facts(node_.members);
    // A join that has ended without an address to dial counts as a dial.
    if (!first_dial_ && (joins_.has_dialed() || facts.seed_status != SeedStatus::untried)) first_dial_ = now;
    // We count ourselves even after a leave.
    facts.members = node_.members.live_count() + (node_.self_member().is_gone() ? 1 : 0);
    facts.has_member_list = node_.has_member_list;
    if (first_dial_) facts.since_first_dial = now - *first_dial_;
    verdict_ = decide_ready(facts, node_.config.probe_timeout);
    awaits_seeds_until_.reset();
    if (!first_dial_) return;
    if (verdict_ == ReadyVerdict::awaits_seeds)
        awaits_seeds_until_ = *first_dial_ + wait_for(facts.open_seed, node_.config.probe_timeout);
    warn_if_stuck(now - *first_dial_);
}

void Readiness::warn_if_stuck(Duration since_first_dial) {
    const std::string_view cause = cause_and_remedy(verdict_);
    if (cause.empty() || verdict_ == last_warning_ || node_.is_leaving) return;
    if (since_first_dial < probe_timeouts_until_warning * node_.config.probe_timeout) return;
    last_warning_ = verdict_;
    // The log would shorten a plain string, as it does with names, but prints an Error whole.
    const Error whole(Errc::join_failed, std::string(cause));
    node_.log.warn("this node is not ready: {cause}", {{"cause", whole}});
}

// The members are asked in turn, because gossip may have named a member that has failed since.
std::optional<core::StartPushPull> Readiness::take_request_for_members(TimePoint now) {
    if (verdict_ != ReadyVerdict::needs_member_list || node_.is_leaving || now < next_request_for_members_)
        return std::nullopt;
    const auto live = node_.members.live();
    std::size_t turn = requests_for_members_++ % (live.size() - 1);
    next_request_for_members_ =
        now + Backoff{.first = node_.config.probe_timeout}.after(requests_for_members_);
    for (const core::MemberId id : live) {
        if (id == node_.self || turn-- > 0) continue;
        return core::StartPushPull{node_.members[id].address(), std::string(node_.members[id].name())};
    }
    return std::nullopt;
}

void Readiness::end(OpId operation, Errc reason, Actions& out) {
    if (!waiting_.contains(operation)) return;
    Error error = reason;
    if (reason == Errc::timed_out) {
        error.detail = "timed out: this node has not joined its seeds yet";
        if (const std::string_view cause = cause_and_remedy(verdict_); !cause.empty())
            error.detail.append(": ").append(cause);
    }
    out.push(Finish{.operation = operation, .error = std::move(error)});
    waiting_.erase(operation);
}

void Readiness::on_shutdown(Actions& out) {
    next_request_for_members_ = TimePoint::max();
    end_all(Errc::shutting_down, out);
}

void Readiness::end_all(Errc reason, Actions& out) {
    while (!waiting_.empty()) end(*waiting_.begin(), reason, out);
}

}  // namespace memberlist::endpoint
