// Only the public API may appear here, so that the program also builds against earlier releases.
#include "calls.hpp"

#include <tuple>

#include "outcomes.hpp"

namespace memberlist::costs {
namespace {

// Text that compresses about as well as JSON does.
std::string records(Trial& trial, std::size_t bytes) {
    std::string text;
    while (text.size() < bytes) {
        const std::string id = std::to_string(trial.network.next_seed() % 1'000'000'000);
        text += R"({"id":)" + id + R"(,"state":"ready"},)";
    }
    return text;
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

Figures join(Trial& trial) {
    trial.form();
    trial.begin();
    trial.config.seeds.clear();
    Memberlist newcomer = trial.add_member();
    return time_calls(trial, 1, 0s,
                      [&](std::size_t) { return newcomer.join(Trial::seeds(), 5s).has_value(); });
}

Figures newcomer(Trial& trial) {
    const std::string name = Trial::name_of(trial.members());
    auto called = std::make_shared<TimePoint>();
    trial.config.on_event = [&trial, name, called](const Event& event) {
        const auto* const joined = std::get_if<NodeJoined>(&event);
        if (joined != nullptr && joined->node.name == name) trial.note_outcome(*called);
    };
    trial.form();
    trial.begin();
    trial.expect(trial.others() + 1);
    trial.config.on_event = nullptr;
    *called = trial.network.now();
    trial.add_newcomer();
    trial.await_outcomes(1min);
    return trial.finish();
}

Figures restart(Trial& trial) {
    trial.form();
    trial.begin();
    trial.expect(1);
    trial.config.advertise = trial.nodes[leaver].local_node().address;
    trial.nodes[leaver].shutdown();
    trial.network.run_for(2s);
    trial.nodes[leaver] = trial.network.create(trial.config_of(leaver)).value();
    trial.nodes[leaver].start_wait_until_ready(1min, on_success(trial));
    trial.await_outcomes(1min);
    return trial.finish();
}

Figures metadata(Trial& trial) {
    trial.form([&](Config config) {
        config.on_event = [&trial, name = config.name](const Event& event) {
            const auto* const update = std::get_if<NodeUpdated>(&event);
            if (update != nullptr && update->node.name != name)
                trial.note_outcome(time_in(update->node.meta));
        };
        return trial.network.create(config).value();
    });
    trial.begin();
    repeat_gossip(trial, [&](std::size_t member) {
        trial.nodes[member].start_set_metadata(to_bytes(stamp(trial)), 10s, [](std::error_code /*error*/) {});
    });
    return trial.finish();
}

Figures metadata_returns(Trial& trial) {
    trial.form();
    trial.begin();
    return time_calls(trial, 10, 2s, [&](std::size_t) {
        return trial.nodes[0].set_metadata(to_bytes(stamp(trial)), 10s).has_value();
    });
}

Figures ping(Trial& trial) {
    trial.form();
    trial.begin();
    const Node target = trial.nodes[1].local_node();
    return time_calls(trial, 10, 0s, [&](std::size_t) { return trial.nodes[0].ping(target).has_value(); });
}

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

Figures requests_in_turn(Trial& trial, std::size_t count, std::size_t bytes, Duration pause = 0s) {
    form_with_echo(trial);
    trial.begin();
    const std::string payload = records(trial, bytes);
    return time_calls(trial, count, pause, [&](std::size_t) {
        return trial.nodes[0].request(Trial::name_of(1), "echo", payload, 5s).has_value();
    });
}

Figures small_request(Trial& trial) { return requests_in_turn(trial, 200, 100); }
Figures large_request(Trial& trial) { return requests_in_turn(trial, 3, 64'000); }
Figures rare_request(Trial& trial) { return requests_in_turn(trial, 20, 100, 1min); }

Figures ask_owners(Trial& trial) {
    return time_calls(trial, 50, 40ms, [&](std::size_t i) {
        return trial.nodes[0].request_owner("key " + std::to_string(i), "echo", "load", 2s).has_value();
    });
}

Figures request_owner(Trial& trial) {
    form_with_echo(trial);
    trial.begin();
    return ask_owners(trial);
}

Figures owner_leaves(Trial& trial) {
    form_with_echo(trial);
    trial.begin();
    trial.nodes[leaver].start_leave(10s,
                                    [&trial](std::error_code /*error*/) { trial.nodes[leaver].shutdown(); });
    return ask_owners(trial);
}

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

Figures send(Trial& trial) {
    trial.config.on_message["news"] = [](const TopicMessage& /*message*/) {};
    trial.form();
    trial.begin();
    const std::string payload = records(trial, 4'000);
    return time_calls(trial, 10, 2s, [&](std::size_t) {
        return trial.nodes[0]
            .send(Trial::name_of(1), "news", as_bytes(payload), SendMode::automatic, 2s)
            .has_value();
    });
}

Figures send_reliable(Trial& trial) {
    trial.config.on_event = [&trial](const Event& event) {
        if (const auto* message = std::get_if<UserMessage>(&event))
            trial.note_outcome(time_in(message->payload));
    };
    trial.form();
    trial.begin();
    trial.expect(10);
    // All messages carry the time of the first call, so the row also shows a call that returns
    // late.
    const Node to = trial.nodes[1].local_node();
    const std::string called = stamp(trial);
    for (int i = 0; i < 10; ++i) std::ignore = trial.nodes[0].send_reliable(to, as_bytes(called), 2s);
    return trial.finish();
}

Figures broadcast(Trial& trial) {
    form_with_receivers(trial);
    repeat_gossip(trial,
                  [&](std::size_t member) { trial.nodes[member].broadcast("news", stamp(trial)).value(); });
    return trial.finish();
}

Figures table_write(Trial& trial) {
    trial.form();
    std::vector<Table> tables;
    std::vector<TableWatch> watches;
    for (Memberlist& node : trial.nodes) {
        const auto on_change = [&trial, name = node.local_node().name](const TableChange& change) {
            if (change.value && change.member != name) trial.note_outcome(time_in(as_bytes(*change.value)));
        };
        watches.push_back(tables.emplace_back(node.table("services")).watch(on_change));
    }
    trial.network.run_for(10s);
    trial.begin();
    // Each write has a key of its own, so that no later write replaces it on the way.
    repeat_gossip(trial, [&](std::size_t member) { tables[member].set(stamp(trial), stamp(trial)).value(); });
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

}  // namespace

Calls memberlist_calls() {
    return {
        {"ready", ready},
        {"join", join},
        {"newcomer", newcomer},
        {"restart", restart},
        {"metadata", metadata},
        {"metadata-returns", metadata_returns},
        {"ping", ping},
        {"leave", leave},
        {"leave-with-state", leave_with_state},
        {"leave-returns", leave_returns},
        {"crash", crash},
        {"small-request", small_request},
        {"large-request", large_request},
        {"rare-request", rare_request},
        {"ask-all", ask_all},
        {"posts", posts},
        {"broadcast", broadcast},
        {"request-owner", request_owner},
        {"owner-leaves", owner_leaves},
        {"send", send},
        {"send-reliable", send_reliable},
        {"table-write", table_write},
        {"table-sync", table_sync},
    };
}

}  // namespace memberlist::costs
