// AddressJoin: the joining of the node at one address, the peer. Only this class says that an
// address is joined, and `Evidence` lists what counts for that. It knows no seeds and no other
// address, and does no I/O. Not thread-safe.
//
// Go's responder answers a push/pull before it merges, and reports no refusal. A joiner that its
// merge delegate or version check has turned away thus seems to have joined (Go: net.go handleConn,
// mergeRemoteState). So the first reply can prove that the peer lists us, but not that it has
// refused us. Once the peer has closed the stream, it has merged our state, and we ask it again.
//
// Each of the five exchanges has a stream of its own, and waits for its turn in `queued`. The first
// one is a push, or a look before that. Its result decides which exchange comes next:
//
//             ┌───► looking ────────── the cluster may be joined ──────────────┐
//             ├───► pushing ────────┐                                          │
//   queued ───┼───► pushing_again ──┼─ no proof ─► awaiting_merge ─► pausing ──┼──► queued
//      │      ├───► checking ───────┘                    └─ nothing to await ──┤
//      ▼      └───► asking_own_name ── it led back, and may be redialed ───────┘
//   dropped
//
// The diagram leaves out these arrows. Each exchange can end in `joined` or `failed`, and so can a
// pause. A broken stream also fails `awaiting_merge`. A deadline or a cancellation ends every
// state. If the reply to a push lists only us, we have dialed ourselves: the address then fails,
// or returns to `queued` if it may be redialed. So does a check that fails behind a load balancer.
//
// Only the on_ functions change the state. A stream's report that does not fit the state is
// ignored, because a step that has thrown std::bad_alloc may be repeated. These always hold:
// - `joined` and `failed` are final. Only `joined` has evidence, and only `failed` has an error.
// - The progress never goes back, and every state with an exchange or a pause has been dialed.
// - After an inconclusive check, every further exchange is a check.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/sync/own_record.hpp"
#include "endpoint/join/join_failure.hpp"
#include "memberlist/result.hpp"
#include "memberlist/time.hpp"

namespace memberlist::endpoint {

// What the peer's reply to a push/pull has shown.
struct JoinReply {
    std::optional<core::OwnRecord> record{};  ///< What the peer lists under our name.
    bool lists_others = false;                ///< The peer lists a member of another name.
    /// No member advertises the address, and some node has joined us during the exchange. So we may
    /// have talked to ourselves.
    bool may_be_ours = false;
    /// No member advertises the address, and we have at least two peers. So the address may belong
    /// to a load balancer that leads each stream to another node.
    bool may_be_balanced = false;
    std::uint32_t told_incarnation = 0;  ///< Our incarnation when the exchange began.
    std::uint32_t incarnation = 0;       ///< Our incarnation now that the reply is merged.
    std::uint64_t packets_received = 0;  ///< The current value of Stats::datagrams_received.
};

class AddressJoin {
public:
    enum class State : std::uint8_t {
        queued,  ///< The exchange next() waits for its turn.
        /// We only fetch the peer's members, because the address may have passed to another
        /// cluster.
        looking,
        pushing,  ///< We make the push/pull that joins, with our whole member table.
        /// We have restarted, and the peer listed us as dead or left at an incarnation that was not
        /// below ours. We have refuted that by now, and repeat the push.
        pushing_again,
        /// We make a push/pull that carries no members, to see whether the peer lists us. It omits
        /// even our own record: merge delegates see only joins, so a refused node would slip in.
        checking,
        /// The reply may have been our own, so we send a ping for our name. Only we would ack it.
        asking_own_name,
        awaiting_merge,  ///< The reply has proven nothing. We wait until the peer ends the stream.
        /// Before a check, we wait for the ack of a ping, or for gossip to spread our record.
        pausing,
        dropped,  ///< The join needs no further exchange with this address.
        joined,
        failed,
    };
    // Why the address counts as joined.
    enum class Evidence : std::uint8_t {
        /// The reply to a look or to the first push lists us as alive, so the peer knew us before.
        first_reply,
        /// A reply that lists us as alive may have been our own, but a ping for our name got no ack
        /// there, for whatever reason.
        not_ourselves,
        /// The reply to a repeated push lists us as alive, or a check lists us as alive or suspect.
        later_reply,
        /// The peer has sent us our own alive message, by gossip or with an ack (core::JoinEcho).
        echo,
        // The last two are no proof. The peer has answered the push, but a load balancer may lead
        // the checks to other nodes, which have yet to hear of us by gossip. A check that does not
        // list us is then inconclusive. Only the fifth one, after 15 rounds of gossip, is taken for
        // a refusal. Without that refusal, an answered push counts as joined, as it does in Go.

