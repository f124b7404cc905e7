#include "endpoint/readiness.hpp"

namespace memberlist::endpoint {

Readiness::Readiness(const EndpointConfig& config, const core::NodeContext& node, const JoinOperations& joins)
    : node_(node), joins_(joins), is_ready_(config.seeds.empty()) {
    if (config.first_wait_until_ready) await(*config.first_wait_until_ready);
}

void Readiness::start(TimePoint now) {
    if (!is_ready_) hears_all_seeds_until_ = now + node_.config.probe_timeout;
}

bool Readiness::has_joined() const {
    switch (joins_.reception()) {
        case Reception::accepted:
        case Reception::founder: return true;
        // A seed tells us its members before it decides about us.
        case Reception::doubted: return false;
        // Others can join us, too. But gossip for our last run names single members, so only a
        // push/pull counts while a seed may still bring the whole list.
        case Reception::untried: return node_.has_company() && node_.counters.states_merged > 0;
        case Reception::unanswered: return node_.has_company();
    }
    return false;
}

void Readiness::update(TimePoint now, Actions& out) {
    if (!is_ready_) {
        if (hears_all_seeds_until_ && now >= *hears_all_seeds_until_) hears_all_seeds_until_.reset();
        if (!has_joined() || (hears_all_seeds_until_ && !joins_.in_background().empty())) return;
        hears_all_seeds_until_.reset();
        is_ready_ = true;
    }
    end_all(Errc::ok, out);
}

void Readiness::end(OpId operation, Errc reason, Actions& out) {
    if (!waiting_.contains(operation)) return;
    Error error = reason;
    if (reason == Errc::timed_out) error.detail = "timed out: this node has not joined its seeds yet";
    out.push(Finish{.operation = operation, .error = std::move(error)});
    waiting_.erase(operation);
}

void Readiness::end_all(Errc reason, Actions& out) {
    while (!waiting_.empty()) end(*waiting_.begin(), reason, out);
}

}  // namespace memberlist::endpoint
