// messaging_cluster FIRST LAST: for each of these seeds, lets four nodes send messages and requests
// through one mild fault alone: slow handlers, silent connections or slow links. Then these mix
// with loss, broken streams, pauses, crashes, restarts, leaves, proxies and heirs. An heir is
// another node at the address of a crashed member. These rules must hold:
//
// - Every request and every send ends once. A reply is the one to its request.
// - A request is handled at most once per run of a node, and not at all if its caller was told so.
//   A run speaks only for itself: a late copy of a packet may reach another one.
// - A message on a connection arrives at most once, and in order. If it does not, its sender is
//   told. Only if both stop while it waits for its handler, the receiver counts it instead.
// - A send succeeds only after its handler has returned.
// - An heir handles nothing, except packets of a sender that the member had not greeted since it
//   joined.
// - A mild fault alone gets nobody suspected, and loses nothing. But slow handlers may refuse
//   requests.
// - When the faults are over, everything succeeds.
#include <algorithm>
#include <array>
#include <iostream>
#include <map>
#include <set>

#include "api/running_node.hpp"
#include "memberlist/testing.hpp"
#include "testing/virtual_engine.hpp"

namespace memberlist::messaging_cluster {
namespace {

using namespace std::chrono_literals;

enum class Faults : std::uint8_t { slow_handlers, silent_connections, slow_links, mixed, none };

struct Sent {
    std::size_t from = 0;  // the index of a run
    // Sends and posts take the connection. A note may take a packet, and be lost or duplicated.
    enum Kind : std::uint8_t { request, send, post, note } kind = request;
    Faults faults = Faults::none;
    std::string to{};
    SendMode mode = SendMode::automatic;
    TimePoint time{};  // of the call, or the end of a pause that has held it up
    bool may_lack_preface = false;
    bool may_reach_two_runs = false;
    TimePoint handler_returned = TimePoint::max();
    int handled = 0;
    int ended = 0;
    std::error_code error{};

    bool has_completion() const { return kind == request || kind == send; }
    bool may_fail() const {
        if (faults == Faults::mixed) return true;
        return kind == request && faults == Faults::slow_handlers && error == Errc::limit_exceeded;
    }
    bool is_over() const { return ended > 0 || (!has_completion() && handled > 0); }
};

struct Place {
    std::size_t run = 0;
    enum State : std::uint8_t { down, up, paused, leaving, inherited } state = down;
    Duration handler_time{};
};

std::size_t number_in(BytesView payload) { return std::stoul(std::string(as_text(payload.first(8)))); }
std::string name_of(std::size_t place) { return "n" + std::to_string(place); }

std::string describe(Faults faults) {
    constexpr std::array names{"slow handlers alone", "silent connections alone", "slow links alone",
                               "mixed faults", "no faults"};
    return names.at(static_cast<std::size_t>(faults));
}

class Trial {
public:
    explicit Trial(std::uint64_t seed) : rng_(seed), network_(seed) {}

    // Adds to `totals` what happened, and returns the rules that were broken.
    std::vector<std::string> run(std::map<std::string, std::uint64_t>& totals) {
        for (std::size_t i = 0; i < places_.size(); ++i) start(i);
        network_.run_for(3s);
        run_mild_fault();
        faults_ = Faults::mixed;
        for (int round = 0; round < 120; ++round) {
            if (rng_.below(5) == 0) disturb(rng_.below(places_.size()));
            if (rng_.below(15) == 0)
                add_mild_fault(draw_mild_fault(), places_.at(rng_.below(places_.size())));
            send_some(rng_.below(places_.size()));
            pass_time();
        }
        calm_down();
        for (int round = 0; round < 8; ++round) send_some(rng_.below(places_.size()));
        network_.run_for(30s);
        for (const Sent& sent : sent_)
            expect(!sent.has_completion() || sent.ended == 1, "an operation did not end once");
        for (Memberlist& node : runs_) node.shutdown();
        judge(totals);
        return broken_;
    }

private:
    void expect(bool holds, const char* otherwise) {
        if (!holds) broken_.emplace_back(otherwise);
    }
    sim::World& world() {
        return dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(runs_.front()).engine()).world();
    }
    sim::HostId host_of(const Place& place) { return world().find(runs_[place.run].bound_address()); }

