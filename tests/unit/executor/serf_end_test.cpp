// A Serf node or its context ends while the node's channel and async_ functions wait.
#include <asio/use_future.hpp>
#include <atomic>
#include <future>
#include <thread>

#include "serf/asio.hpp"
#include "serf/core/config.hpp"
#include "unit/executor/server.hpp"
#include "unit/net/silent_listener.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::test::serf_end_test {
namespace {

using Outcomes = std::vector<std::error_code>;

// A node whose seed never answers, and whose waits are long. So its operations stay pending.
class Stuck {
public:
    static constexpr std::size_t operations = 6;

    serf::Config config() const {
        serf::Config config = serf_config("a");
        config.node.seeds = {seed_.address()};
        config.broadcast_timeout = config.leave_propagate_delay = 1h;
        config.node.gossip_interval = 1h;
        config.events = events_;
        return config;
    }
    // Starts one of each. Each handler owns `owned`.
    void start_all(const serf::Serf& node, asio::io_context& context, std::optional<serf::Serf> owned = {}) {
        const auto done = [&] {
            return asio::bind_executor(context,
                                       [outcomes = outcomes_, owned](std::error_code error, const auto&...) {
                                           outcomes->push_back(error);
                                       });
        };
        async_wait_until_ready(node, no_timeout, done());
        async_join(node, {seed_.address()}, no_timeout, done());
        async_query(node, "load", "", {.nodes = {"nobody"}, .tags = {}, .timeout = 1h}, 0, done());
        async_set_tags(node, {{"role", "web"}}, done());
        async_leave(node, no_timeout, done());
        read_to_the_end(context, done());
    }
    const Outcomes& outcomes() const { return *outcomes_; }
    bool are_handlers_destroyed() const { return outcomes_.use_count() == 1; }
    serf::EventChannel events() const { return events_; }

private:
    template <class Done>
    void read_to_the_end(asio::io_context& context, Done done) {
        const std::function<void(std::error_code, serf::EventChannel::Record)> next =
            [this, &context, done](std::error_code error, const serf::EventChannel::Record&) {
                error ? done.get()(error) : read_to_the_end(context, done);
            };
        async_next(events_, asio::bind_executor(context, next));
    }

