// When a node refuses to announce itself: with too much metadata, or while it leaves.
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::announcements_test {
namespace {

using namespace std::chrono_literals;
using Texts = std::vector<std::string>;

struct Record final : Delegate {
    Bytes node_meta(std::size_t) override { return Bytes(bytes, 'm'); }
    std::size_t bytes = 512;
};

// The watcher notes what it hears of the node "a".
struct Watched {
    Config watcher_config() {
        Config config = named("watcher");
        config.on_event = [this](const Event& event) {
            const auto* joined = std::get_if<NodeJoined>(&event);
            if (joined != nullptr && joined->node.name == "a")
                seen.push_back("joined " + size_of(joined->node));
            if (const auto* updated = std::get_if<NodeUpdated>(&event))
                seen.push_back("updated " + size_of(updated->node));
            if (const auto* left = std::get_if<NodeLeft>(&event))
                seen.emplace_back(left->graceful ? "left" : "failed");
        };
        return config;
    }
    static std::string size_of(const Node& node) { return std::to_string(node.meta.size()); }
    Result<Memberlist> create() {
        Config config = named("a");
        config.delegate = record;
        return network.create(config);
    }

    Texts seen;
    const std::shared_ptr<Record> record = std::make_shared<Record>();
    testing::Network network;
    Memberlist watcher = network.create(watcher_config()).value();
};

template <class Outcome>
void check_names_the_limit(const Outcome& outcome) {
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().code == Errc::invalid_argument);
    CHECK(outcome.error().detail ==
          "the metadata of Delegate::node_meta() is 513 bytes long, must be at most 512 bytes long");
}

TEST_CASE("a node whose delegate has too much metadata is not created") {
    Watched all;
    all.record->bytes = 513;
    check_names_the_limit(all.create());
    all.record->bytes = 512;
    CHECK(all.create().value().local_node().meta.size() == 512);
}

TEST_CASE("an update with too much metadata fails, and the members keep the old record") {
    Watched all;
    Memberlist node = all.create().value();
    REQUIRE(node.join("watcher"));
    all.record->bytes = 513;
    check_names_the_limit(node.update_metadata());
    CHECK(node.join("watcher"));  // which announces nothing new
    all.network.run_for(1min);
    all.record->bytes = 7;
    CHECK(node.update_metadata());
    CHECK(all.seen == Texts{"joined 512", "updated 7"});
}

TEST_CASE("a node that has left does not return with too much metadata") {
    Watched all;
    Memberlist node = all.create().value();
    REQUIRE(node.join("watcher"));
    REQUIRE(node.leave());
    all.record->bytes = 513;
    CHECK(node.update_metadata().error().code == Errc::shutting_down);
    check_names_the_limit(node.join("watcher"));
    check_names_the_limit(node.rejoin());
    all.network.run_for(10s);
    CHECK(all.seen == Texts{"joined 512", "left"});
    all.record->bytes = 7;
    CHECK(node.join("watcher"));
    all.network.run_for(10s);
    CHECK(all.seen == Texts{"joined 512", "left", "joined 7"});
}

TEST_CASE("a loop of joins does not undo a leave") {
    Watched all;
    Memberlist node = all.create().value();
    REQUIRE(node.join("watcher"));
    std::optional<std::error_code> left;
    node.start_leave(10s, [&](std::error_code error) { left = error; });
    int attempts = 0;
    for (; !left && attempts < 1'000; ++attempts, all.network.run_for(10ms)) {
        CHECK(node.join("nobody").error().code == Errc::shutting_down);
        CHECK(node.rejoin().error().code == Errc::shutting_down);
    }
    CHECK(attempts > 1);
    CHECK((left && !*left));
    node.shutdown();
    all.network.run_for(1min);
    CHECK(all.seen == Texts{"joined 512", "left"});
}

}  // namespace
}  // namespace memberlist::test::announcements_test
