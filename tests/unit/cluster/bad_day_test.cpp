// Messages and requests with slow handlers, slow links, silent connections and proxies.
#include "api/running_node.hpp"
#include "testing/virtual_engine.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::bad_day_test {

using namespace std::chrono_literals;

constexpr std::uint64_t five_megabits = 625'000;

// The node `a` calls `b`.
struct BadDay {
    struct Tally {
        int answered = 0;
        int refused = 0;
    };

    BadDay() {
        b.on_request("get", [this](const TopicRequest& request) {
            world.spend(host_b, handler_time);
            std::ignore = request.reply(Bytes(reply_bytes));
        });
        b.on_message("note", [this](const TopicMessage&) {
            world.spend(host_b, handler_time);
            ++notes;
        });
        REQUIRE(a.join({"b"}));
        network.run_for(3s);
    }
    Memberlist create(const std::string& name) {
        Config config = test::named(name);
        config.compression = CompressionMethod::none;
        config.on_event = [this](const Event& event) {
            if (std::holds_alternative<NodeSuspected>(event)) ++suspicions;
        };
        return network.create(config).value();
    }
    // Makes requests with a timeout of 2 s. The tally grows until the last has ended.
    const Tally& load(int per_second, std::chrono::seconds time) {
        Tally& tally = tallies.emplace_back();
        for (auto left = per_second * time.count(); left > 0; --left) {
            a.start_request("b", "get", "key", 2s, SendMode::automatic,
                            [&tally](std::error_code error, const Bytes&) {
                                if (!error) ++tally.answered;
                                if (error == Errc::limit_exceeded) ++tally.refused;
                            });
            network.run_for(Duration(1s) / per_second);
        }
        return tally;
    }
    Result<void> send() { return a.send("b", "note", as_bytes("x"), SendMode::stream); }

    Duration handler_time{};
    std::size_t reply_bytes = 8;
    int notes = 0;
    int suspicions = 0;
    std::deque<Tally> tallies;
    testing::Network network;
    Memberlist a = create("a");
    Memberlist b = create("b");
    testing::VirtualEngine& engine_b =
        dynamic_cast<testing::VirtualEngine&>(api::RunningNode::of(b).engine());
    sim::World& world = engine_b.world();
    const sim::HostId host_b = engine_b.host();
};

TEST_CASE_METHOD(BadDay, "a single handler that outlasts a probe gets its member suspected") {
    handler_time = 3s;
    const TimePoint began = network.now();
    CHECK(send());
    CHECK(network.now() - began >= handler_time);
    CHECK(suspicions > 0);
}

TEST_CASE_METHOD(BadDay, "at twice its capacity, a member stays alive and useful, and soon recovers",
                 "[long]") {
    const int capacity = GENERATE(10, 100, 500);
    CAPTURE(capacity);
    handler_time = Duration(1s) / capacity;
    for (int i = 0; i < 2; ++i) {
        const Tally surge = load(2 * capacity, 10s);
        CHECK(surge.answered >= 8 * capacity);
        CHECK(surge.answered <= 10 * capacity);
        CHECK(surge.refused > 0);
        load(capacity / 2, 2s);
        const Tally& after = load(capacity / 2, 2s);
        network.run_for(2s);
        CHECK(after.answered == capacity);
    }
    CHECK(suspicions == 0);
}

TEST_CASE_METHOD(BadDay, "a surge of replies on a slow link does not outlast its callers") {
    world.network().profile().stream_bytes_per_second = five_megabits;
    reply_bytes = 30'000;
    for (int i = 0; i < 2; ++i) {
        const Tally& surge = load(90, 5s);
        load(10, 2s);
        const Tally& after = load(10, 5s);
        network.run_for(2s);
        CHECK(surge.answered < 150);  // the link carries 21 a second
        CHECK(after.answered == 50);
    }
    CHECK(suspicions == 0);
}

TEST_CASE_METHOD(BadDay, "a reply of 15 MiB arrives at the speed of a link of 5 Mbit/s") {
    world.network().profile().stream_bytes_per_second = five_megabits;
    reply_bytes = 15 << 20;
    const TimePoint began = network.now();
    CHECK(a.request("b", "get", "key", 28s).value_or(Bytes()).size() == reply_bytes);
    CHECK(network.now() - began > 25s);
}

TEST_CASE_METHOD(BadDay, "a message arrives once although a firewall has forgotten its connection") {
    REQUIRE(send());
    for (int i = 0; i < 6; ++i) {
        const auto dials = a.stats().streams_dialed;
        world.streams().silence(host_b);
        CHECK(send());
        CHECK(a.stats().streams_dialed > dials);
    }
    CHECK(notes == 7);
}

TEST_CASE_METHOD(BadDay, "a send to a dead member fails although its proxy accepts connections") {
    const bool was_greeted = GENERATE(false, true);
    if (was_greeted) REQUIRE(send());
    world.set_proxy(host_b, true);
    b.shutdown();
    CHECK_FALSE(send());
    CHECK(world.streams().counters().refused == 0);
    network.run_for(1min);
    CHECK(world.streams().open() == 0);
}

}  // namespace memberlist::bad_day_test
