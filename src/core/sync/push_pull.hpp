// PushPull: decides when we exchange full states with a member, to repair what gossip missed, and
// encodes what we send (Go: state.go pushPull; net.go sendLocalState). TableMerger merges what
// comes back. The endpoint handles the streams.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/state/node_context.hpp"

namespace memberlist::core {

// Our full state as a PUSH_PULL message while it is being encoded, a slice at a time
// (PushPull::encode).
struct LocalState {
    explicit LocalState(bool join_) : join(join_) {}

    bool join;
    /// Another member's application state, which is sent if we have none; may be null.
    std::shared_ptr<const Bytes> relayed;
    /// The message so far; complete once PushPull::encode() has returned true.
    Bytes message;
    /// Whether to list the members in the order of their ids and cut the message into parts. Most
    /// parts then equal those of the previous message, and need not be compressed again.
    bool is_in_parts = false;
    /// Where each part ends in `message`. The header is the first part.
    std::vector<std::size_t> part_ends;

    // The progress of the encoding. Members that are removed meanwhile are left out; new ones are
    // not added.
    bool has_begun = false;
    std::vector<MemberId> members;  // all members when the encoding began
    std::size_t next = 0;           // index of the next one to encode
    std::size_t encoded = 0;
    std::size_t header_bytes = 0;
    Bytes user_state;
};

class PushPull {
public:
    explicit PushPull(NodeContext& context) : context_(context), rng_(Rng(context.rng).next()) {}

    // Starts the periodic exchange with one random member.
    void on_tick(Effects& out);
    // Time until the next exchange. Large clusters exchange less often (Go: util.go pushPullScale).
    Duration interval() const;

    // Call after each gossip tick. Begins an extra push/pull, at most once per second, while more
    // gossip is queued than fits into a packet, and a quarter as often once a peer's table has told
    // us nothing new. That peer may have missed the same news as we have. If these exchanges
    // brought news, one more follows when the queue is short again.
    void catch_up(TimePoint now, Effects& out);
    // Begins an extra push/pull, at most one per interval(), if Serf runs on this node and we have
    // refuted an accusation since we last merged its state. We may have missed a forced leave of
    // ourselves, and members ignore our own leave until our Lamport clock has passed that one.
    void catch_up_after_refutation(TimePoint now, Effects& out);
    // Postpones the extra push/pulls if the tick is late. A node that misses a tick lacks CPU time,
    // so they would pile up.
    void on_gossip_tick(TimePoint due, TimePoint now);
    // Whether more gossip is queued than fits a packet, not counting what the cluster knows
    // already. Below that size, every packet carries all of it.
    bool is_gossip_slow() const { return context_.broadcasts.news_bytes() > context_.budget.packet_bytes(); }
    // Whether one last extra push/pull is still to follow a gossip backlog. If so, catch_up() must
    // be called even if no gossip is queued.
    bool is_catching_up() const { return last_round_ && last_round_->is_needed; }
    // Call after merging a peer's state. `had_news`: whether the merge changed a member or made us
    // refute.
    void on_merged(const wire::PushPull& remote, bool had_news);

    // Encodes the next slice of a PUSH_PULL message with all members and the application's state,
    // at most SwimConfig::members_encoded_per_step members. Returns true when `state.message` is
    // complete.
    bool encode(LocalState& state);
    // Estimates the size of our next full state, assuming that the application's part is as large
    // as last time.
    std::size_t expected_bytes() const { return context_.members.bytes() + user_state_bytes_; }
    // Whether other members run an application with a state, and we do not.
    bool lacks_state_of_peers() const {
        return user_state_bytes_ == 0 && (peer_state_bytes_ > 0 || context_.counters.relayed_messages > 0);
    }

    // Appends a PUSH_PULL message with our own record and, if wanted, the application's state. To a
    // Go peer it is an exchange like any other.
    void encode_ourselves(bool with_state, Bytes& out);
    // Appends a PUSH_PULL message with nothing but our record of `name`, if we still suspect it.
    void encode_record(std::string_view name, Bytes& out) const;

private:
    struct LastRound {
        TimePoint earliest;
        bool is_needed;  // an exchange has brought news that gossip had not
    };

    void end_catching_up(TimePoint now, Effects& out);
    void exchange(Effects& out);
    std::int64_t draw_jitter() { return 500 + static_cast<std::int64_t>(rng_.below(1'000)); }
    void measure_local_state(std::size_t bytes) const;
    void begin(LocalState& state);
    static void correct_header(LocalState& state);
    // How long gossip takes to send `bytes` bytes once.
    Duration gossip_time(std::size_t bytes) const;

    NodeContext& context_;
    Rng rng_;  // for the jitter
    /// The pause before the next extra exchange, in thousandths of the mean. Nodes fall behind
    /// together, and must not catch up in step.
    std::int64_t jitter_ = draw_jitter();
    std::size_t user_state_bytes_ = 0;  // size of the application's part of our last state
    // The size of the largest application state that a peer has sent lately.
    std::size_t peer_state_bytes_ = 0;
    // SwimCounters::news() when a peer's table last told us nothing new.
    std::uint64_t news_when_caught_up_ = 0;
    TimePoint next_catch_up_{};
    // When the next extra push/pull is due during a gossip backlog, even if no member has changed.
    TimePoint next_check_{};
    // Plans the last extra push/pull after a gossip backlog. Set from the first extra push/pull
    // until the backlog is over.
    std::optional<LastRound> last_round_;
    std::uint64_t refutations_when_merged_ = 0;
    TimePoint next_after_refutation_ = TimePoint::min();
};

// Appends the entry of a PUSH_PULL message about `member`.
void encode_member(const Member& member, Bytes& out);

// 1 for up to 32 members, and 1 more for each doubling (Go: util.go pushPullScale).
std::uint32_t push_pull_scale(std::size_t members);

}  // namespace memberlist::core
