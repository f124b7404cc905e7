// messaging_cluster FIRST LAST: for each of these seeds, lets four nodes send messages and requests
// through loss, broken streams, pauses, crashes, restarts and leaves. These rules must hold:
//
// - Every request and every send ends once. A reply is the one to its request.
// - A request is handled at most once per run of a node, and not at all if its caller was told so.
//   A run speaks only for itself: a late copy of a packet may reach another one.
// - A message on a connection arrives at most once, and in order. If it does not, its sender is
//   told.
// - When the faults are over, everything succeeds.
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

struct Sent {
    std::size_t from = 0;  // the index of a run
    enum Kind : std::uint8_t { request, send, post } kind = request;
    bool must_succeed = false;
    std::string to{};
    TimePoint time{};
    bool may_reach_two_runs = false;
    int handled = 0;
    int ended = 0;
    std::error_code error{};
};

struct Place {
    std::size_t run = 0;
    enum State : std::uint8_t { down, up, paused, leaving } state = down;
};

std::size_t number_in(BytesView payload) { return std::stoul(std::string(as_text(payload.first(8)))); }
std::string name_of(std::size_t place) { return "n" + std::to_string(place); }

class Trial {
public:
    explicit Trial(std::uint64_t seed) : rng_(seed), network_(seed) {}

