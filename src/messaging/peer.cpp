#include "messaging/peer.hpp"

#include <algorithm>

#include "base/backoff.hpp"
#include "messaging/topic_envelope.hpp"

namespace memberlist::messaging {

namespace {

using namespace std::chrono_literals;

constexpr Duration busy_time = 5s;
constexpr Duration fallback_time = 1min;
// Small messages wait no longer for a first dial, because TCP may be blocked.
constexpr Duration dial_patience = 2s;
constexpr Duration redial_pause = 250ms;
constexpr unsigned breaks_max = 4;
// A member refuses batches until it has heard of us. These attempts take about four seconds.
constexpr unsigned refusals_max = 10;
constexpr Backoff retry_pauses{.first = 20ms, .longest = 1s};
constexpr std::size_t batch_bytes = 1 << 20;
// Small requests and answers do not wait behind a message of this size.
constexpr std::size_t bulk_bytes = 64 << 10;
// Compressing smaller messages would cost more time than all else that is done with them.
constexpr std::size_t compressed_from_bytes = 16 << 10;

bool is_break(const std::error_code& code) {
    return code == Errc::stream_closed || code == std::errc::connection_reset ||
           code == std::errc::broken_pipe || code == std::errc::connection_aborted;
}

}  // namespace

// --- what the node wants -------------------------------------------------------------------------

void Peer::add(TimePoint now, Ticket ticket, Outgoing message) {
    if (message.to.address != member_.address) {
        on_gone(false);
        member_ = message.to;
    }
    if (message.message.size() >= bulk_bytes) last_bulk_ = ticket;
    const bool is_slow = is_stalled_ || queue_.has_any_up_to(last_bulk_);
    const bool is_ours =
        !message.may_be_packet() || (prefers_connection(now, message) && !(is_slow && diverts(message)));
    (is_ours ? queue_ : commons_.packets).add(ticket, std::move(message));
}

// Requests and replies need no limit on their rate, because Calls limits how many are under way.
bool Peer::prefers_connection(TimePoint now, const Outgoing& message) {
    if (takes_singles(now) || now < packets_until_) return false;
    if (message.route == Route::connection_first) return true;
    if (phase_ == Phase::closed && !commons_.has_free_stream()) return false;
    if (is_of_call(message.message)) return now < busy_until_;
    if (!packet_rate_.take(now)) busy_until_ = now + busy_time;
    return now < busy_until_ || !queue_.empty();
}

void Peer::on_renewed() {
    singles_until_ = packets_until_ = TimePoint::min();
    wants_run_ |= knows_run() && commons_.context.host.watches_restarts();
}

// A member that has left may still confirm what is under way.
void Peer::on_gone(bool has_left) {
    const Error why = about_member(Errc::no_response, member_.name, " has failed or left");
    was_gone_ = true;
    wants_run_ = false;
    singles_until_ = packets_until_ = TimePoint::min();
    queue_.fail_if(why, [](const Outgoing& message) { return !message.may_have_arrived; });
    if (!has_left || queue_.empty()) give_up(why);
}

void Peer::give_up(const Error& why) {
    queue_.fail_all(why);
    wants_run_ = false;
    breaks_ = refusals_ = 0;
    if (phase_ != Phase::closed) phase_ = Phase::closing;
}

// --- what the member did -------------------------------------------------------------------------

void Peer::on_frame(TimePoint now, BytesView frame) {
    if (phase_ == Phase::closing) return;
    if (phase_ == Phase::dialing) return void(phase_ = Phase::connected);
    last_heard_ = now;
    is_stalled_ = false;
    if (phase_ == Phase::connected) {
        if (const auto greeting = decode_greeting(frame)) return on_greeting(now, *greeting);
    } else if (const auto confirmed = decode_confirmation(frame);
               confirmed && confirmed->tokens.returned == tokens_.fresh &&
               confirmed->verdicts.size() <= batch_.size()) {
        tokens_.returned = confirmed->tokens.fresh;
        return on_confirmation(now, confirmed->verdicts);
    }
    give_up(about_member(Errc::malformed_message, member_.name, " has sent a malformed frame"));
}

void Peer::on_greeting(TimePoint now, const Greeting& greeting) {
    if (greeting.name != member_.name)
        return give_up(
            about_member(Errc::no_response, member_.name, " has lost its address to another node"));
    on_run(greeting.run);
    tokens_.returned = greeting.token;
    phase_ = queue_.empty() ? Phase::ready : Phase::greeted;
    if (queue_.empty()) breaks_ = 0;
    packets_until_ = now;
}

void Peer::on_run(std::uint64_t run) {
    if (run != run_) {
        // An answer may be for the new run, and does no harm otherwise.
        queue_.fail_if(about_member(Errc::no_response, member_.name, " has restarted"),
                       [run](const Outgoing& message) {
                           return message.may_have_arrived && (run == 0 || !is_answer(message.message));
                       });
        if (run_ != 0 && run != 0) commons_.new_runs.push_back({member_.name, run, !was_gone_});
    }
    run_ = run;
    wants_run_ = was_gone_ = false;
}

void Peer::on_confirmation(TimePoint now, BytesView verdicts) {
    phase_ = Phase::ready;
    breaks_ = 0;
    wants_run_ = false;
    for (std::size_t i = 0; i < verdicts.size(); ++i)
        queue_.end(batch_[i], {.run = run_, .verdict = static_cast<Verdict>(verdicts[i])});
    refusals_ = verdicts.empty() && !batch_.empty() ? refusals_ + 1 : 0;
    if (refusals_ == refusals_max)
        return give_up(about_member(Errc::unknown_sender, member_.name, " does not list us as a member"));
    if (refusals_ > 0) paused_until_ = now + retry_pauses.after(refusals_);
}

void Peer::on_closed(TimePoint now, const Error& why) {
    const Phase phase = phase_;
    forget_connection();
    if (phase == Phase::closing || !has_work()) return;
    const bool may_retry = is_break(why.code) && ++breaks_ < breaks_max;
    // A member that has greeted us before is more likely busy than rolled back to an old release.
    if (phase == Phase::connected && why.code == Errc::stream_closed && (!knows_run() || !may_retry)) {
        on_run(0);
        breaks_ = 0;
        singles_until_ = now + fallback_time;
        return fall_back_to_packets(now);
    }
    if (why.code == Errc::shutting_down) return;  // Messaging::stop() counts what is queued
    if (may_retry) {
        if (breaks_ > 1) paused_until_ = now + retry_pauses.after(breaks_);
        return;
    }
    // If streams have worked before, the member may be gone, and packets would vanish unreported.
    if (phase == Phase::dialing && !knows_run()) fall_back_to_packets(now);
    packets_until_ =
        std::max(packets_until_, now + (why.code == Errc::timed_out ? fallback_time : busy_time));
    divert_calls();
    if (!knows_run()) return give_up(why);
    // A caller cannot learn that its answer has failed, so answers wait until their deadline.
    queue_.fail_if(why,
                   [](const Outgoing& message) { return message.is_spare || !is_answer(message.message); });
    wants_run_ = false;
    breaks_ = refusals_ = 0;
    if (has_work()) paused_until_ = now + redial_pause;
}

void Peer::fall_back_to_packets(TimePoint now) {
    if (now >= packets_until_) queue_.move_packets_to(commons_.packets, [](Outgoing&) { return true; });
    packets_until_ = now + fallback_time;
}

void Peer::divert_calls() {
    for (auto& [ticket, message] : queue_.messages()) {
        if (message.route < Route::stream && is_answer(message.message)) diverts(message);
    }
    queue_.move_packets_to(commons_.packets, [this](Outgoing& message) { return diverts(message); });
}

// Calls go on where only TCP is cut. Returns true for a request, which can be repeated later. An
// answer cannot, so it goes both ways.
bool Peer::diverts(Outgoing& message) {
    if (!is_answer(message.message)) return is_of_call(message.message);
    if (!std::exchange(message.is_spare, true)) commons_.add_copy(message);
    return false;
}

void Peer::on_written(OpId single, Ticket ticket, const Error& result) {
    singles_.erase(single);
    queue_.end(ticket, {.error = result});
    // The member takes no streams, and its queue must not crowd out the others.
    if (result.code == Errc::timed_out)
        queue_.fail_if(result, [](const Outgoing& message) { return !message.may_have_arrived; });
}

// --- sending -------------------------------------------------------------------------------------

bool Peer::advance(TimePoint now, Wire& wire, bool must_yield) {
    queue_.expire(now);
    // A stream that makes progress may finish, because Go logs one that breaks off.
    for (const auto& [single, ticket] : singles_) {
        if (now >= stalls_at() && !queue_.messages().contains(ticket)) wire.cancel_single(single);
    }
    if (phase_ == Phase::greeted && !has_work()) phase_ = Phase::ready;
    const bool yields = must_yield && phase_ == Phase::ready;
    if (phase_ == Phase::closing || yields || (is_idle() && now >= last_heard_ + idle_time)) {
        wire.close(connection_);
        forget_connection();
    }
    if (!has_work() || now < paused_until_) return true;
    if (yields) return false;
    if (takes_singles(now)) return send_singles(now, wire);
    if (phase_ == Phase::closed) return !singles_.empty() || dial(now, wire);
    if (phase_ == Phase::greeted || phase_ == Phase::ready) send_batch(now, wire);
    if (is_waiting() && now >= stalls_at() && !std::exchange(is_stalled_, true)) divert_calls();
    if (phase_ == Phase::dialing && !knows_run() && now >= waiting_since_ + dial_patience)
        fall_back_to_packets(now);
    return true;
}

TimePoint Peer::next_deadline(TimePoint now) const {
    TimePoint next = queue_.next_deadline();
    const auto consider = [&](TimePoint time) { next = time > now ? std::min(next, time) : next; };
    consider(paused_until_);
    if (phase_ == Phase::dialing) consider(waiting_since_ + dial_patience);
    if (is_waiting() || !singles_.empty()) consider(stalls_at());
    if (phase_ == Phase::ready) consider(last_heard_ + idle_time);
    return next;
}

bool Peer::dial(TimePoint now, Wire& wire) {
    if (!commons_.has_free_stream()) return false;
    const auto dialed = wire.dial(member_);
    if (!dialed) {
        give_up({Errc::limit_exceeded, "too many streams are open"});
        return true;
    }
    commons_.connections.emplace(*dialed, member_.name);
    connection_ = *dialed;
    phase_ = Phase::dialing;
    waiting_since_ = now;
    return true;
}

void Peer::forget_connection() {
    commons_.connections.erase(connection_);
    phase_ = Phase::closed;
}

void Peer::send_batch(TimePoint now, Wire& wire) {
    Context& context = commons_.context;
    tokens_.fresh = context.next_token();
    Batch batch{.tokens = tokens_, .channel = context.hash(member_.name), .records = {}};
    batch_.clear();
    std::size_t bytes = 0;
    std::size_t fresh = 0;
    for (auto& [ticket, outgoing] : queue_.messages()) {
        const std::size_t size = outgoing.message.size();
        if (batch_.size() == Batch::records_max || (bytes > 0 && bytes + size > batch_bytes)) break;
        bytes += size;
        batch_.push_back(ticket);
        batch.records.push_back({.number = ticket, .age = {}, .envelope = outgoing.message});
        if (outgoing.route == Route::repeat) batch.records.back().age = last_heard_ - outgoing.first_sent;
        if (std::exchange(outgoing.may_have_arrived, true)) continue;
        ++fresh;
        if (outgoing.route != Route::repeat) continue;
        if (is_of_table(decode_topic_envelope(outgoing.message).value().topic)) continue;
        context.counters.count<&Stats::requests_repeated>();
        busy_until_ = now + busy_time;
    }
    context.counters.count<&Stats::user_messages_sent>(fresh);
    const Bytes frame = encode_frame(batch);
    phase_ = Phase::sending;
    waiting_since_ = now;
    wire.send_frame(connection_, frame, bytes > batch_.size() * compressed_from_bytes);
}

bool Peer::send_singles(TimePoint now, Wire& wire) {
    while (singles_.size() < singles_max) {
        const auto next = queue_.messages().upper_bound(last_single_);
        if (next == queue_.messages().end()) break;
        if (!commons_.has_free_stream()) return !singles_.empty();
        last_single_ = next->first;
        if (next->second.route == Route::repeat) {
            queue_.end(last_single_, {.error = Errc::incompatible_protocol});
            continue;
        }
        next->second.may_have_arrived = true;
        const OpId single = wire.send_single(member_, std::move(next->second.message));
        commons_.singles.emplace(single, PeerCommons::Single{member_.name, last_single_});
        waiting_since_ = now;
        singles_.emplace(single, last_single_);
    }
    return true;
}

}  // namespace memberlist::messaging