    const SilentListener seed_;
    const serf::EventChannel events_;
    const std::shared_ptr<Outcomes> outcomes_ = std::make_shared<Outcomes>();
};

TEST_CASE("no pending operation keeps a Serf node running, and each ends once") {
    const bool has_own_thread = GENERATE(true, false);
    Stuck stuck;
    Server server;
    {
        const serf::Serf node =
            has_own_thread ? serf::Serf::create(stuck.config()).value() : server.create(stuck.config());
        stuck.start_all(node, server.context);
        server.poll();
    }
    server.context.restart();
    server.context.run();
    CHECK(stuck.outcomes().size() == Stuck::operations);
    // Without a peer, new tags need no gossip.
    CHECK(std::ranges::count(stuck.outcomes(), make_error_code(Errc::shutting_down)) >= 5);
    CHECK(stuck.are_handlers_destroyed());
}

TEST_CASE("a cancellation, a shutdown and a completion that race call each completion once") {
    constexpr std::size_t calls = 5;
    for (int race = 0; race < 600; ++race) {
        serf::Config config = serf_config("a");
        config.leave_propagate_delay = 0s;
        config.on_event = [](serf::Serf& self, const serf::Event& event) {
            if (const auto* query = std::get_if<serf::Query>(&event)) std::ignore = self.respond(*query, {});
        };
        serf::Serf node = serf::Serf::create(config).value();
        Memberlist list = node.memberlist();
        std::array<OpId, calls> ids{};
        std::ranges::generate(ids, [&] { return list.reserve(); });
        std::array<std::atomic<int>, calls> ends{};
        const auto done = [&](std::size_t call) {
            return [&ends, call](std::error_code, const auto&...) { ++ends[call]; };
        };
        // Each race lets the node take a different number of steps first.
        const auto after = [&](int steps) {
            for (int i = 0; i < steps; ++i)
                std::ignore = list.block_on([&](Completion<> step) { list.defer(std::move(step)); });
        };
        {
            const std::jthread canceler([&] {
                after(race % 10);
                for (const OpId id : ids) list.cancel(id);
            });
            const std::jthread stopper([&] {
                after(race / 10 % 15);
                node.shutdown();
            });
            node.start_query("load", {}, {.enough = 1}, done(0), ids[0]);
            node.start_remove_failed_node("b", false, done(1), ids[1]);
            node.start_set_tags({{"role", "web"}}, done(2), ids[2]);
            node.start_join({}, no_timeout, done(3), serf::Replay::missed, ids[3]);
            node.start_leave(1h, done(4), ids[4]);
        }
        for (const std::atomic<int>& count : ends) REQUIRE(count == 1);
    }
}

TEST_CASE("each operation of a Serf node that has stopped ends with shutting_down") {
    Stuck stuck;
    asio::io_context context;
    serf::Serf node = serf::Serf::create(stuck.config()).value();
    node.shutdown();
    stuck.start_all(node, context);
    context.run();
    CHECK(stuck.outcomes() == Outcomes(Stuck::operations, Errc::shutting_down));
}

TEST_CASE("a context destroys the pending handlers of a Serf node, and ends its channel") {
    const bool has_own_thread = GENERATE(true, false);
    const bool has_run = GENERATE(true, false);
    const bool has_peer = GENERATE(true, false);  // new tags wait only with a peer
    const bool is_stopped = GENERATE(true, false);
    Stuck stuck;
    std::uint16_t port = 0;
    std::size_t calls = 0;
    {
        Server server;
        const serf::Serf node =
            has_own_thread ? serf::Serf::create(stuck.config()).value() : server.create(stuck.config());
        port = node.memberlist().bound_address().port;
        const serf::Serf peer = serf::Serf::create(serf_config("peer")).value();
        if (has_peer) {
            async_join(peer, {node.memberlist().bound_address().to_string()}, patience, asio::use_future);
            REQUIRE(server.run_until([&] { return node.members().size() == 2; }));
        }
        stuck.start_all(node, server.context, node);
        if (has_run) server.poll();
        if (is_stopped) server.context.stop();
        calls = stuck.outcomes().size();
    }
    CHECK(calls <= 1);
    CHECK(stuck.outcomes().size() == calls);
    CHECK(stuck.are_handlers_destroyed());
    CHECK(is_port_free(port));
    serf::EventChannel events = stuck.events();
    while (events.try_next()) continue;
    CHECK(events.next(patience).error().code == Errc::shutting_down);
}

TEST_CASE("a Serf node that outlives its handlers' context ends their operations without them") {
    Stuck stuck;
    serf::Serf node = serf::Serf::create(stuck.config()).value();
    {
        asio::io_context context;
        stuck.start_all(node, context);
    }
    CHECK(stuck.are_handlers_destroyed());
    node.shutdown();
    CHECK(stuck.outcomes().empty());
}

TEST_CASE("a thread can read a channel from before create() until the snapshot is whole") {
    const serf::SnapshotFolder folder;
    serf::EventChannel events;
    auto snapshot_at_the_end = std::async(std::launch::async, [&] {
        while (events.next()) continue;
        return folder.read();
    });
    serf::Config config = serf_config("a");
    config.events = events;
    config.snapshot = folder.path();
    serf::Serf node = serf::Serf::create(config).value();
    for (int i = 0; i < 3; ++i) CHECK(node.user_event("deploy"));
    node.shutdown();
    const std::string seen = snapshot_at_the_end.get();
    CHECK(seen == folder.read());
    CHECK(seen.find("event-clock: 3\n") != std::string::npos);
}

TEST_CASE("an event that is sent just before the last handle ends reaches a member") {
    serf::EventChannel events;
    serf::Config config = serf_config("peer");
    config.events = events;
    const serf::Serf peer = serf::Serf::create(config).value();
    {
        config = serf_config("job");
        config.node.gossip_interval = config.node.probe_interval = 1h;
        serf::Serf job = serf::Serf::create(config).value();
        REQUIRE(job.join({peer.local_member().address.to_string()}));
        REQUIRE(job.user_event("done"));
    }
    while (!std::holds_alternative<serf::UserEvent>(events.next(patience).value().event)) continue;
    CHECK(peer.find_member("job").value().status != serf::MemberStatus::left);
}

TEST_CASE("the end of the last handle warns if nobody has taken the last event") {
    std::atomic<bool> has_warned = false;
    {
        serf::Serf peer = serf::Serf::create(serf_config("peer")).value();
        serf::Config config = serf_config("job");
        config.node.probe_interval = 1h;
        config.node.log_level = LogLevel::warn;
        config.node.log = [&](const LogRecord& record) {
            if (render(record).find("may have reached no other member") != std::string::npos)
                has_warned = true;
        };
        serf::Serf job = serf::Serf::create(config).value();
        REQUIRE(job.join({peer.local_member().address.to_string()}));
        peer.shutdown();
        REQUIRE(job.user_event("done"));
    }
    CHECK(has_warned);
}

TEST_CASE("a query does not stay open if its answer comes before async_query() has returned") {
    serf::Config config = serf_config("a");
    config.on_event = [](serf::Serf& node, const serf::Event& event) {
        const auto* query = std::get_if<serf::Query>(&event);
        if (query != nullptr && query->name == "quick") std::ignore = node.respond(*query, {});
    };
    serf::Serf node = serf::Serf::create(config).value();
    const serf::QueryOptions options{.nodes = {"nobody"}, .tags = {}, .timeout = 1h, .is_direct = true};
    // One query may still be open while the next one starts.
    for (std::size_t open = 2; open < serf::CoreLimits::open_queries; ++open)
        REQUIRE(node.start_query("unanswered", {}, options, [](const serf::QueryReply&) {}));
    const serf::QueryOptions to_itself{.nodes = {"a"}, .tags = {}, .timeout = 1h, .is_direct = true};
    for (int i = 0; i < 3'000; ++i)
        REQUIRE_NOTHROW(async_query(node, "quick", "", to_itself, 1, asio::use_future).get());
}

TEST_CASE("a callback that would wait for its node's channel gets would_deadlock") {
    serf::EventChannel events;
    std::promise<std::error_code> outcome;
    serf::Config config = serf_config("a");
    config.events = events;
    config.on_event = [&](const serf::Event&) {
        events.try_next();
        outcome.set_value(events.next(patience).error().code);
    };
    const serf::Serf node = serf::Serf::create(config).value();
    CHECK(outcome.get_future().get() == Errc::would_deadlock);
}

}  // namespace
}  // namespace memberlist::test::serf_end_test
