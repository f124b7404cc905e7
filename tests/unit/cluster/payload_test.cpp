// What large and overlapping requests cost, and that their shortcuts change no result.
#include "api/running_node.hpp"
#include "base/rng.hpp"
#include "support/catch.hpp"
#include "unit/cluster/virtual_cluster.hpp"

namespace memberlist::test::payload_test {
namespace {

using namespace std::chrono_literals;

struct Pair {
    Pair() { bert.join("anna").value(); }
    Memberlist start(const std::string& name) {
        Config config = Config::own_cluster("test", Bytes(32, 1));
        config.name = name;
        config.log = nullptr;
        config.on_request["echo"] = [this](const TopicRequest& request) {
            ++handled;
            request.reply(request.payload).value();
        };
        return network.create(config).value();
    }
    Result<Bytes> echo(const Bytes& payload) { return bert.request("anna", "echo", payload, 2s); }

    int handled = 0;
    testing::Network network;
    Memberlist anna = start("anna");
    Memberlist bert = start("bert");
};

TEST_CASE("payloads of changing sizes come back intact, and their buffers are freed", "[requests]") {
    Pair pair;
    Rng rng(1);
    for (const std::size_t size : {70'000U, 40'000U, 16'384U, 1'100'000U, 1'048'500U, 3'000U, 69'999U}) {
        Bytes payload(size);
        for (std::uint8_t& byte : payload) byte = static_cast<std::uint8_t>(rng.below(16));
        CHECK((pair.echo(payload).value() == payload));
    }
    const SpareBuffers& buffers = api::RunningNode::of(pair.anna).messenger().context().buffers;
    CHECK(buffers.kept_bytes() > 0);
    pair.network.run_for(3s);
    CHECK(buffers.kept_bytes() == 0);
}

TEST_CASE("a removed key stops working at once on an open connection", "[requests]") {
    Pair pair;
    const Bytes payload(5'000, 1);
    REQUIRE(pair.echo(payload));
    REQUIRE(pair.anna.keyring()->replace(std::vector<Bytes>{Bytes(32, 2)}));
    CHECK_FALSE(pair.echo(payload));
    CHECK(pair.handled == 1);
}

TEST_CASE("overlapping small requests take one round trip each", "[requests]") {
    Pair pair;
    REQUIRE(pair.echo(Bytes(5'000)));
    pair.network.run_for(1s);
    int in_time = 0;
    for (int i = 0; i < 200; ++i) {
        pair.bert.start_request("anna", "echo", "x", 5s, SendMode::automatic,
                                [&, begin = pair.network.now()](std::error_code error, const Bytes&) {
                                    in_time += !error && pair.network.now() - begin <= 2ms;
                                });
        pair.network.run_for(100us);
    }
    pair.network.run_for(6s);
    CHECK(in_time == 200);
}

}  // namespace
}  // namespace memberlist::test::payload_test