    // Adds to `totals` what happened, and returns the rules that were broken.
    std::vector<std::string> run(std::map<std::string, std::uint64_t>& totals) {
        for (std::size_t i = 0; i < places_.size(); ++i) start(i);
        network_.run_for(3s);
        for (int round = 0; round < 120; ++round) {
            if (rng_.below(5) == 0) disturb(rng_.below(places_.size()));
            send_some(false);
            network_.run_for(rng_.below(rng_.below(4) == 0 ? Duration(1500ms) : Duration(20ms)));
        }
        calm_down();
        for (int round = 0; round < 8; ++round) send_some(true);
        network_.run_for(30s);
        for (const Sent& sent : sent_)
            expect(sent.kind == Sent::post || sent.ended == 1, "an operation did not end once");
        for (Memberlist& node : runs_) node.shutdown();
        judge(totals);
        return broken_;
    }

private:
    void expect(bool holds, const std::string& otherwise) {
        if (!holds) broken_.push_back(otherwise);
    }
    sim::World& world() {
        return dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(runs_.front()).engine()).world();
    }
    sim::HostId host_of(const Place& place) { return world().find(runs_[place.run].bound_address()); }

    std::string payload_for(std::size_t number) {
        constexpr std::array<std::size_t, 8> sizes{8, 8, 8, 64, 900, 2'000, 2'000, 12'000};
        std::string payload = std::to_string(number);
        payload.resize(sizes.at(rng_.below(sizes.size())), ' ');
        return payload;
    }

    void start(std::size_t place) {
        constexpr Duration packet_life = 810ms;  // held back, and then duplicated as late
        for (Sent& sent : sent_)
            sent.may_reach_two_runs |= sent.kind == Sent::request && sent.to == name_of(place) &&
                                       network_.now() - sent.time < packet_life;
        Config config = Config::lan();
        config.name = name_of(place);
        config.log = nullptr;
        config.advertise = *SocketAddress::parse("10.1.0." + std::to_string(place + 1) + ":7946");
        config.seeds = {"n0", "n1", "n2", "n3"};
        config.seed_rejoin_interval = 10s;
        config.on_message["m"] =
            [this, last = std::map<std::size_t, std::size_t>()](const TopicMessage& message) mutable {
                const std::size_t number = number_in(message.payload);
                ++sent_[number].handled;
                expect(std::exchange(last[sent_[number].from], number + 1) <= number,
                       "a message came out of order");
            };
        config.on_request["r"] = [this, seen = std::set<std::size_t>()](Memberlist& node,
                                                                        const TopicRequest& request) mutable {
            const std::size_t number = number_in(request.payload);
            expect(seen.insert(number).second, "a request was handled twice");
            sent_[number].handled = 1;
            node.start_timer(rng_.below(4) == 0 ? rng_.below(Duration(2s)) : 0s,
                             [request, answer = payload_for(number)](std::error_code) {
                                 std::ignore = request.reply(answer);
                             });
        };
        places_.at(place) = {runs_.size(), Place::up};
        runs_.push_back(network_.create(config).value());
    }

    void disturb(std::size_t index) {
        Place& place = places_.at(index);
        if (place.state != Place::up) return recover(index);
        switch (rng_.below(5)) {
            case 0: place.state = Place::paused; return world().pause(host_of(place));
            case 1:
                place.state = Place::down;
                runs_[place.run].shutdown();
                if (rng_.below(2) == 0) start(index);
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
        if (place.state == Place::down) start(index);
        if (place.state != Place::paused) return;
        place.state = Place::up;
        world().resume(host_of(place));
    }

    void calm_down() {
        world().network().profile() = {};
        network_.run_for(5s);
        for (std::size_t i = 0; i < places_.size(); ++i) recover(i);
        network_.run_for(1min);
    }

    void send_some(bool must_succeed) {
        const Place& from = places_.at(rng_.below(places_.size()));
        if (from.state == Place::down || from.state == Place::paused) return;
        Memberlist node = runs_[from.run];
        const std::string to = name_of(rng_.below(places_.size()));
        for (std::uint64_t left = 1 + rng_.below(rng_.below(60) == 0 ? 300 : 6); left > 0; --left) {
            const std::size_t number = sent_.size();
            const std::string payload = payload_for(number);
            const auto kind = static_cast<Sent::Kind>(rng_.below(4) % 3);
            const Duration timeout =
                must_succeed || rng_.below(8) > 0 ? 20s : 1ms + rng_.below(Duration(300ms));
            sent_.push_back({from.run, kind, must_succeed, to, network_.now()});
            const auto end = [this, number](std::error_code error, const Bytes& reply = {}) {
                ++sent_[number].ended;
                sent_[number].error = error;
                if (!error && sent_[number].kind == Sent::request)
                    expect(number_in(reply) == number, "a wrong reply");
            };
            OpId id{};
            if (kind == Sent::request) {
                id = node.start_request(to, "r", payload, timeout, SendMode::automatic, end);
            } else if (kind == Sent::send) {
                id = node.start_send(to, "m", as_bytes(payload), SendMode::stream, no_timeout, end);
            } else if (const auto posted = node.post(to, "m", payload, SendMode::stream, timeout); !posted) {
                end(posted.error().code);
            }
            if (!must_succeed && rng_.below(30) == 0) node.cancel(id);
        }
    }

    void judge(std::map<std::string, std::uint64_t>& totals) {
        std::map<std::size_t, std::uint64_t> lost_posts;
        for (const Sent& sent : sent_) {
            expect(sent.handled <= 1, "a message arrived twice");
            expect(sent.error != Errc::unknown_node || sent.handled == 0 || sent.may_reach_two_runs,
                   "something refused was handled");
            expect(!sent.must_succeed || (!sent.error && sent.handled == 1),
                   "a failure without faults: " + sent.error.message());
            const bool is_lost = !sent.error && sent.handled == 0;
            expect(!is_lost || sent.kind == Sent::post, "something succeeded and did not arrive");
            if (is_lost) ++lost_posts[sent.from];
            ++totals[is_lost || sent.error ? "reported" : "arrived"];
        }
        for (const auto& [run, lost] : lost_posts)
            expect(lost <= runs_[run].stats().posts_failed, "a lost post was not counted");
        for (const Memberlist& node : runs_) totals["repeats"] += node.stats().requests_repeated;
        totals["restarts"] += runs_.size() - places_.size();
    }

    Rng rng_;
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
        std::cout << "seed " << seed << ": " << broken.front() << " (" << broken.size() << " in all)\n";
    }
    for (const auto& [what, count] : totals) std::cout << count << ' ' << what << ", ";
    std::cout << failed << " seeds failed\n";
    return failed > 0 || totals["arrived"] == 0 ? 1 : 0;
} catch (const std::exception& error) {
    std::cerr << "messaging_cluster: " << error.what() << '\n';
    return 2;
}
