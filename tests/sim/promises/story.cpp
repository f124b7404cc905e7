// Servers and short jobs that use the public API at random, with or without faults.
#include <deque>
#include <random>

#include "api/running_node.hpp"
#include "ledger.hpp"
#include "serf/testing.hpp"
#include "testing/virtual_engine.hpp"

namespace memberlist::promises {
namespace {

using namespace std::chrono_literals;

// The only use of the library's insides: testing::Network offers no way to spend time.
void spend(const Memberlist& node, Duration time) {
    auto& engine = dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(node).engine());
    engine.world().spend(engine.host(), time);
}

class Story {
public:
    explicit Story(std::uint64_t seed) : random_(seed), network_(seed) {}

    Ledger play() {
        ledger_.has_faults = !one_in(3);
        network_.set_quality(usual_link_);
        for (std::size_t i = 0; i < servers_; ++i) start(server_name(i));
        network_.run_for(15s);
        for (int i = 0; i < 80; ++i) {
            act();
            network_.run_for(one_of<Duration>({0ms, 3ms, 50ms, 300ms, 1s}));
        }
        heal();
        network_.run_for(90s);
        for (std::size_t run = 0; run < programs_.size(); ++run) {
            if (is_serf_ || ledger_.runs[run].stopped != never) continue;
            for (const TableEntry& entry : programs_[run].node.table("t").snapshot().entries())
                ledger_.runs[run].final_table[entry.member] = entry.value;
        }
        Ledger seen = ledger_;
        for (Program& program : programs_) program.node.shutdown();
        network_.run_for(10s);
        return seen;
    }

private:
    struct Program {
        Memberlist node;
        std::optional<serf::Serf> serf;
    };

    std::size_t below(std::size_t count) { return static_cast<std::size_t>(random_() % count); }
    bool one_in(std::size_t count) { return below(count) == 0; }
    template <class T>
    T one_of(const std::vector<T>& all) {
        return all[below(all.size())];
    }
    static std::string server_name(std::size_t place) { return "s" + std::to_string(place); }
    void tell(const std::string& line) {
        ledger_.story.push_back(std::to_string(network_.now().time_since_epoch() / 1ms) + " ms: " + line);
    }

    void act() {
        std::vector<std::size_t> running;
        for (std::size_t place = 0; place < servers_; ++place) {
            const std::size_t run = latest_.at(server_name(place));
            const TimePoint stopped = ledger_.runs[run].stopped;
            if (stopped == never) running.push_back(run);
            if (stopped < network_.now() && one_in(3)) start(server_name(place));
        }
        const std::size_t run = one_of(running);
        const auto stays = [&](std::size_t any) { return ledger_.runs[any].end() == never; };
        const bool may_stop = std::ranges::count_if(running, stays) > 2 || !stays(run);
        const std::size_t choice = below(20);
        if (choice == 0) return start_job();
        if (choice == 1 && may_stop) return work_and_leave(run);
        if (choice == 2 && may_stop && ledger_.has_faults) return stop(run, "crashes");
        if (choice < 6 && ledger_.has_faults) return disturb(ledger_.runs[run].name);
        work(run);
    }

    void disturb(const std::string& name) {
        switch (below(4)) {
            case 0: tell(name + " is cut off"); return network_.partition({name});
            case 1: {
                const auto time = one_of<Duration>({700ms, 3s, 12s});
                tell(name + " pauses for " + std::to_string(time / 1ms) + " ms");
                return network_.pause(name, time);
            }
            case 2: tell("links lose a fifth"); return network_.set_quality({.jitter = 30ms, .loss = 0.2});
            default: return heal();
        }
    }

    void heal() {
        tell("the network heals");
        network_.heal();
        network_.set_quality(usual_link_);
    }

    // --- programs ---

