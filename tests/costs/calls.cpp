// Only the public API may appear here, so that the program also builds against earlier releases.
#include "calls.hpp"

#include <tuple>

#include "serf/testing.hpp"

namespace memberlist::costs {
namespace {

using namespace std::chrono_literals;

// A completion that counts a success as an outcome of a call that is made now.
auto on_success(Trial& trial) {
    return [&trial, called = trial.network.now()](std::error_code error, const auto&... /*value*/) {
        if (!error) trial.note_outcome(called);
    };
}

// The payload of a message is the time of its call.
std::string stamp(const Trial& trial) {
    return std::to_string(trial.network.now().time_since_epoch().count());
}
TimePoint time_in(BytesView payload) {
    return TimePoint(Duration(std::stoll(std::string(as_text(payload)))));
}

// Text that compresses about as well as JSON does.
std::string records(Trial& trial, std::size_t bytes) {
    std::string text;
    while (text.size() < bytes) {
        const std::string id = std::to_string(trial.network.next_seed() % 1'000'000'000);
        text += R"({"id":)" + id + R"(,"state":"ready"},)";
    }
    return text;
}

// Gossip takes a random time, so one trial makes twenty calls, from two members in turn.
void repeat_gossip(Trial& trial, const std::function<void(std::size_t member)>& call) {
    for (std::size_t i = 0; i < 20; ++i) {
        trial.expect(trial.others());
        call(i % 2);
        trial.network.run_for(1s + 1ms * (trial.network.next_seed() % 200));
    }
}

// --- membership ----------------------------------------------------------------------------------

Figures ready(Trial& trial) {
    trial.form();
    trial.begin();
    trial.expect(1);
    trial.add_newcomer().start_wait_until_ready(1min, on_success(trial));
    trial.await_outcomes(1min);
    return trial.finish();
}

// The member that leaves or crashes.
constexpr std::size_t leaver = 1;

struct Store final : Delegate {
    Bytes local_state(bool /*join*/) override { return to_bytes(text); }
    void merge_remote_state(BytesView state, bool /*join*/) override {
        has_last_write = has_last_write || as_text(state).ends_with("last");
    }

    std::string text;
    bool has_last_write = false;
};

// Forms the cluster and begins. An outcome is another member's report that the leaver has gone, if
// `counts` accepts it.
void watch_for_loss(Trial& trial, const std::function<bool(const NodeLeft&)>& counts,
                    const std::shared_ptr<Store>& leavers_store = nullptr) {
    auto called = std::make_shared<TimePoint>();
    trial.form([&](Config config) {
        if (config.name == Trial::name_of(leaver)) {
            config.delegate = leavers_store;
        } else if (!trial.vanishes(config.name)) {
            config.on_event = [&trial, called, counts](const Event& event) {
                const auto* const left = std::get_if<NodeLeft>(&event);
                if (left != nullptr && left->node.name == Trial::name_of(leaver) && counts(*left))
                    trial.note_outcome(*called);
            };
        }
        return trial.network.create(config).value();
    });
    trial.begin();
    trial.expect(trial.others());
    *called = trial.network.now();
}

Figures finish_with_leave(Trial& trial) {
    trial.nodes[leaver].start_leave(30s, [](std::error_code /*error*/) {});
    trial.await_outcomes(30s);
    return trial.finish();
}

Figures leave(Trial& trial) {
    watch_for_loss(trial, [](const NodeLeft& left) { return left.graceful; });
    return finish_with_leave(trial);
}

// The leave counts only once a member has merged the leaver's last write.
Figures leave_with_state(Trial& trial) {
    const auto ours = std::make_shared<Store>();
    const auto theirs = std::make_shared<Store>();
    ours->text = theirs->text = records(trial, 1'000);
    trial.config.delegate = theirs;
    watch_for_loss(
        trial, [theirs](const NodeLeft& left) { return left.graceful && theirs->has_last_write; }, ours);
    ours->text += "last";
    return finish_with_leave(trial);
}

Figures leave_returns(Trial& trial) {
    trial.form();
    trial.begin();
    trial.expect(1);
    trial.nodes[leaver].start_leave(30s, on_success(trial));
    trial.await_outcomes(30s);
    return trial.finish();
}

Figures crash(Trial& trial) {
    watch_for_loss(trial, [](const NodeLeft& left) { return !left.graceful; });
    trial.network.partition({Trial::name_of(leaver)});
    trial.nodes[leaver].shutdown();
    trial.await_outcomes(2min);
    return trial.finish();
}

// --- requests and messages -----------------------------------------------------------------------

void form_with_echo(Trial& trial) {
    trial.config.on_request["echo"] = [](const TopicRequest& request) {
        std::ignore = request.reply(request.payload);
    };
    trial.form();
}

Figures requests_in_turn(Trial& trial, std::size_t count, std::size_t bytes) {
    form_with_echo(trial);
    trial.begin();
    trial.expect(count);
    const std::string payload = records(trial, bytes);
    for (std::size_t i = 0; i < count; ++i) {
        const TimePoint called = trial.network.now();
        if (trial.nodes[0].request(Trial::name_of(1), "echo", payload, 2s)) trial.note_outcome(called);
    }
    return trial.finish();
}

Figures small_request(Trial& trial) { return requests_in_turn(trial, 200, 100); }
Figures large_request(Trial& trial) { return requests_in_turn(trial, 3, 64'000); }

Figures ask_all(Trial& trial) {
    form_with_echo(trial);
    trial.network.run_for(1min);
    trial.begin();
    trial.expect(trial.others());
    for (std::size_t member = 1; member < trial.nodes.size(); ++member) {
        trial.nodes[0].start_request(Trial::name_of(member), "echo", "load", 400ms, SendMode::automatic,
                                     on_success(trial));
    }
    return trial.finish();
}

void form_with_receivers(Trial& trial) {
    trial.config.on_message["news"] = [&trial](const TopicMessage& message) {
        trial.note_outcome(time_in(message.payload));
    };
    trial.form();
    trial.begin();
}

Figures posts(Trial& trial) {
    form_with_receivers(trial);
    for (std::size_t i = 0; i < 3'000; ++i) {
        const std::string member = Trial::name_of(1 + i % (trial.nodes.size() - 1));
        std::ignore = trial.nodes[0].post(member, "news", stamp(trial));
        if (!trial.vanishes(member)) trial.expect(1);
        trial.network.run_for(1ms);
    }
    return trial.finish();
}

Figures broadcast(Trial& trial) {
    form_with_receivers(trial);
    repeat_gossip(trial,
                  [&](std::size_t member) { trial.nodes[member].broadcast("news", stamp(trial)).value(); });
    return trial.finish();
}

Figures table_sync(Trial& trial) {
    trial.form();
    for (Memberlist& node : trial.nodes) node.table("services").set("web", records(trial, 100)).value();
    trial.network.run_for(10s);
    trial.begin();
    trial.expect(1);
    trial.add_newcomer().table("services").start_sync(1min, on_success(trial));
    trial.await_outcomes(1min);
    return trial.finish();
}

// --- Serf ----------------------------------------------------------------------------------------

// Each member answers queries, and counts the events of others as outcomes.
std::vector<serf::Serf> form_with_serf(Trial& trial) {
    std::vector<serf::Serf> members;
    trial.form([&](const Config& node) {
        serf::Config config = serf::Config::lan();
        config.node.name = node.name;
        config.node.seeds = node.seeds;
        config.node.log = node.log;
        config.node.metrics = node.metrics;
        config.on_event = [&trial, name = node.name](serf::Serf& self, const serf::Event& event) {
            if (const auto* query = std::get_if<serf::Query>(&event))
                std::ignore = self.respond(*query, as_bytes("0.7"));
            const auto* const news = std::get_if<serf::UserEvent>(&event);
            if (news != nullptr && news->name != name) trial.note_outcome(time_in(news->payload));
        };
        return members.emplace_back(serf::create_in(trial.network, config).value()).memberlist();
    });
    trial.begin();
    return members;
}

Figures serf_event(Trial& trial) {
    std::vector<serf::Serf> members = form_with_serf(trial);
    repeat_gossip(trial, [&](std::size_t member) {
        members[member].user_event(Trial::name_of(member), as_bytes(stamp(trial)), false).value();
    });
    return trial.finish();
}

Figures serf_query(Trial& trial) {
    std::vector<serf::Serf> members = form_with_serf(trial);
    repeat_gossip(trial, [&](std::size_t member) {
        const auto on_reply = [&trial, member, called = trial.network.now()](const serf::QueryReply& reply) {
            if (reply.kind == serf::QueryReply::Kind::answer && reply.from != Trial::name_of(member))
                trial.note_outcome(called);
        };
        members[member].start_query("load", {}, {}, on_reply).value();
    });
    return trial.finish();
}

}  // namespace

const std::map<std::string, Call>& calls() {
    static const std::map<std::string, Call> all{
        {"ready", ready},
        {"leave", leave},
        {"leave-with-state", leave_with_state},
        {"leave-returns", leave_returns},
        {"crash", crash},
        {"small-request", small_request},
        {"large-request", large_request},
        {"ask-all", ask_all},
        {"posts", posts},
        {"broadcast", broadcast},
        {"table-sync", table_sync},
        {"serf-event", serf_event},
        {"serf-query", serf_query},
    };
    return all;
}

}  // namespace memberlist::costs