    std::string payload_for(std::size_t number) {
        constexpr std::array<std::size_t, 8> sizes{8, 8, 8, 64, 900, 2'000, 2'000, 12'000};
        std::string payload = std::to_string(number);
        const bool goes_in_pieces = rng_.below(faults_ == Faults::slow_links ? 40 : 200) == 0;
        payload.resize(goes_in_pieces ? 70'000 + rng_.below(330'000) : sizes.at(rng_.below(sizes.size())),
                       ' ');
        return payload;
    }

    void pass_time() { network_.run_for(rng_.below(rng_.below(4) == 0 ? Duration(1500ms) : Duration(20ms))); }

    // Every handler calls it. Returns the number of the message.
    std::size_t handle(const Place& place, const TopicMessage& message) {
        const std::size_t number = number_in(message.payload);
        Sent& sent = sent_[number];
        world().spend(host_of(place), place.handler_time);
        if (place.state == Place::inherited) {
            expect(sent.may_lack_preface, "an heir handled what was meant for another");
        } else {
            ++sent.handled;
            sent.handler_returned = runs_[place.run].now();
        }
        return number;
    }

    // After a pause, a node may learn that a member is gone before it takes up the calls that wait.
    void forget_greeting(std::size_t run, const std::string& member) {
        for (Sent& sent : sent_) {
            if (sent.from == run && sent.to == member && sent.time == network_.now())
                sent.may_lack_preface |= sent.mode == SendMode::automatic;
        }
    }

    void add_handlers(Config& config, const Place& place) {
        config.on_event = [this, run = runs_.size()](const Event& event) {
            if (const auto* left = std::get_if<NodeLeft>(&event)) forget_greeting(run, left->node.name);
            if (faults_ != Faults::mixed && std::holds_alternative<NodeSuspected>(event))
                broken_.push_back("a member was suspected with " + describe(faults_));
        };
        config.on_message["n"] = [this, &place](const TopicMessage& message) { handle(place, message); };
        config.on_message["m"] =
            [this, &place, last = std::map<std::size_t, std::size_t>()](const TopicMessage& message) mutable {
                const std::size_t number = handle(place, message);
                expect(std::exchange(last[sent_[number].from], number + 1) <= number,
                       "a message came out of order");
            };
        config.on_request["r"] = [this, &place, seen = std::set<std::size_t>()](
                                     Memberlist& node, const TopicRequest& request) mutable {
            const std::size_t number = handle(place, request);
            expect(seen.insert(number).second, "a request was handled twice");
            node.start_timer(rng_.below(4) == 0 ? rng_.below(Duration(2s)) : 0s,
                             [request, answer = payload_for(number)](std::error_code) {
                                 std::ignore = request.reply(answer);
                             });
        };
    }

    void start(std::size_t place, Place::State state = Place::up) {
        // The last run may still be in a handler.
        if (runs_.size() >= places_.size())
            network_.run_until([&] { return !world().host(host_of(places_.at(place))).is_running(); }, 1min);
        constexpr Duration packet_life = 810ms;  // held back, and then duplicated as late
        for (Sent& sent : sent_)
            sent.may_reach_two_runs |= sent.kind == Sent::request && sent.to == name_of(place) &&
                                       network_.now() - sent.time < packet_life;
        Config config = Config::lan();
        config.name = (state == Place::inherited ? "heir-of-" : "") + name_of(place);
        config.log = nullptr;
        config.advertise = *SocketAddress::parse("10.1.0." + std::to_string(place + 1) + ":7946");
        config.seeds = {"n0", "n1", "n2", "n3"};
        config.seed_rejoin_interval = 10s;
        config.compression = compression_;
        // These restart as Go does, so that no higher incarnation reveals it.
        if (place % 2 == 1) config.first_incarnation = 1;
        add_handlers(config, places_.at(place));
        places_.at(place) = {runs_.size(), state};
        runs_.push_back(network_.create(config).value());
        world().set_proxy(host_of(places_.at(place)), rng_.below(3) == 0);
    }

    Faults draw_mild_fault() { return static_cast<Faults>(rng_.below(3)); }

