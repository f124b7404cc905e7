#include "core/probing/inbound_check.hpp"

#include <algorithm>

namespace memberlist::core {

namespace {

constexpr unsigned tests_max = 4;
// On a network that loses packets, one test ping may be answered by luck.
constexpr unsigned answers_needed = 2;

}  // namespace

void InboundCheck::on_stream_ack(const Member& member, Effects& out) {
    if (is_address_proven_ || tests_sent_ == tests_max || tests_answered_ == answers_needed) return;
    ++tests_sent_;
    open_test_ = context_.next_seq_no();
    // With RequireNodeNames, Go answers only a sender that gives its name.
    const wire::Source only_name{.address = {}, .port = 0, .name = context_.local.name};
    out.begin_packet(member.address(), understands_crc(member.versions()));
    out.add_message(wire::Ping{.seq_no = *open_test_, .node = member.name(), .source = only_name});
}

void InboundCheck::on_other_ack(std::uint32_t seq_no) {
    if (open_test_ != seq_no) return;
    open_test_.reset();
    ++tests_answered_;
}

void InboundCheck::on_packets_missed(TimePoint now, const Member& member) {
    // If we advertise a loopback address to a remote member, the cause is clear without a test
    // ping. A socket that is bound to loopback could not send one anyway.
    const bool is_hidden_on_loopback =
        context_.self_member().address().ip.is_loopback() && !member.address().ip.is_loopback();
    if (is_hidden_on_loopback) return warn_of_address(now, member);
    if (!is_address_proven_) {
        if (tests_answered_ == answers_needed) return warn_of_address(now, member);
        const bool awaits_next_test = !open_test_ && tests_sent_ < tests_max;
        if (awaits_next_test) return;
    }
    context_.log.warn(
        "Was able to connect to {node} over TCP but UDP probes failed, network may be misconfigured",
        {{"node", member.name()}});
}

void InboundCheck::warn_of_address(TimePoint now, const Member& member) {
    if (!address_warnings_.take(now)) return;
    context_.log.warn(
        "{node} does not reach this node at {address}, the address that it advertises; bind to and advertise "
        "an address that the members can reach (--bind and --advertise, or Config::bind_host and advertise), "
        "and behind a NAT, forward the port",
        {{"node", member.name()}, {"address", context_.self_member().address()}});
}

// Warns if a firewall seems to block incoming connections. A stateful firewall still passes the
// members' packets, because our own pings open the way, so the only sign is that nobody connects.
// On average, one member per interval picks us for a push/pull, so twenty intervals without a
// connection are no accident.
void InboundCheck::on_push_pull_tick() {
    if (!is_address_proven_ || !context_.has_peers() || context_.counters.streams_accepted > 0) return;
    // Wait for twenty of the other members' push/pull intervals, which may be Go's default of 30 s
    // even if ours is shorter.
    const auto ticks_needed = std::max<Duration::rep>(20, 20 * 30s / context_.config.push_pull_interval);
    if (++ticks_without_streams_ != ticks_needed) return;
    context_.log.warn("no member has ever connected to this node; do all firewalls let TCP in to {address}?",
                      {{"address", context_.self_member().address()}});
}

}  // namespace memberlist::core
