#include "serf/core/replay_window.hpp"

#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::replay_window_test {

constexpr TimePoint start{1h};

SocketAddress address_of(const std::string& name) { return Fixture::node(name).address; }

JoinSummary failed_at(const std::string& name, Errc reason = Errc::timed_out) {
    return {.joined = 0,
            .seeds = {{.seed = name, .tried = {}, .joined = {}, .failures = {{address_of(name), reason}}}}};
}

TEST_CASE("earlier events are skipped while any join without replay is open") {
    ReplayWindow window({.has_snapshot = true});
    CHECK_FALSE(window.ignores_old_events(start));
    window.begin_join(Replay::all);
    CHECK_FALSE(window.ignores_old_events(start));
    window.begin_join(Replay::none);
    window.begin_join(Replay::none);
    window.end_join(Replay::none, false);
    CHECK(window.ignores_old_events(start));
    window.end_join(Replay::none, false);
    CHECK_FALSE(window.ignores_old_events(start));
}

TEST_CASE("the seeds' earlier events are skipped until one is joined, unless a replay is wanted") {
    CHECK_FALSE(ReplayWindow({.has_seeds = true, .replays = true}).ignores_old_events(start));
    const Fixture f;
    ReplayWindow window({.has_seeds = true});
    CHECK(window.ignores_old_events(start + 1h));
    window.begin_join(Replay::all);
    CHECK_FALSE(window.ignores_old_events(start));
    window.end_join(Replay::all, false);
    CHECK(window.ignores_old_events(start));
    window.on_seeds_tried({.joined = 1, .seeds = {}}, f.core->context().members);
    CHECK_FALSE(window.ignores_old_events(start));
}

TEST_CASE("a node stops skipping events ten seconds after its first member, or after a missing seed") {
    const Fixture f;
    ReplayWindow window({.has_seeds = true});
    window.on_joined(start, address_of("a"));
    window.on_joined(start + 5s, address_of("another"));
    CHECK(window.ignores_old_events(start + 9s));
    CHECK_FALSE(window.ignores_old_events(start + 10s));
    window.on_seeds_tried(failed_at("seed"), f.core->context().members);
    CHECK(window.ignores_old_events(start + 1h));
    window.on_joined(start + 1h, address_of("seed"));
    CHECK(window.ignores_old_events(start + 1h + 9s));
    CHECK_FALSE(window.ignores_old_events(start + 1h + 10s));
}

TEST_CASE("a seed is not missing if it is a member already, or if it is this node") {
    Fixture f;
    f.join("seed");
    ReplayWindow window({.has_seeds = true});
    window.on_joined(start, address_of("seed"));
    for (const JoinSummary& summary : {failed_at("seed"), failed_at("our alias", Errc::own_address)}) {
        window.on_seeds_tried(summary, f.core->context().members);
        CHECK_FALSE(window.ignores_old_events(start + 10s));
    }
}

TEST_CASE("joins beside that of the seeds cut off gossip at their lowest clock, and history at the highest") {
    EventCutoff cutoff;
    cutoff.skip_during_seed_join(start, 7);
    cutoff.skip_during_seed_join(start + 900ms, 3);
    CHECK(cutoff.for_gossip() == 3);
    CHECK(cutoff.for_history() == 7);
    cutoff.skip_before(5);
    CHECK(cutoff.for_gossip() == 5);
    cutoff.skip_during_seed_join(start + 1s, 9);
    CHECK(cutoff.for_gossip() == 9);
    cutoff.skip_during_seed_join(start + 1s, 1);
    CHECK(cutoff.for_gossip() == 7);
    CHECK(cutoff.for_history() == 9);
}

TEST_CASE("a join is a reunion if the peer knows us, and another member that we know") {
    Fixture ours;
    Fixture theirs;
    const auto is_ours = [&](std::string_view name) {
        return is_reunion(theirs.core->state(), name, ours.core->context().members);
    };
    ours.join("a");
    theirs.join("stranger");
    CHECK_FALSE(is_ours("us"));
    theirs.join("a");
    CHECK(is_ours("us"));
    CHECK_FALSE(is_ours("unknown"));
    ours.lose("a");
    CHECK(is_ours("us"));
}

TEST_CASE("while a seed is missing, only a reunion that the application has not asked for reports events") {
    const Fixture f;
    ReplayWindow window({.has_seeds = true});
    window.on_joined(start, address_of("a"));
    window.on_seeds_tried(failed_at("seed"), f.core->context().members);
    const auto reports = [&](TimePoint now, bool is_ours) {
        return window.on_state(now, true, [&] { return is_ours; }) == OldEvents::report;
    };
    CHECK_FALSE(reports(start + 1min, true));  // our first state is no reunion
    CHECK(reports(start + 1min, true));
    CHECK_FALSE(reports(start + 1min, false));
    CHECK_FALSE(reports(start + 1s, true));
    window.begin_join(Replay::none);
    CHECK_FALSE(reports(start + 1min, true));
}

TEST_CASE("while a join is due, the first state counts as the join's, and later ones do not") {
    const bool replays = GENERATE(false, true);
    ReplayWindow window({.has_seeds = true, .replays = replays});
    CHECK((window.on_state(start, false, [] { return true; }) == OldEvents::report) == replays);
    CHECK(window.on_state(start, false, [] { return true; }) == OldEvents::report);
}

TEST_CASE("a node that never reached its seed handles the events of a partition") {
    Network network;
    TestNode a = create(network, named("a"));
    Config config = named("b");
    config.node.seeds = {"10.9.9.9:7946"};
    TestNode b = create(network, config);
    REQUIRE(a.serf.user_event("job", as_bytes("old"), false));
    REQUIRE(b.serf.join({"a"}));
    network.run_for(1min);
    network.partition({"b"});
    REQUIRE(a.serf.user_event("job", as_bytes("missed"), false));
    network.run_for(2min);
    network.heal();
    network.run_for(3min);
    CHECK(b.notes->events == Names{"job missed"});
}

TEST_CASE("a late seed replays no events, although it remembers this node and one that it misses") {
    Network network;
    Config config = named("seed");
    config.reconnect_interval = 1h;
    TestNode seed = create(network, config);
    for (const char* name : {"a", "b"}) REQUIRE(create(network, named(name)).serf.join({"seed"}));
    REQUIRE(seed.serf.user_event("job", as_bytes("old"), false));
    network.run_for(2min);
    network.partition({"seed"});

    config = named("a");
    config.node.seeds = {"seed"};
    const TestNode a = create(network, config);
    REQUIRE(create(network, named("b")).serf.join({"a"}));
    network.run_for(1min);
    REQUIRE(status_of(a, "b") == MemberStatus::failed);
    network.heal();
    network.run_for(5min);
    CHECK(status_of(a, "seed") == MemberStatus::alive);
    CHECK(a.notes->events.empty());
}

}  // namespace memberlist::serf::replay_window_test
