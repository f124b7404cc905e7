// What the log says when an application's data is dropped or nearly too large.
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::warnings_test {
namespace {

using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

struct Supplier final : Delegate {
    std::vector<Bytes> broadcasts(std::size_t, std::size_t) override {
        if (!broadcast_bytes) return {};
        return {Bytes(*broadcast_bytes, 'x')};
    }
    Bytes local_state(bool) override { return state; }

    std::optional<std::size_t> broadcast_bytes;
    Bytes state;
};

// Both nodes have the same delegate. The warnings are those of "a".
struct Two {
    explicit Two(const Bytes& key = {}) {
        for (const std::string name : {"a", "b"}) {
            Config config = named(name);
            config.delegate = supplier;
            config.secret_key = key;
            config.compression = CompressionMethod::none;
            config.log_level = LogLevel::warn;
            if (name == "a") config.log = [this](const LogRecord& line) { warnings.push_back(render(line)); };
            nodes.push_back(network.create(config).value());
        }
    }

    Lines warnings;
    const std::shared_ptr<Supplier> supplier = std::make_shared<Supplier>();
    testing::Network network;
    std::vector<Memberlist> nodes;
};

TEST_CASE("broadcasts that fit no datagram get one warning a minute, and together these count all") {
    Two two;
    REQUIRE(two.nodes[1].join({"a"}));
    two.supplier->broadcast_bytes = 65'000;
    two.network.run_for(10s);
    CHECK(two.warnings.empty());
    CHECK(two.nodes[1].stats().user_messages_received > 0);
    two.supplier->broadcast_bytes = 66'000;
    two.network.run_for(50s);
    CHECK(two.warnings.size() == 1);
    two.supplier->broadcast_bytes.reset();
    two.network.run_for(5min);
    REQUIRE(two.warnings.size() == 2);
    CHECK(two.warnings[1].find(" messages of Delegate::broadcasts() were dropped") != std::string::npos);
    CHECK(std::stoul(two.warnings[0]) + std::stoul(two.warnings[1]) ==
          two.nodes[0].stats().drops.at(0).count);
}

TEST_CASE("an encrypted state above 12 MiB gets a warning, at most once a minute") {
    constexpr std::size_t threshold = 12 << 20;
    Two two(Bytes(16, 1));
    two.supplier->state = Bytes(threshold - 1'000, 's');
    REQUIRE(two.nodes[1].join({"a"}));
    CHECK(two.warnings.empty());
    two.supplier->state = Bytes(threshold, 's');
    for (int i = 0; i < 2; ++i) REQUIRE(two.nodes[1].join({"a"}));
    REQUIRE(two.warnings.size() == 1);
    CHECK(two.warnings[0].starts_with("Remote node state size is (12583"));
    CHECK(two.warnings[0].find(") limit is (20971520)") != std::string::npos);
}

TEST_CASE("a large user message, and a large state without encryption, get no warning") {
    constexpr std::size_t large = 13 << 20;
    Two encrypted(Bytes(16, 1));
    REQUIRE(encrypted.nodes[1].send_reliable(encrypted.nodes[0].local_node(), Bytes(large, 'u')));
    encrypted.network.run_for(5s);
    CHECK(encrypted.nodes[0].stats().user_messages_received == 1);
    CHECK(encrypted.warnings.empty());
    Two plain;
    plain.supplier->state = Bytes(large, 's');
    REQUIRE(plain.nodes[1].join({"a"}));
    CHECK(plain.warnings.empty());
}

}  // namespace
}  // namespace memberlist::test::warnings_test
