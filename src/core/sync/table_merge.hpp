// TableMerge: the progress of one merge. TableMerger: merges the member table that a peer sent in a
// push/pull, a bounded number of entries (a slice) at a time (Go: state.go mergeState,
// verifyProtocol; net.go mergeRemoteState).
//
// A slice looks at no more entries than SwimConfig::merge_entries_per_step and causes about
// merge_effects_per_step effects, so the node answers pings between slices, whatever it was sent.
// The events of one merge are bounded, too: after 64 entries about members that the table has
// already listed, only the newest of the further ones about each member is applied, at the end.
// The others are counted as `limit_exceeded`. Honest peers list each member once. Not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "base/stream_role.hpp"
#include "core/rules/corrections.hpp"
#include "core/rules/failure_rules.hpp"
#include "core/rules/membership.hpp"
#include "core/state/node_context.hpp"
#include "core/sync/own_record.hpp"

namespace memberlist::core {

class TableMerge {
public:
    // `join`: two clusters may meet, so the application's merge policy is asked. `role`: whether we
    // dialed or accepted the stream of the push/pull.
    TableMerge(bool join, StreamRole role) : join_(join), role_(role) {}

    // What the peer's table holds under our name, if it has a readable record of us. Valid once the
    // merge is complete.
    const std::optional<OwnRecord>& own_record() const { return own_record_; }
    // Whether the peer's table holds anybody but us. Valid once the merge is complete.
    bool lists_others() const { return lists_others_; }
    // Whether the peer lists us as a member, or has joined us. If so, we have seen the full member
    // list of a cluster that we belong to. Valid once the merge is complete.
    bool is_from_our_cluster() const {
        const bool has_joined_us = join_ && role_ == StreamRole::accepted;
        if (!lists_others_ || (own_record_ && !own_record_->is_here)) return false;
        return has_joined_us || (own_record_ && own_record_->is_live());
    }
    // Whether any entry changed a member or made us refute. Valid once the merge is complete.
    bool had_news() const { return had_news_; }
    // In a join, the member at the other end of the stream. If the peer dialed us, this is a guess:
    // the only member that it lists, or the first at its IP address that has not answered us. Valid
    // once the merge is complete.
    std::optional<MemberId> join_partner() const { return join_ ? partner_ : std::nullopt; }
    // Whether only the application's state is left to merge, which must wait until the events so
    // far have been reported. Meaningful only while the merge is incomplete.
    bool awaits_events() const { return stage_ == Stage::user_state; }

private:
    friend class TableMerger;

    enum class Stage : std::uint8_t { check, apply, apply_repeated, user_state };

    bool is_join_reply() const { return join_ && role_ == StreamRole::dialed; }
    bool seeks_partner() const { return !partner_ && (join_ || role_ == StreamRole::dialed); }

    bool join_;
    StreamRole role_;
    SocketAddress peer_;
    std::optional<MemberId> partner_;
    Stage stage_ = Stage::check;
    std::size_t next_ = 0;  // the entry, or in `apply_repeated` the member, to look at next
    std::optional<OwnRecord> own_record_;
    bool lists_others_ = false;
    bool had_news_ = false;
    bool is_first_list_ = false;  // this is the first member list that this node gets
    // Used for a reply to our join, and indexed by MemberId. True for the members that this reply
    // lists as alive, and that no earlier reply has lacked.
    std::vector<bool> agreed_;

    // Whether Stage::check has found an entry whose protocol versions fit ours.
    bool has_compatible_ = false;
    // The error for the first live entry whose protocol versions do not fit ours.
    std::optional<Error> incompatible_;
    // The peer's members, collected for the application's merge policy.
    std::vector<Node> peers_;
    std::size_t peer_bytes_ = 0;

    // `marks_` tracks the members that the table lists more than once. By MemberId, it holds
    // `unseen`, `seen`, or `first_repeated` plus the position of the newest further entry. It is
    // empty until an entry differs from what we know.
    static constexpr std::uint32_t unseen = 0;
    static constexpr std::uint32_t seen = 1;
    static constexpr std::uint32_t first_repeated = 2;
    std::vector<std::uint32_t> marks_;
    bool has_repeated_ = false;
    // Entries that were applied although an earlier entry had named the same member.
    std::size_t repeated_in_order_ = 0;
    std::size_t skipped_ = 0;  // repeated entries dropped in this slice
};

class TableMerger {
public:
    TableMerger(NodeContext& context, Membership& membership, FailureRules& failure_rules,
                Corrections& corrections)
        : context_(context),
          membership_(membership),
          failure_rules_(failure_rules),
          corrections_(corrections) {}

    // Merges the next slice of `peer`'s table, which must be the same each time. Returns true
    // when everything is merged. Errors: `incompatible_protocol`, `refused_by_policy`,
    // `limit_exceeded`; nothing was merged then.
    Result<bool> advance(TimePoint now, const SocketAddress& peer, const wire::PushPull& remote,
                         TableMerge& merge, Effects& out);

private:
    bool check(const wire::PushPull& remote, TableMerge& merge);
    void check_versions(const wire::PushNodeState& node, TableMerge& merge) const;
    bool asks_policy(const TableMerge& merge) const;
    void collect_peer(const wire::PushNodeState& node, TableMerge& merge) const;
    void note_own_record(const wire::PushNodeState& node, TableMerge& merge) const;
    Result<void> judge(TableMerge& merge) const;

    bool apply(TimePoint now, const wire::PushPull& remote, TableMerge& merge, Effects& out);
    bool apply_repeated(TimePoint now, const wire::PushPull& remote, TableMerge& merge, Effects& out);
    static bool is_repeated(const wire::PushPull& remote, const std::optional<MemberId>& known,
                            TableMerge& merge);
    static void mark_seen(MemberId id, TableMerge& merge);
    bool is_known(const wire::PushNodeState& node, MemberId known) const;
    void apply_entry(TimePoint now, const wire::PushNodeState& node, const HashedName& name,
                     const std::optional<MemberId>& known, Effects& out);
    void note_keeper(const wire::PushPull& remote, const TableMerge& merge);
    std::optional<MemberId> only_peer_at(const IpAddress& ip) const;
    bool must_state_wait(const wire::PushPull& remote, Effects& out) const;
    void note_agreement(MemberId id, bool was_live, TableMerge& merge) const;
    void note_disputes(TimePoint now, std::size_t listed, const TableMerge& merge);
    void note_answer(const wire::PushNodeState& node, TableMerge& merge) const;

    NodeContext& context_;
    Membership& membership_;
    FailureRules& failure_rules_;
    Corrections& corrections_;
};

}  // namespace memberlist::core