    Config config_of(const std::string& name) {
        Config config = Config::own_cluster("promises", Bytes(16, 1));
        config.name = name;
        config.log = nullptr;
        config.compression = CompressionMethod::none;
        if (latest_.contains(name)) config.advertise = programs_[latest_[name]].node.local_node().address;
        for (std::size_t place = 0; place < servers_; ++place) {
            const std::string seed = server_name(place);
            if (seed != name && latest_.contains(seed)) config.seeds.push_back(seed);
        }
        // A job that knows only one seed is news to the other servers.
        if (name.starts_with("job")) {
            config.seeds = {one_of(config.seeds)};
            ledger_.runs.back().seed_started = ledger_.runs[latest_[config.seeds[0]]].started;
        }
        return config;
    }

    // Fails while the last run of this name has not stopped.
    Result<Program> create(const std::string& name, std::size_t run) {
        const auto handle = [this, run, time = one_of<Duration>({0ms, 0ms, 2ms, 30ms})](BytesView payload) {
            const std::size_t id = std::stoul(std::string(as_text(payload).substr(0, 8)));
            ledger_.calls.at(id).handled.push_back({run, network_.now()});
            spend(programs_.at(run).node, time);
        };
        Config config = config_of(name);
        config.on_event = [this, run, handle](const Event& event) {
            if (const auto* left = std::get_if<NodeLeft>(&event))
                ledger_.runs.at(run).departures.push_back({left->node.name, network_.now(), left->graceful});
            const auto* message = std::get_if<UserMessage>(&event);
            if (message != nullptr && !is_serf_) handle(message->payload);
        };
        if (is_serf_) return create_serf(std::move(config), handle);
        config.on_message["m"] = [handle](const TopicMessage& message) { handle(message.payload); };
        config.on_request["m"] = [handle](const TopicRequest& request) {
            handle(request.payload);
            std::ignore = request.reply(request.payload);
        };
        auto node = network_.create(std::move(config));
        if (!node) return node.error();
        std::ignore = node->table("t");
        return Program{*node, std::nullopt};
    }

    Result<Program> create_serf(Config node, const std::function<void(BytesView)>& handle) {
        serf::Config config = serf::Config::lan();
        config.node = std::move(node);
        config.on_event = [handle](const serf::Event& event) {
            if (const auto* user = std::get_if<serf::UserEvent>(&event)) handle(user->payload);
        };
        auto serf = serf::create_in(network_, std::move(config));
        if (!serf) return serf.error();
        return Program{serf->memberlist(), *serf};
    }

    void start(const std::string& name) {
        const std::size_t run = programs_.size();
        ledger_.runs.push_back({.name = name, .started = network_.now(), .is_founder = run < servers_});
        auto program = create(name, run);
        if (!program) return ledger_.runs.pop_back();
        programs_.push_back(std::move(*program));
        latest_[name] = run;
        tell(name + " starts");
    }

    void start_job() {
        const std::size_t run = programs_.size();
        start("job" + std::to_string(run));
        programs_.at(run).node.start_wait_until_ready(
            20s, [this, run](std::error_code error) { error ? stop(run, "gives up") : work_and_leave(run); });
    }

    void work_and_leave(std::size_t run) {
        work(run);
        Run& record = ledger_.runs[run];
        Program& program = programs_[run];
        if (record.leave_called == never) {
            record.leave_called = network_.now();
            record.was_ready_at_leave = program.node.is_ready();
            // A paused node begins its leave later.
            program.node.defer([this, run](std::error_code) {
                ledger_.runs[run].posts_failed_before_leave = programs_[run].node.stats().posts_failed;
            });
        }
        const auto timeout = ledger_.has_faults ? one_of<Duration>({500ms, 5s, 30s, no_timeout})
                                                : one_of<Duration>({30s, no_timeout});
        tell(record.name + " calls leave(" + std::to_string(timeout / 1ms) + " ms)");
        ++record.open_leaves;
        const auto on_left = [this, run](std::error_code error) {
            --ledger_.runs[run].open_leaves;
            if (ledger_.runs[run].stopped != never) return;
            ledger_.runs[run].has_left = !error;
            stop(run, error ? "fails to leave: " + error.message() : "has left");
        };
        program.serf ? program.serf->start_leave(timeout, on_left)
                     : program.node.start_leave(timeout, on_left);
    }

