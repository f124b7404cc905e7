// Joins between real nodes: admission, deadlines and slow name resolution.
#include <future>
#include <map>

#include "unit/net/hand_clock.hpp"
#include "unit/net/loopback_node.hpp"
#include "unit/net/silent_listener.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

struct Policy final : AdmissionPolicy {
    std::error_code on_alive(const Node& peer) override { return verdict(peer.name != own_name); }
    std::error_code on_merge(std::span<const Node>) override { return verdict(refuses_merge); }
    static std::error_code verdict(bool refuses) {
        return refuses ? make_error_code(std::errc::permission_denied) : std::error_code();
    }

    std::string own_name;
    bool refuses_merge = false;
};

Config picky_config(const std::string& name, bool refuses_merge) {
    Config config = quick_config(name);
    auto policy = std::make_shared<Policy>();
    policy->own_name = name;
    policy->refuses_merge = refuses_merge;
    config.admission = policy;
    return config;
}

// A node whose time stands still while it joins, until the test lets the deadline come.
class Joiner {
public:
    Joiner(std::vector<std::string> seeds, Duration timeout) : timeout_(timeout) {
        joined_ = std::async(std::launch::async,
                             [this, seeds = std::move(seeds)] { return node_->join(seeds, timeout_); });
    }
    ~Joiner() { node_->shutdown(); }
    Joiner(const Joiner&) = delete;
    Joiner& operator=(const Joiner&) = delete;

    Memberlist& list() { return node_.list(); }
    Result<JoinSummary> reach_deadline() {
        const auto is_over = [this] { return joined_.wait_for(0s) == std::future_status::ready; };
        CHECK_FALSE(is_over());
        REQUIRE(clock_->advance_until(is_over, timeout_));
        return joined_.get();
    }

private:
    static Config config_with(std::shared_ptr<Clock> clock) {
        Config config = quick_config("joiner");
        config.clock = std::move(clock);
        return config;
    }

    Duration timeout_;
    std::shared_ptr<HandClock> clock_ = std::make_shared<HandClock>();
    LoopbackNode node_{config_with(clock_)};
    std::future<Result<JoinSummary>> joined_;
};

}  // namespace

TEST_CASE("a node that the other side refuses has not joined", "[net]") {
    LoopbackNode picky(picky_config("picky", GENERATE(false, true)));
    LoopbackNode a("a");
    const auto joined = a->join({picky.address()});
    REQUIRE_FALSE(joined.has_value());
    CHECK(joined.error().code == Errc::join_failed);
    CHECK_THAT(joined.error().detail, Catch::Contains("the peer answered, but does not list us"));
    CHECK(picky->member_count() == 1);
}

TEST_CASE("a join reports the outcome of each seed", "[net]") {
    SilentListener silent;
    Config config = quick_config("a");
    // Only the join exchanges states. The seed is at no member's address, so a check follows.
    config.push_pull_interval = 0s;
    config.advertise = SocketAddress::parse("127.0.0.2:0").value();
    LoopbackNode a(config);
    Joiner b({silent.address(), "name/" + a.address(), "[::1"}, 500ms);
    // The join, and its check.
    REQUIRE(eventually([&] { return b.list().stats().states_merged == 2; }));
    const auto joined = b.reach_deadline();
    REQUIRE(joined.has_value());
    CHECK(joined->joined == 1);
    REQUIRE(joined->seeds.size() == 3);
    CHECK(joined->seeds[0].failures.at(0).error.code == Errc::timed_out);
    CHECK(joined->seeds[1].joined == std::vector{a->bound_address()});
    CHECK(joined->seeds[2].failures.at(0).error.code == Errc::invalid_argument);
}

// Go: TestMemberlist_Join_DeadNode.
TEST_CASE("a join to a silent listener is over at its deadline", "[net]") {
    SilentListener silent;
    Joiner a({silent.address()}, 200ms);
    silent.wait_for_request();
    const auto joined = a.reach_deadline();
    REQUIRE_FALSE(joined.has_value());
    CHECK(joined.error().code == Errc::join_failed);
    CHECK_THAT(joined.error().detail,
               Catch::Contains("connected, but got no answer before the join's deadline"));
    CHECK(a.list().join({silent.address()}, -1s).error().code == Errc::invalid_argument);
}

TEST_CASE("a node that lost the others joins its seeds again", "[net]") {
    LoopbackNode b("b");
    Config config = quick_config("a");
    std::string seed;
    {
        LoopbackNode a(config);
        seed = a.address();
        REQUIRE(b->join({seed}).has_value());
        a->shutdown();
    }
    CHECK(b->rejoin(1s).error().code == Errc::join_failed);
    config.bind_port = SocketAddress::parse(seed)->port;
    LoopbackNode a(config);
    const auto again = b->rejoin(patience);
    REQUIRE(again.has_value());
    CHECK(again->joined == 1);
    CHECK(again->seeds.at(0).seed == seed);
    std::promise<std::size_t> started;
    b->start_rejoin(patience,
                    [&](std::error_code, const JoinSummary& summary) { started.set_value(summary.joined); });
    CHECK(started.get_future().get() == 1);
}
