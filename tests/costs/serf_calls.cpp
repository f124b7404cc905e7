// Only the public API may appear here, so that the program also builds against earlier releases.
#include <tuple>

#include "calls.hpp"
#include "outcomes.hpp"
#include "serf/testing.hpp"

namespace memberlist::costs {
namespace {

// Gets each event with the name of the member that reports it.
using Listener = std::function<void(const std::string& name, const serf::Event&)>;

// Starts a member that answers queries.
serf::Serf start(Trial& trial, const Config& node, const Listener& listener = {}) {
    serf::Config config = serf::Config::lan();
    config.node.name = node.name;
    config.node.seeds = node.seeds;
    config.node.secret_key = node.secret_key;
    config.node.log = node.log;
    config.node.metrics = node.metrics;
    config.on_event = [listener, name = node.name](serf::Serf& self, const serf::Event& event) {
        if (const auto* query = std::get_if<serf::Query>(&event))
            std::ignore = self.respond(*query, as_bytes("0.7"));
        if (listener) listener(name, event);
    };
    return serf::create_in(trial.network, config).value();
}

// Forms the cluster and begins.
std::vector<serf::Serf> form(Trial& trial, const Listener& listener = {}, const Bytes& key = {}) {
    trial.config.secret_key = key;
    std::vector<serf::Serf> members;
    trial.form(
        [&](const Config& node) { return members.emplace_back(start(trial, node, listener)).memberlist(); });
    trial.begin();
    return members;
}

// Returns the other member of whom `event` reports this change, if it does.
const serf::Member* changed(const std::string& reporter, const serf::Event& event,
                            serf::MemberChange wanted) {
    const auto* const change = std::get_if<serf::MemberEvent>(&event);
    if (change == nullptr || change->change != wanted) return nullptr;
    return change->members.front().name != reporter ? &change->members.front() : nullptr;
}

Figures time_call(Trial& trial, const std::function<bool()>& call) {
    return time_calls(trial, 1, 0s, [&](std::size_t) { return call(); });
}

// --- membership ----------------------------------------------------------------------------------

Figures serf_ready(Trial& trial) {
    const std::vector<serf::Serf> members = form(trial);
    trial.config.seeds = Trial::seeds();
    serf::Serf newcomer = start(trial, trial.config_of(members.size()));
    return time_call(trial, [&] { return newcomer.wait_until_ready(1min).has_value(); });
}

Figures serf_join(Trial& trial) {
    const std::vector<serf::Serf> members = form(trial);
    trial.config.seeds.clear();
    serf::Serf newcomer = start(trial, trial.config_of(members.size()));
    return time_call(trial, [&] { return newcomer.join(Trial::seeds(), 5s).has_value(); });
}

Figures serf_leave(Trial& trial) {
    TimePoint called;
    std::vector<serf::Serf> members = form(trial, [&](const std::string& name, const serf::Event& event) {
        if (changed(name, event, serf::MemberChange::leave) != nullptr) trial.note_outcome(called);
    });
    trial.expect(trial.others());
    called = trial.network.now();
    std::ignore = members[leaver].leave();
    members[leaver].shutdown();
    return trial.finish();
}

Figures serf_leave_returns(Trial& trial) {
    std::vector<serf::Serf> members = form(trial);
    return time_call(trial, [&] { return members[leaver].leave().has_value(); });
}

Figures serf_remove(Trial& trial) {
    std::vector<serf::Serf> members = form(trial);
    const std::string name = Trial::name_of(leaver);
    members[leaver].shutdown();
    trial.network.run_for(20s);
    return time_call(trial, [&] { return members[0].remove_failed_node(name).has_value(); });
}

Figures serf_tags(Trial& trial) {
    std::vector<serf::Serf> members = form(trial, [&](const std::string& name, const serf::Event& event) {
        if (const serf::Member* const member = changed(name, event, serf::MemberChange::update))
            trial.note_outcome(time_in(as_bytes(member->tags.at("time"))));
    });
    repeat_gossip(trial, [&](std::size_t member) {
        members[member].start_set_tags({{"time", stamp(trial)}}, [](std::error_code /*error*/) {});
    });
    return trial.finish();
}

Figures serf_tags_returns(Trial& trial) {
    std::vector<serf::Serf> members = form(trial);
    return time_calls(trial, 10, 2s, [&](std::size_t) {
        return members[0].set_tags({{"time", stamp(trial)}}).has_value();
    });
}

// --- events and queries --------------------------------------------------------------------------

Figures serf_event(Trial& trial) {
    std::vector<serf::Serf> members = form(trial, [&](const std::string& name, const serf::Event& event) {
        const auto* const news = std::get_if<serf::UserEvent>(&event);
        if (news != nullptr && news->name != name) trial.note_outcome(time_in(news->payload));
    });
    repeat_gossip(trial, [&](std::size_t member) {
        members[member].user_event(Trial::name_of(member), as_bytes(stamp(trial)), false).value();
    });
    return trial.finish();
}

Figures serf_query(Trial& trial) {
    std::vector<serf::Serf> members = form(trial);
    repeat_gossip(trial, [&](std::size_t member) {
        const auto on_reply = [&trial, member, called = trial.network.now()](const serf::QueryReply& reply) {
            if (reply.kind == serf::QueryReply::Kind::answer && reply.from != Trial::name_of(member))
                trial.note_outcome(called);
        };
        members[member].start_query("load", {}, {}, on_reply).value();
    });
    return trial.finish();
}

Figures serf_query_returns(Trial& trial) {
    std::vector<serf::Serf> members = form(trial);
    return time_calls(trial, 3, 1s, [&](std::size_t) { return members[0].query("load").has_value(); });
}

Figures serf_keys(Trial& trial) {
    std::vector<serf::Serf> members = form(trial, {}, Bytes(16, 7));
    return time_calls(trial, 5, 1s, [&](std::size_t i) {
        const auto report = members[0].install_key(Bytes(16, static_cast<std::uint8_t>(i)));
        return report && report->is_complete();
    });
}

}  // namespace

Calls serf_calls() {
    return {
        {"serf-ready", serf_ready},
        {"serf-join", serf_join},
        {"serf-leave", serf_leave},
        {"serf-leave-returns", serf_leave_returns},
        {"serf-remove", serf_remove},
        {"serf-tags", serf_tags},
        {"serf-tags-returns", serf_tags_returns},
        {"serf-event", serf_event},
        {"serf-query", serf_query},
        {"serf-query-returns", serf_query_returns},
        {"serf-keys", serf_keys},
    };
}

}  // namespace memberlist::costs