    void stop(std::size_t run, const std::string& why) {
        if (ledger_.runs[run].stopped != never) return;
        tell(ledger_.runs[run].name + ' ' + why);
        ledger_.runs[run].stopped = network_.now();
        programs_[run].serf ? programs_[run].serf->shutdown() : programs_[run].node.shutdown();
    }

    // --- calls ---

    void work(std::size_t run) {
        Memberlist& node = programs_[run].node;
        const std::vector<Node> members = node.members();
        if (members.empty() || (is_serf_ && ledger_.runs[run].end() != never)) return;
        if (!is_serf_ && one_in(4)) {
            const std::string value = std::to_string(random_());
            if (node.table("t").set("key", value)) ledger_.runs[run].own_entry = value;
        }
        const Node to = one_of(members);
        const auto kind = is_serf_ ? Kind::event
                                   : one_of<Kind>({Kind::post, Kind::post, Kind::post, Kind::send,
                                                   Kind::request, Kind::broadcast, Kind::reliable});
        const bool is_for_all = kind == Kind::broadcast || kind == Kind::event;
        const auto mode = one_of<SendMode>({SendMode::automatic, SendMode::stream});
        const std::size_t bytes = is_for_all || !one_in(4) ? 20 : 20'000;
        const std::size_t first = ledger_.calls.size();
        for (auto left = one_of<int>({1, 1, 1, 3, 30}); left > 0; --left) {
            std::string payload = std::to_string(ledger_.calls.size());
            payload.resize(bytes, ' ');
            ledger_.calls.push_back({.kind = kind,
                                     .run = run,
                                     .to = is_for_all ? "" : to.name,
                                     .time = network_.now(),
                                     .follows_leave = ledger_.runs[run].leave_called != never,
                                     .may_be_packet = mode == SendMode::automatic && bytes < 1'000});
            if (!begin(ledger_.calls.size() - 1, to, payload, mode)) ledger_.calls.pop_back();
        }
        const std::array names{"post", "send", "request", "broadcast", "send_reliable", "user_event"};
        tell(ledger_.runs[run].name + ": " + std::to_string(ledger_.calls.size() - first) + " x " +
             names.at(static_cast<std::size_t>(kind)) + (is_for_all ? "" : " to " + to.name) + " of " +
             std::to_string(bytes) + " bytes" + (mode == SendMode::stream ? " on a stream" : "") +
             ", from call " + std::to_string(first));
    }

    // Returns false if the node has refused the call at once.
    bool begin(std::size_t id, const Node& to, const std::string& payload, SendMode mode) {
        Program& program = programs_[ledger_.calls[id].run];
        Memberlist& node = program.node;
        const auto complete = [this, id](std::error_code error, bool is_reply_right = true) {
            Call& call = ledger_.calls[id];
            ++call.completions;
            call.error = error;
            call.was_done_at_completion = is_reply_right && !call.handled.empty();
        };
        const auto on_reply = [complete, payload](std::error_code error, const Bytes& reply) {
            complete(error, as_text(reply) == payload);
        };
        switch (ledger_.calls[id].kind) {
            case Kind::post: return node.post(to.name, "m", payload, mode).has_value();
            case Kind::broadcast: return node.broadcast("m", payload).has_value();
            case Kind::event: return program.serf && program.serf->user_event("e", as_bytes(payload));
            case Kind::send: node.start_send(to.name, "m", payload, mode, no_timeout, complete); break;
            case Kind::request: node.start_request(to.name, "m", payload, 30s, mode, on_reply); break;
            case Kind::reliable: node.start_send_reliable(to, to_bytes(payload), no_timeout, complete); break;
        }
        return true;
    }

    std::mt19937_64 random_;
    const bool is_serf_ = one_in(5);
    const std::size_t servers_ = 3 + below(4);
    const testing::LinkQuality usual_link_{.delay = one_of<Duration>({1ms, 20ms})};
    Ledger ledger_;
    testing::Network network_;
    std::deque<Program> programs_;               // one for each of the ledger's runs
    std::map<std::string, std::size_t> latest_;  // the latest run of each name
};

}  // namespace

Ledger play(std::uint64_t seed) { return Story(seed).play(); }

}  // namespace memberlist::promises