        /// No packet has reached us since the push, so gossip may not work, and the fifth check is
        /// no refusal either. It still is one if it lists our name at another address.
        no_gossip,
        deadline,  ///< The deadline has come between the first inconclusive check and the fifth.
    };
    // A function that calls one of the on_ functions.
    using Input = std::function<void(AddressJoin&)>;

    // `name`: the name of the peer, if the seed has one. `look_suffices`: a look that lists us
    // makes the push unnecessary, because we do not need the peer's members.
    AddressJoin(std::string name, bool look_suffices)
        : name_(std::move(name)), look_suffices_(look_suffices) {}

    const std::string& name() const { return name_; }
    State state() const { return state_; }
    // The exchange that follows `queued`, unless a look has to come first.
    State next() const { return next_; }
    JoinProgress progress() const { return progress_; }
    std::optional<Evidence> evidence() const { return evidence_; }
    const std::optional<Error>& error() const { return error_; }
    bool is_open() const { return state_ != State::joined && state_ != State::failed; }
    // Whether the address counts against the limit on parallel attempts.
    bool is_running() const { return is_open() && state_ != State::queued && state_ != State::dropped; }
    // Whether the address has failed because it leads to this node.
    bool is_ours() const { return error_ && error_->code == Errc::own_address; }
    // Whether the peer has accepted a connection, and the result is still open.
    bool is_connected() const { return is_open() && progress_ >= JoinProgress::connected; }
    // Whether the peer has refused us, or has answered without proof, so that it may yet refuse us.
    bool is_doubtful() const {
        return error_ ? error_->code == Errc::join_refused : progress_ == JoinProgress::answered;
    }
    // In `awaiting_merge`: whether the peer is to be pinged once it has ended the stream.
    bool wants_echo() const { return wants_echo_; }
    // In `pausing`: when to call on_pause_over().
    TimePoint pause_end() const { return pause_end_; }
    // Sets whether the address is tried again if it leads back to us.
    void allow_redial(bool may_redial) { may_redial_ = may_redial; }

    // --- what happened ---
    // The address gets its turn. `needs_look` matters only for its first exchange.
    void on_started(bool needs_look);
    // `packets_received`: the current value of Stats::datagrams_received.
    void on_connected(std::uint64_t packets_received);
    // `permission`: whether the peer's cluster may be joined. `lists_us`: whether the peer lists us
    // as alive.
    void on_look(const Result<void>& permission, bool lists_us);
    void on_reply(const JoinReply& reply);
    void on_own_name_asked(bool is_acked);
    // The peer has ended the stream. `echo_timeout` is present if we have pinged the peer.
    void on_merged(TimePoint now, std::optional<Duration> echo_timeout, Duration gossip_interval);
    // `has_echo`: the peer has sent us our own alive message.
    void on_pause_over(bool has_echo);
    // `may_be_proxy`: we have peers, and none of them advertises the address.
    void on_failure(Error error, bool may_be_proxy = false);
    void on_dropped() { enter(State::dropped); }
    void on_deadline();
    void on_canceled(const Error& error);

private:
    void judge_check(const JoinReply& reply);
    void on_led_back();
    void await_merge(State next, bool wants_echo = false);
    void join(Evidence evidence);
    void fail(Error error);
    void enter(State state);

    std::string name_;
    bool look_suffices_;
    bool may_redial_ = false;
    State state_ = State::queued;
    State next_ = State::pushing;
    JoinProgress progress_ = JoinProgress::waiting;
    bool wants_echo_ = false;
    TimePoint pause_end_{};
    // How many checks did not list us, but may have reached another node than the push did.
    std::uint8_t inconclusive_checks_ = 0;
    std::uint8_t failed_checks_ = 0;     // how many checks in a row have ended in an error
    std::uint8_t returns_ = 0;           // how often the address has led back to us
    std::uint64_t packets_at_push_ = 0;  // Stats::datagrams_received when we last pushed
    std::optional<Evidence> evidence_;
    std::optional<Error> error_;
};

}  // namespace memberlist::endpoint
