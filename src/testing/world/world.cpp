#include "testing/world/world.hpp"

#include "base/overloaded.hpp"

namespace memberlist::sim {

using endpoint::Actions;
using endpoint::Endpoint;

namespace {

void mix_address(EffectsHash& hash, const SocketAddress& address) {
    hash.mix(address.ip.mapped_bytes());
    hash.mix(address.port);
}

void mix_error(EffectsHash& hash, const Error& error) {
    hash.mix(static_cast<std::uint64_t>(error.code.value()));
    hash.mix(as_bytes(std::string_view(error.code.category().name())));
    hash.mix(as_bytes(error.detail));
}

void mix_summary(EffectsHash& hash, const JoinSummary& summary) {
    hash.mix(summary.joined);
    hash.mix(summary.seeds.size());
    for (const SeedOutcome& outcome : summary.seeds) {
        hash.mix(as_bytes(outcome.seed));
        for (const auto* addresses : {&outcome.tried, &outcome.joined}) {
            hash.mix(addresses->size());
            for (const SocketAddress& address : *addresses) mix_address(hash, address);
        }
        hash.mix(outcome.failures.size());
        for (const JoinFailure& failure : outcome.failures) {
            mix_address(hash, failure.address.value_or(SocketAddress{}));
            mix_error(hash, failure.error);
        }
    }
}

}  // namespace

World::World(std::uint64_t seed) : rng_(seed), entropy_(seed ^ 0x656e74726f7079ULL) {}

// --- hosts and their processes -------------------------------------------------------------------

HostId World::add_host(std::string name, const SocketAddress& address) {
    const HostId id{static_cast<std::uint32_t>(hosts_.size())};
    Host& host = hosts_.emplace_back();
    host.name = std::move(name);
    host.address = address;
    host.clock.set_skew(now_, 0);
    network_.add_host();
    by_address_[address] = id;
    return id;
}

void World::boot(HostId id, endpoint::EndpointConfig config, core::Questions questions, std::uint64_t seed,
                 Telemetry telemetry) {
    Host& host = at(id);
    MEMBERLIST_ASSERT(!host.is_running());
    host.is_powered_off = false;
    host.is_paused = false;
    host.is_blocked = false;
    ++host.boots;
    by_address_[host.address] = id;
    config.swim.hash_key = *HashKey::draw(entropy_);
    config.swim.ping_key = *HashKey::draw(entropy_);
    const endpoint::EndpointConfig copy = config;
    host.process = std::make_unique<endpoint::Endpoint>(std::move(config), Rng(seed), entropy_, questions,
                                                        std::move(telemetry));
    for (Observer* observer : observers_) observer->on_boot(id, copy);
    if (copy.first_wait_until_ready) {
        for (Observer* observer : observers_) observer->on_operation(id, *copy.first_wait_until_ready);
    }
    step(id, [](Endpoint& process, TimePoint now, Actions& out) { process.start(now, out); });
}

void World::crash(HostId id, bool power_off) {
    Host& host = at(id);
    MEMBERLIST_ASSERT(host.is_running());
    host.is_powered_off = power_off;
    streams_.on_crash(id, host);
    host.process.reset();
    host.works_until = {};
    host.armed_at = TimePoint::max();
    host.is_paused = false;
    // The input that was waiting for a paused or blocked process is lost with the process.
    for (const SimEvent& event : host.backlog) {
        if (event.kind == SimEventKind::datagram) packets_.remove(event.subject);
    }
    host.backlog.clear();
    host.backlog_bytes = 0;
    host.unsent.clear();
    for (Observer* observer : observers_) observer->on_crash(id);
}

void World::move(HostId id, const SocketAddress& address) {
    Host& host = at(id);
    MEMBERLIST_ASSERT(!host.is_running());
    if (const auto old = by_address_.find(host.address); old != by_address_.end() && old->second == id) {
        by_address_.erase(old);
    }
    host.address = address;
    by_address_[address] = id;
}

void World::pause(HostId id) { at(id).is_paused = true; }

void World::resume(HostId id) {
    Host& host = at(id);
    if (!host.is_paused && !host.is_blocked) return;
    host.is_paused = false;
    const bool was_blocked = std::exchange(host.is_blocked, false);
    host.resumed_at = now_;
    for (const auto& [to, data] : std::exchange(host.unsent, {})) send(id, to, data);
    const std::vector<SimEvent> backlog = std::exchange(host.backlog, {});
    host.backlog_bytes = 0;
    // A paused process that resumes may see its timers before or after its packets, so the order is
    // drawn at random. The timers of a blocked process never stopped, so they come first.
    const bool timers_first = was_blocked || rng_.below(2) == 0;
    if (timers_first) wake(id, host.armed_at);
    for (const SimEvent& event : backlog)
        queue_.push(now_, event.kind, event.host, event.subject, event.detail);
    if (!timers_first) queue_.push(now_, SimEventKind::wake, id);
}

void World::set_skew(HostId id, std::int64_t skew_ppm) {
    Host& host = at(id);
    host.clock.set_skew(now_, skew_ppm);
    arm_again(id, host);
}

void World::step_clock(HostId id, Duration time) {
    Host& host = at(id);
    host.clock.step(now_, time);
    arm_again(id, host);
}

// Schedules the process's wake-up anew after its host's clock has changed, since its next deadline
// now falls on another world time.
void World::arm_again(HostId id, Host& host) {
    if (!host.is_running()) return;
    host.armed_at = TimePoint::max();
    arm(id, host);
}

HostId World::find(const SocketAddress& address) const {
    const auto found = by_address_.find(address);
    return found == by_address_.end() ? no_host : found->second;
}

// --- time ----------------------------------------------------------------------------------------

bool World::advance(TimePoint end) {
    if (queue_.next() > end) {
        now_ = end;
        return false;
    }
    const SimEvent event = queue_.pop();
    now_ = event.at;
    ++events_;
    handle(event);
    return true;
}

void World::call_at(TimePoint at, std::function<void()> call) {
    auto [name, slot] = calls_.add();
    slot = std::move(call);
    queue_.push(std::max(at, now_), SimEventKind::call, no_host, name);
}

void World::handle(const SimEvent& event) {
    if (event.host != no_host && defer(event)) return;
    switch (event.kind) {
        case SimEventKind::wake: return wake(event.host, event.at);
        case SimEventKind::datagram: return deliver(event);
        case SimEventKind::call: {
            const auto call = std::exchange(*calls_.find(event.subject), {});
            calls_.remove(event.subject);
            return call();
        }
        case SimEventKind::dial_retried:
        case SimEventKind::dial_arrived:
        case SimEventKind::dial_accepted:
        case SimEventKind::dial_answered:
        case SimEventKind::stream_ready:
        case SimEventKind::stream_closed:
        case SimEventKind::stream_reset: return streams_.on_event(event);
    }
}

// Returns true if the event must not be handled now. Events for a paused or blocked process are
// held back, packets only up to the size of the socket buffer. Wake-ups of a paused process are
// dropped, since resume() schedules a new one. Dials are not held back, because the operating
// system accepts connections without the process.
bool World::defer(const SimEvent& event) {
    Host& host = at(event.host);
    if (!host.is_paused && !host.is_blocked) return wait_for_work(host, event) || wait_for_turn(host, event);
    if (event.kind == SimEventKind::wake) return host.is_paused;
    if (event.kind == SimEventKind::dial_arrived || event.kind == SimEventKind::dial_retried) return false;
    if (event.kind == SimEventKind::datagram) {
        const std::size_t bytes = packets_.find(event.subject)->data.size();
        if (host.backlog_bytes + bytes > socket_buffer_bytes) {
            ++network_.counters().overflowed;
            packets_.remove(event.subject);
            return true;
        }
        host.backlog_bytes += bytes;
    }
    host.backlog.push_back(event);
    if (event.kind == SimEventKind::datagram) host.backlog.back().detail = 0;
    return true;
}

// Postpones an event while its process is busy computing (spend()). Returns whether it did.
bool World::wait_for_work(const Host& host, const SimEvent& event) {
    const bool is_for_system =
        event.kind == SimEventKind::dial_arrived || event.kind == SimEventKind::dial_retried;
    if (host.works_until <= now_ || is_for_system) return false;
    queue_.push(host.works_until, event.kind, event.host, event.subject, event.detail);
    return true;
}

// Postpones a packet while its process is still reading earlier packets (set_read_time()). Returns
// whether it did.
bool World::wait_for_turn(Host& host, const SimEvent& event) {
    const bool has_waited = event.detail == 1;
    if (event.kind != SimEventKind::datagram || host.read_time == Duration::zero() || has_waited)
        return false;
    const TimePoint turn = std::max(now_, host.busy_until);
    host.busy_until = turn + host.read_time;
    if (turn == now_) return false;
    queue_.push(turn, event.kind, event.host, event.subject, 1);
    return true;
}

void World::wake(HostId id, TimePoint at_time) {
    Host& host = at(id);
    // Ignore a stale wake-up: the process has ended, or is to be woken later.
    if (!host.is_running() || host.armed_at > std::max(at_time, now_)) return;
    host.armed_at = TimePoint::max();
    const auto deadline = host.process->next_deadline();
    if (!deadline || host.clock.when(*deadline) > now_) return arm(id, host);
    step(id, [](Endpoint& process, TimePoint now, Actions& out) { process.on_deadline(now, out); });
}

void World::arm(HostId id, Host& host) {
    const auto deadline = host.process->next_deadline();
    if (!deadline) return;
    const TimePoint due = std::max(now_, host.clock.when(*deadline));
    // Keep an earlier wake-up, if one is scheduled. When it comes due, wake() schedules the next.
    if (due >= host.armed_at) return;
    host.armed_at = due;
    queue_.push(due, SimEventKind::wake, id);
}

// --- actions -------------------------------------------------------------------------------------

void World::perform(HostId id, Host& host) {
    for (endpoint::Action& action : actions_.list()) {
        const auto* datagram = std::get_if<endpoint::SendDatagram>(&action);
        const BytesView payload = datagram != nullptr ? actions_.payload(*datagram) : BytesView{};
        if (datagram != nullptr) host.process->counters().count<&Stats::datagrams_sent>();
        hash(id, action, payload);
        for (Observer* observer : observers_) observer->on_action(id, action, payload);
        std::visit(
            Overloaded{
                [&](const endpoint::SendDatagram& sent) {
                    if (host.is_blocked) {
                        host.unsent.emplace_back(sent.to, to_bytes(payload));
                    } else {
                        send(id, sent.to, payload);
                    }
                },
                [&](const endpoint::Connect& dial) { streams_.dial(id, dial.id, dial.to); },
                [&](const endpoint::WriteStream& written) { streams_.write(id, written.id, written.data); },
                [&](const endpoint::FinishStream& stream) { streams_.finish(id, stream.id); },
                [&](const endpoint::AbortStream& stream) { streams_.abort(id, stream.id); },
                [&](const endpoint::ResolveSeed& asked) { resolve(id, asked); },
                // Lookups are not canceled: the simulated name server answers them anyway.
                [](const endpoint::ForgetSeeds&) {},
                [](const endpoint::Announce&) {},
                [&](const endpoint::Finish&) {},
                [](const endpoint::KeptReport&) {},
            },
            action);
    }
    for (Observer* observer : observers_) observer->on_step(id);
    arm(id, host);
}

void World::hash(HostId id, const endpoint::Action& action, BytesView datagram) {
    hash_.mix(static_cast<std::uint64_t>(now_.time_since_epoch().count()));
    hash_.mix(std::uint64_t{static_cast<std::uint32_t>(id)} << 8 | action.index());
    std::visit(
        Overloaded{
            [&](const endpoint::SendDatagram& sent) {
                hash_.mix(sent.to.ip.mapped_bytes());
                hash_.mix(datagram);
            },
            [&](const endpoint::WriteStream& written) { hash_.mix(BytesView(written.data)); },
            [&](const endpoint::Connect& dial) {
                hash_.mix(static_cast<std::uint64_t>(dial.id));
                mix_address(hash_, dial.to);
            },
            [&](const endpoint::Announce& announce) {
                hash_.mix(announce.event.index());
                if (const auto* tried = std::get_if<SeedsTried>(&announce.event)) {
                    mix_summary(hash_, tried->summary);
                    mix_error(hash_, tried->error);
                }
            },
            [&](const endpoint::Finish& finish) {
                hash_.mix(static_cast<std::uint64_t>(finish.operation));
                mix_error(hash_, finish.error);
                mix_summary(hash_, finish.join);
            },
            [&](const endpoint::ResolveSeed& asked) {
                hash_.mix(static_cast<std::uint64_t>(asked.join));
                hash_.mix(as_bytes(asked.seed.text));
            },
            [&](const endpoint::ForgetSeeds& over) { hash_.mix(static_cast<std::uint64_t>(over.join)); },
            [&](const auto& stream) { hash_.mix(static_cast<std::uint64_t>(stream.id)); },
        },
        action);
}

Logger World::hashing_logger(HostId id) {
    const auto sink = [this, id](const LogRecord& record) {
        hash_.mix(static_cast<std::uint64_t>(now_.time_since_epoch().count()));
        hash_.mix(std::uint64_t{static_cast<std::uint32_t>(id)} << 8 |
                  static_cast<std::uint8_t>(record.level));
        hash_.mix(as_bytes(render(record)));
        for (Observer* observer : observers_) observer->on_log(id, record);
    };
    return {sink, LogLevel::trace};
}

void World::send(HostId id, const SocketAddress& to_address, BytesView data) {
    const HostId to = find(to_address);
    if (to == no_host) {
        ++network_.counters().packets;
        ++network_.counters().no_receiver;
        return;
    }
    if (network_.profile(id, to).rejects_packets) return refuse(id, to);
    const auto arrivals = network_.send_packet(now_, id, to, data.size(), rng_);
    for (const auto& arrival : {arrivals.first, arrivals.second}) {
        if (arrival) launch(*arrival, to, host(id).address, to_address, data);
    }
}

void World::resolve(HostId id, const endpoint::ResolveSeed& asked) {
    constexpr Duration usual_delay = 1ms;
    ++lookups_;
    const auto entry = names_.find(asked.seed.host);
    Result<std::vector<SocketAddress>> found = asked.seed.resolve_error("not in the virtual name server");
    if (entry != names_.end()) {
        found = entry->second.addresses;
        for (SocketAddress& address : *found) address.port = asked.seed.port;
    }
    const Duration delay = entry == names_.end() ? usual_delay : entry->second.delay;
    call_at(now_ + delay, [this, id, boots = host(id).boots, asked, found] {
        if (!host(id).is_running() || host(id).boots != boots) return;
        step(id, [&](Endpoint& process, TimePoint now, Actions& out) {
            process.on_seed_resolved(now, asked, found, out);
        });
    });
}

void World::launch(TimePoint at_time, HostId to, const SocketAddress& from, const SocketAddress& address,
                   BytesView data) {
    auto [name, packet] = packets_.add();
    packet.from = from;
    packet.to = address;
    packet.data.assign(data.begin(), data.end());
    queue_.push(at_time, SimEventKind::datagram, to, name);
}

// Sends ICMP's "port unreachable" back to the sender of a packet, if that sender has
// `detect_closed_ports` set.
void World::refuse(HostId sender, HostId receiver) {
    const auto listens = [this, sender] {
        return sender != no_host && host(sender).is_running() && !host(sender).is_paused &&
               process(sender).state().config.detect_closed_ports;
    };
    const auto arrival =
        listens() ? network_.send_packet(now_, receiver, sender, 0, rng_).first : std::nullopt;
    if (!arrival) return;
    call_at(*arrival, [this, sender, listens, address = host(receiver).address] {
        if (!listens()) return;
        step(sender, [&](Endpoint& process, TimePoint now, Actions& out) {
            process.on_packet_refused(now, address, out);
        });
    });
}

void World::deliver(const SimEvent& event) {
    Packet& packet = *packets_.find(event.subject);
    Host& host = at(event.host);
    if (!host.is_running() || host.address != packet.to) {
        ++network_.counters().no_receiver;
        if (host.address == packet.to && !host.is_powered_off) refuse(find(packet.from), event.host);
        return packets_.remove(event.subject);
    }
    ++network_.counters().delivered;
    step(event.host, [&](Endpoint& process, TimePoint now, Actions& out) {
        process.on_datagram(now, packet.from, packet.data, out);
    });
    packets_.remove(event.subject);
}

}  // namespace memberlist::sim