    void add_mild_fault(Faults fault, Place& place) {
        if (fault == Faults::slow_handlers) place.handler_time = rng_.below(Duration(100ms));
        if (fault == Faults::silent_connections) world().streams().silence(host_of(place));
        if (fault == Faults::slow_links)
            world().network().profile().stream_bytes_per_second = std::uint64_t{16'000} << rng_.below(7);
    }

    // All send to one member, so that its handlers or its links fall behind.
    void run_mild_fault() {
        faults_ = draw_mild_fault();
        for (int round = 0; round < 30; ++round) {
            if (round % 10 == 2) add_mild_fault(faults_, places_.front());
            send_some(0);
            pass_time();
        }
        const TimePoint end = network_.now() + mild_timeout;
        while (network_.now() < end && !std::ranges::all_of(sent_, &Sent::is_over)) network_.run_for(1s);
        speed_up();
    }

    void speed_up() {
        world().network().profile() = {};
        for (Place& place : places_) place.handler_time = {};
    }

    void disturb(std::size_t index) {
        Place& place = places_.at(index);
        if (place.state != Place::up) return recover(index);
        switch (rng_.below(5)) {
            case 0: place.state = Place::paused; return world().pause(host_of(place));
            case 1:
                place.state = Place::down;
                runs_[place.run].shutdown();
                if (rng_.below(3) > 0) start(index, rng_.below(3) == 0 ? Place::inherited : Place::up);
                return;
            case 2:
                place.state = Place::leaving;
                runs_[place.run].start_leave(3s, [this, &place](std::error_code) {
                    runs_[place.run].shutdown();
                    place.state = Place::down;
                });
                return;
            default:
                const auto ppm = [&](std::uint64_t most) {
                    return static_cast<std::uint32_t>(rng_.below(most));
                };
                world().network().profile() = {.jitter = 5ms,
                                               .loss_ppm = ppm(500'000),
                                               .duplicate_ppm = ppm(200'000),
                                               .reorder_ppm = ppm(200'000),
                                               .reorder_by = 400ms,
                                               .piece_loss_ppm = ppm(20'000),
                                               .reset_ppm = ppm(20'000)};
        }
    }

    void recover(std::size_t index) {
        Place& place = places_.at(index);
        if (place.state == Place::inherited) runs_[place.run].shutdown();
        if (place.state == Place::down || place.state == Place::inherited) start(index);
        if (place.state != Place::paused) return;
        place.state = Place::up;
        for (Sent& sent : sent_) {
            if (sent.from == place.run && !sent.is_over()) sent.time = network_.now();
        }
        world().resume(host_of(place));
    }

    void calm_down() {
        speed_up();
        network_.run_for(5s);
        for (std::size_t i = 0; i < places_.size(); ++i) recover(i);
        network_.run_for(1min);
        faults_ = Faults::none;
    }

    void send_some(std::size_t to) {
        const Place& from = places_.at(rng_.below(places_.size()));
        if (from.state == Place::down || from.state == Place::paused) return;
        for (std::uint64_t left = 1 + rng_.below(rng_.below(60) == 0 ? 300 : 6); left > 0; --left)
            send_one(from.run, name_of(to));
    }

    Duration draw_timeout() {
        if (faults_ == Faults::none) return 20s;
        if (faults_ != Faults::mixed) return mild_timeout;
        if (rng_.below(4) > 0) return 20s;
        return 1ms + rng_.below(rng_.below(2) == 0 ? Duration(300ms) : Duration(3s));
    }

    void send_one(std::size_t run, const std::string& to) {
        Memberlist node = runs_[run];
        const std::size_t number = sent_.size();
        const std::string payload = payload_for(number);
        const auto kind = static_cast<Sent::Kind>(rng_.below(5) % 4);
        const Duration timeout = draw_timeout();
        const SendMode mode =
            kind == Sent::request || kind == Sent::note ? SendMode::automatic : SendMode::stream;
        const auto* const known = api::RunningNode::of(node).messenger().core().outbox().capabilities_of(to);
        const bool is_greeted = known != nullptr && known->keeps_connections();
        sent_.push_back({.from = run,
                         .kind = kind,
                         .faults = faults_,
                         .to = to,
                         .mode = mode,
                         .time = node.now(),
                         .may_lack_preface = mode == SendMode::automatic && !is_greeted});
        const auto end = [this, number](std::error_code error, const Bytes& reply = {}) {
            Sent& sent = sent_[number];
            ++sent.ended;
            sent.error = error;
            if (error) return;
            if (sent.kind == Sent::request) return expect(number_in(reply) == number, "a wrong reply");
            expect(sent.handler_returned <= runs_[sent.from].now(), "a send succeeded before its handler");
        };
        OpId id{};
        if (kind == Sent::request) {
            id = node.start_request(to, "r", payload, timeout, mode, end);
        } else if (kind == Sent::send) {
            id = node.start_send(to, "m", as_bytes(payload), mode, no_timeout, end);
        } else if (const auto posted = node.post(to, kind == Sent::post ? "m" : "n", payload, mode, timeout);
                   !posted) {
            end(posted.error().code);
        }
        if (faults_ == Faults::mixed && rng_.below(30) == 0) node.cancel(id);
    }

    void judge(std::map<std::string, std::uint64_t>& totals) {
        std::map<std::size_t, std::uint64_t> lost_posts;
        for (const Sent& sent : sent_) {
            const bool is_shed = sent.error == Errc::limit_exceeded;
            const bool is_refused = is_shed || sent.error == Errc::unknown_node;
            expect(!is_refused || sent.handled == 0 || sent.may_reach_two_runs,
                   "something refused was handled");
            if (!sent.may_fail() && (sent.error || sent.handled != 1))
                broken_.push_back("a failure with " + describe(sent.faults) + ": " +
                                  (sent.error ? sent.error.message() : "not handled once"));
            if (is_shed) ++totals["shed"];
            if (sent.kind == Sent::note) continue;
            expect(sent.kind == Sent::request || sent.handled <= 1, "a message arrived twice");
            const bool is_lost = !sent.error && sent.handled == 0;
            expect(!is_lost || sent.kind == Sent::post, "something succeeded and did not arrive");
            if (is_lost) ++lost_posts[sent.from];
            ++totals[is_lost || sent.error ? "reported" : "arrived"];
        }
        std::uint64_t left_to_receivers = 0;
        for (const auto& [run, lost] : lost_posts) {
            const std::uint64_t uncounted = lost - std::min(lost, runs_[run].stats().posts_failed);
            const bool is_last_run = std::ranges::find(places_, run, &Place::run) != places_.end();
            expect(uncounted == 0 || !is_last_run, "a lost post was not counted");
            left_to_receivers += uncounted;
        }
        std::uint64_t dropped_at_stops = 0;
        for (const Memberlist& node : runs_) {
            for (const auto& drop : node.stats().drops)
                dropped_at_stops += drop.reason == "shutting_down" ? drop.count : 0;
        }
        expect(left_to_receivers <= dropped_at_stops, "a lost post was counted by neither side");
        for (const Memberlist& node : runs_) totals["repeats"] += node.stats().requests_repeated;
        totals["restarts"] += runs_.size() - places_.size();
    }

    // Longer than any backlog that a mild fault causes.
    static constexpr Duration mild_timeout = 10min;

    Rng rng_;
    // Mostly none, because compressed payloads would fill no link.
    const CompressionMethod compression_ =
        rng_.below(8) == 0 ? CompressionMethod::lzw : CompressionMethod::none;
    Faults faults_ = Faults::none;
    testing::Network network_;
    std::array<Place, 4> places_;
    std::vector<Sent> sent_;
    std::vector<std::string> broken_;
    std::vector<Memberlist> runs_;
};

}  // namespace
}  // namespace memberlist::messaging_cluster

int main(int argc, char** argv) try {
    if (argc != 3) return std::cerr << "usage: messaging_cluster FIRST LAST\n", 2;
    std::map<std::string, std::uint64_t> totals;
    int failed = 0;
    for (std::uint64_t seed = std::stoull(argv[1]); seed <= std::stoull(argv[2]); ++seed) {
        const auto broken = memberlist::messaging_cluster::Trial(seed).run(totals);
        if (broken.empty()) continue;
        ++failed;
        for (const std::string& rule : std::set(broken.begin(), broken.end()))
            std::cout << "seed " << seed << ": " << rule << " (" << std::ranges::count(broken, rule)
                      << " times)\n";
    }
    for (const auto& [what, count] : totals) std::cout << count << ' ' << what << ", ";
    std::cout << failed << " seeds failed\n";
    return failed > 0 || totals["arrived"] == 0 ? 1 : 0;
} catch (const std::exception& error) {
    std::cerr << "messaging_cluster: " << error.what() << '\n';
    return 2;
}
