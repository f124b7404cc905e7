#include "messaging/peer.hpp"

#include <algorithm>
#include <utility>

#include "base/backoff.hpp"

namespace memberlist::messaging {

namespace {

using namespace std::chrono_literals;

constexpr Duration pressed_time = 5s;
constexpr Duration retry_pause = 250ms;
// A member refuses batches until it has heard of us. These attempts take about four seconds.
constexpr unsigned refusals_max = 10;
constexpr Backoff refusal_pauses{.first = 20ms, .longest = 1s};
// Small requests and answers do not wait behind a message of this size.
constexpr std::size_t bulk_bytes = 64 << 10;

}  // namespace

// --- paths ---------------------------------------------------------------------------------------

void Peer::add(TimePoint now, Ticket ticket, Outgoing message) {
    if (message.to.address != member_.address) {
        on_gone(now, false);
        member_ = message.to;
    }
    if (message.message.size() >= bulk_bytes) last_bulk_ = ticket;
    // The greeting tells whether our packets can name their addressee, and lets us see restarts.
    const bool is_introduction = message.mode == SendMode::automatic && message.takes_preface() &&
                                 link_.standing() == Link::Standing::unknown;
    if (is_introduction && (commons_.has_free_stream() || commons_.context.host.watches_restarts()))
        check_run(now);

    const Path path = choose_path(message.kind, message.mode, pressure_on(now, message), reach(now));
    if (path == Path::local) return commons_.local.add(ticket, std::move(message));
    if (path == Path::packet) return commons_.packets.add(ticket, std::move(message));
    if (path == Path::both) send_spare(message);
    queue_.add(ticket, std::move(message));
    if (path == Path::none) queue_.end(ticket, {.error = Errc::incompatible_protocol});
}

Reach Peer::reach(TimePoint now) const {
    if (member_.name == commons_.context.name) return Reach::self;
    const Reach of_link = link_.reach(now);
    const bool is_usable = of_link == Reach::connected || of_link == Reach::dialable;
    return is_usable && queue_.has_any_up_to(last_bulk_) ? Reach::stalled : of_link;
}

// Requests and answers need no limit on their rate, because Calls knows how many are under way.
Pressure Peer::pressure_on(TimePoint now, const Outgoing& message) {
    const bool is_small_message = message.kind == Kind::message && message.mode == SendMode::automatic;
    const bool shows_loss = message.kind == Kind::repeat && message.traffic == Traffic::application;
    if (shows_loss || (is_small_message && !packet_rate_.take(now))) pressed_until_ = now + pressed_time;
    if (message.lacks_room_for_preface && reads_prefaces()) return Pressure::high;
    if (!connection_ && !commons_.has_free_stream()) return message.pressure;
    // A small message does not overtake those that wait.
    return now < pressed_until_ || (is_small_message && !queue_.empty()) ? Pressure::high : message.pressure;
}

void Peer::send_spare(Outgoing& answer) {
    if (!std::exchange(answer.is_spare, true)) commons_.add_copy(answer);
}

// What may have arrived stays on its path, unless it is an answer, which may come twice.
void Peer::reroute(TimePoint now) {
    const Reach current = link_.reach(now);
    if (std::exchange(routed_for_, current) == current) return;
    for (auto next = queue_.messages().begin(); next != queue_.messages().end();) {
        auto& [ticket, message] = *next++;
        const Path path = choose_path(message.kind, message.mode, Pressure::high, current);
        if (path == Path::stream) continue;
        if (path == Path::none) {
            queue_.end(ticket, {.error = Errc::incompatible_protocol});
        } else if (path == Path::packet && message.stage == Stage::unsent) {
            queue_.move_to(commons_.packets, ticket);
        } else if (message.kind == Kind::answer) {
            send_spare(message);
        }
    }
}

// --- what the node wants -------------------------------------------------------------------------

void Peer::check_run(TimePoint now) { wants_run_ |= knows_run() || reach(now) == Reach::dialable; }

void Peer::on_renewed() {
    link_.on_renewed();
    is_doubtful_ = false;
    wants_run_ |= knows_run() && commons_.context.host.watches_restarts();
}

// A member that has left may still confirm what is under way.
void Peer::on_gone(TimePoint now, bool has_left) {
    const Error why = about_member(Errc::no_response, member_.name, " has failed or left");
    link_.on_gone();
    wants_run_ = is_doubtful_ = false;
    queue_.fail_if(why, [](const Outgoing& message) { return message.stage == Stage::unsent; });
    if (!has_left || queue_.empty()) give_up(now, why);
}

void Peer::give_up(TimePoint now, const Error& why) {
    queue_.fail_all(why);
    wants_run_ = false;
    refusals_ = 0;
    abandon_connection();
    link_.enter(now, Link::State::closed);
}

// --- what the member did -------------------------------------------------------------------------

void Peer::on_frame(TimePoint now, BytesView frame) {
    if (link_.state() == Link::State::dialing) return link_.enter(now, Link::State::connected);
    if (link_.state() == Link::State::connected) return on_greeting(now, frame);
    on_confirmation(now, frame);
}

void Peer::on_greeting(TimePoint now, BytesView frame) {
    const auto greeting = decode_greeting(frame);
    if (!greeting || greeting->name != member_.name) {
        if (!knows_run()) link_.avoid(now);  // or each small message would dial again
        return give_up(
            now, greeting
                     ? about_member(Errc::no_response, member_.name, " has lost its address to another node")
                     : about_member(Errc::malformed_message, member_.name, " has sent a malformed greeting"));
    }
    on_run(greeting->run);
    is_doubtful_ = false;
    if (connection_) commons_.slow_dials.erase(*connection_);
    batches_.on_greeting(now, *greeting, link_.time_in_state(now));
    link_.on_greeted(now);
}

void Peer::on_run(std::uint64_t run) {
    if (run != run_) {
        // An answer may be for the new run, and does no harm otherwise.
        queue_.fail_if(
            about_member(Errc::no_response, member_.name, " has restarted"), [run](const Outgoing& message) {
                return message.stage != Stage::unsent && (run == 0 || message.kind != Kind::answer);
            });
        if (run_ != 0 && run != 0) commons_.new_runs.push_back({member_.name, run, knows_run()});
    }
    run_ = run;
    wants_run_ = false;
}

void Peer::on_confirmation(TimePoint now, BytesView frame) {
    link_.enter(now, Link::State::idle);
    const Batches::Reception reception = batches_.on_confirmation(now, frame);
    wants_run_ = batches_.has_begun_message();
    switch (reception) {
        case Batches::Reception::malformed:
            return give_up(
                now, about_member(Errc::malformed_message, member_.name, " has sent a malformed frame"));
        // Pieces are lost with their connection. If they counted as progress, a proxy that cuts
        // long connections would have us begin the same message forever.
        case Batches::Reception::piece: return;
        case Batches::Reception::taken: refusals_ = 0; break;
        case Batches::Reception::full: link_.pause_until(now + retry_pause); break;
        case Batches::Reception::refused:
            if (++refusals_ == refusals_max)
                return give_up(
                    now, about_member(Errc::unknown_sender, member_.name, " does not list us as a member"));
            link_.pause_until(now + refusal_pauses.after(refusals_));
    }
    link_.on_progress();
}

void Peer::on_closed(TimePoint now, const Error& why) {
    forget_connection();
    // Messaging::stop() counts what is queued.
    if (why.code == Errc::shutting_down) return link_.enter(now, Link::State::closed);
    on_setback(now, link_.on_closed(now, why.code, run_ != 0), why);
}

void Peer::on_single_over(TimePoint now, OpId single, const Error& result) {
    if (singles_.on_written(single, result) || single != ping_ || link_.state() != Link::State::pinging)
        return;
    on_setback(now, link_.on_ping_over(now, !result.code),
               about_member(Errc::no_response, member_.name,
                            " does not answer, although its address accepts connections"));
}

void Peer::on_setback(TimePoint now, Link::Prospect prospect, const Error& why) {
    if (link_.standing() == Link::Standing::lacks_connections) on_run(0);
    // An introduction alone is not worth more streams to a Go member.
    if (link_.state() == Link::State::hung_up && !knows_run()) wants_run_ = false;
    if (prospect == Link::Prospect::retry) return reroute(now);
    // If streams have worked before, the member may be gone, and packets would vanish unreported.
    if (knows_run())
        queue_.fail_if(why, [](const Outgoing& message) { return message.kind == Kind::message; });
    reroute(now);
    // A caller cannot learn that its answer has failed, so answers wait until their deadline.
    queue_.fail_if(why, [&](const Outgoing& message) {
        return !knows_run() || message.is_spare || message.kind != Kind::answer;
    });
    wants_run_ = false;
    refusals_ = 0;
    if (has_work()) link_.pause_until(now + retry_pause);
}

// --- sending -------------------------------------------------------------------------------------

bool Peer::advance(TimePoint now, Wire& wire, bool must_yield) {
    // Such a member tells its deadlines from its first connection on. The few answers that it asked
    // for before cannot pile up, so they wait for as long as the connection lasts.
    if (reads_prefaces() && link_.is_open()) queue_.extend_assumed(now, now + commons_.context.tcp_timeout);
    queue_.expire(now);
    singles_.cancel_unwanted(now, wire);
    if (link_.is_slow_dial(now)) limit_slow_dial(now);
    if (link_.next(now, has_work()) == Link::Step::close_silent) {
        batches_.on_silence();
        abandon_connection();
        on_closed(now, Errc::timed_out);
    }
    reroute(now);
    if (!has_work()) link_.on_progress();
    if (!has_work() && link_.state() == Link::State::greeted) link_.enter(now, Link::State::idle);

    const bool yields = must_yield && link_.state() == Link::State::idle && !batches_.has_begun_message();
    const Link::Step step = yields ? Link::Step::close : link_.next(now, has_work());
    switch (step) {
        case Link::Step::close:
            abandon_connection();
            link_.enter(now, Link::State::closed);
            return !has_work();
        case Link::Step::dial:
        case Link::Step::ping: return !singles_.empty() || open_stream(now, wire, step);
        case Link::Step::send_singles: return singles_.send(now, wire);
        case Link::Step::send_batch: {
            const Batches::Frame frame = batches_.next(now);
            link_.on_batch_sent(now, frame.transfer_time);
            wire.send_frame(connection_.value_or(StreamId{}), frame.bytes, frame.may_compress);
            break;
        }
        case Link::Step::close_silent:
        case Link::Step::wait: break;
    }
    return true;
}

TimePoint Peer::next_deadline(TimePoint now) const {
    return std::min({queue_.next_deadline(), link_.next_deadline(now), singles_.next_deadline(now)});
}

bool Peer::open_stream(TimePoint now, Wire& wire, Link::Step step) {
    if (is_doubtful_ && commons_.slow_dials.size() >= PeerCommons::doubtful_streams_max) {
        link_.pause_until(now + retry_pause);
        return true;
    }
    if (!commons_.has_free_stream()) return false;
    if (step == Link::Step::ping) {
        ping_ = wire.ping_over_stream(member_, link_.ping_timeout());
        commons_.singles.emplace(ping_, member_.name);
        link_.enter(now, Link::State::pinging);
    } else if (const auto dialed = wire.dial(member_)) {
        commons_.connections.emplace(*dialed, member_.name);
        connection_ = dialed;
        link_.enter(now, Link::State::dialing);
        if (is_doubtful_) commons_.slow_dials.insert(*dialed);
    } else {
        give_up(now, {Errc::limit_exceeded, "too many streams are open"});
    }
    return true;
}

// A slow dial goes on only in one of the places that are set aside for those.
void Peer::limit_slow_dial(TimePoint now) {
    if (!connection_ || commons_.slow_dials.contains(*connection_)) return;
    is_doubtful_ = true;
    if (commons_.slow_dials.size() < PeerCommons::doubtful_streams_max)
        return void(commons_.slow_dials.insert(*connection_));
    abandon_connection();
    link_.enter(now, Link::State::closed);
    if (link_.standing() != Link::Standing::unknown) return;
    link_.avoid(now);  // TCP may be blocked
    wants_run_ = false;
}

void Peer::abandon_connection() {
    if (connection_) commons_.abandoned.push_back(*connection_);
    forget_connection();
}

void Peer::forget_connection() {
    if (!connection_) return;
    commons_.connections.erase(*connection_);
    commons_.slow_dials.erase(*connection_);
    connection_.reset();
}

}  // namespace memberlist::messaging
