// MetricsSink: receives a node's measurements. Aggregating and exporting them is up to the sink.
//
// Names match those of Go's memberlist (go-metrics keys joined with dots), so dashboards keep
// working:
//
//   memberlist.health.score      gauge    how unhealthy this node believes itself to be (0 is
//                                         healthy); reported when it changes
//   memberlist.queue.broadcasts  sample   messages queued for gossip; reported every
//                                         Config::queue_check_interval
//   memberlist.tcp.accept        counter  streams accepted
//   memberlist.tcp.connect       counter  push/pulls whose stream was dialed successfully
//   memberlist.tcp.sent          counter  bytes of stream messages, without the label header
//   memberlist.udp.sent          counter  bytes of datagrams, without the label header
//   memberlist.udp.received      counter  bytes of datagrams
//   memberlist.node.instances    gauge    known nodes, by state in the label node_state
//                                         (alive, suspect, dead, left); reported when we send our
//                                         state in a push/pull
//   memberlist.size.local        gauge    bytes of the state that we send in a push/pull, before
//                                         compression (Go reports a constant)
//   memberlist.size.remote       sample   size of each encrypted stream message that we receive, in
//                                         bytes
//   memberlist.probeNode         sample   ms, a probe from its ping to its verdict
//   memberlist.request_duration  sample   ms, a successful request until its reply; not in Go
//   memberlist.pushPullNode      sample   ms, a push/pull that we began, from dialing to its end,
//                                         successful or not
//   memberlist.gossip            sample   ms, a round of gossip, including sending its packets and
//                                         anything else that was due at the same time
//   memberlist.degraded.probe    counter  probes slowed down because this node doubts its health
//   memberlist.degraded.timeout  counter  suspicions that expired with too few confirmations to
//                                         shorten the timeout to its minimum
//   memberlist.msg.alive, .suspect, .dead
//                                counter  messages accepted
//
// These do not exist in Go:
//
//   memberlist.drops             counter  datagrams, streams and messages dropped (Stats::drops).
//                                         The label "reason" is the name of an Errc, such as
//                                         decrypt_failed or malformed_message
//   memberlist.refutations       counter  accusations against this node that it refuted
//   memberlist.accusations       counter  suspect and dead messages that were believed or refuted,
//                                         with the label "accuser": the name of this node or of a
//                                         member that has answered it, or "unknown"
//   memberlist.queue.age         sample   ms since the oldest queued broadcast was queued (0 if the
//                                         queue is empty); reported every
//                                         Config::queue_check_interval
//   memberlist.queue.dropped     counter  broadcasts displaced from the full queue
//   memberlist.topics.queue      gauge    queued broadcasts on topics; reported when their number
//                                         changes
//   memberlist.relay.messages    counter  user messages queued for relaying (Config::relay)
//   memberlist.relay.dropped     counter  see Stats::relayed_messages_dropped
//   memberlist.topics.dropped    counter  broadcasts on topics that were displaced from the full
//                                         queue, or not passed on because they are too large for
//                                         our packets (Config::udp_buffer_size)
//   memberlist.topics.renumbered counter  how many times this node had to raise the numbers of its
//                                         broadcasts (topic.hpp) above those of its previous
//                                         process, because the clock had been set back before a
//                                         restart
//   memberlist.udp.dropped       counter  datagrams not sent: the system's buffer was full, they
//                                         were too large for the path, or Config::transport
//                                         reported one of these two errors
//   memberlist.node.unreachable, .lost
//                                gauge    see Stats; reported every Config::queue_check_interval
//   memberlist.table.entries, .bytes, .omitted_members, .caught_up
//                                gauge    see Stats::tables, whose names are in the label "table";
//                                         reported every Config::queue_check_interval
//   memberlist.table.failed_pulls
//                                counter  see TableStats; with the same label
//
// Every other number in Stats is reported as "memberlist." and its name in status_json(), such as
// memberlist.probes_failed; the gauges every Config::queue_check_interval. A Serf node adds the
// counters of serf::Stats in the same way, such as serf.malformed_messages.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "memberlist/export.hpp"

namespace memberlist {

// A configured metric label.
struct MetricLabel {
    std::string name{};   ///< Must not be empty.
    std::string value{};  ///< May be empty.
};

// A metric label as passed to a sink. Borrowed: valid only during the sink's call.
struct MetricLabelView {
    std::string_view name;   ///< Such as "reason".
    std::string_view value;  ///< Such as "decrypt_failed".
};

// All labels of one measurement.
using MetricLabels = std::span<const MetricLabelView>;

// Receives measurements. Called on the node's thread, sometimes several times for a datagram, and
// by Memberlist::create() before that thread runs. Must not block. `labels` are the
// configured ones, followed by the metric's own, if any. `name` and `labels` are valid only during
// the call.
class MEMBERLIST_API MetricsSink {
public:
    virtual ~MetricsSink() = default;
    // Adds `delta` events or bytes to a counter. Go: IncrCounter.
    virtual void counter(std::string_view name, std::uint64_t delta, MetricLabels labels) = 0;
    // Sets the current value of a gauge. Go: SetGauge.
    virtual void gauge(std::string_view name, double value, MetricLabels labels) = 0;
    // Adds one observation; durations are in milliseconds. Go: AddSample and MeasureSince.
    virtual void sample(std::string_view name, double value, MetricLabels labels) = 0;
};

}  // namespace memberlist
