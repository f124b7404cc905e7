// Which comes first within a step: the report of a join, or the end of a wait until ready.
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "unit/endpoint/numbered_table.hpp"

namespace memberlist::endpoint::ready_order_test {

namespace {

struct Newcomer {
    explicit Newcomer(const std::vector<std::string>& seeds, const char* allowed = "10.0.0.0/8")
        : node(with_seeds(seeds, allowed)) {
        node.endpoint.begin(node.now, OpId{1}, WaitUntilReady{}, node.out);
    }
    static EndpointConfig with_seeds(const std::vector<std::string>& seeds, const char* allowed) {
        EndpointConfig config;
        config.seeds = seeds;
        config.swim.allowed_networks = std::vector{IpNetwork::parse(allowed).value()};
        return config;
    }
    // Returns the dials of the next join in the background.
    std::vector<Connect> try_seeds() {
        node.out.clear();
        node.now += std::chrono::seconds(2);
        node.finish_work();
        return node.asked<Connect>();
    }
    void answer(const Connect& dial, BytesView message) {
        node.endpoint.on_stream_connected(node.now, dial.id, node.out);
        node.finish_work();
        node.receive(dial.id, message);
    }
    std::vector<std::string> reports() const {
        std::vector<std::string> names;
        for (const Action& action : node.out.list()) {
            const auto* announce = std::get_if<Announce>(&action);
            if (announce != nullptr && std::holds_alternative<SeedsTried>(announce->event))
                names.emplace_back("seeds tried");
            if (std::holds_alternative<Finish>(action)) names.emplace_back("ready");
        }
        return names;
    }

    test::EndpointBench node;
};

}  // namespace

TEST_CASE("a node that its seeds have refused is ready before it reports that one has accepted it") {
    Newcomer newcomer({"10.0.0.2", "10.0.0.3"});
    Bytes refusal;
    wire::encode(wire::ErrorReply{"no installed keys could decrypt the message"}, refusal);
    for (const Connect& dial : newcomer.try_seeds()) newcomer.answer(dial, refusal);
    REQUIRE(newcomer.reports() == std::vector<std::string>{"seeds tried"});

    const std::vector<Connect> dials = newcomer.try_seeds();
    REQUIRE(dials.size() == 2);
    newcomer.node.endpoint.on_stream_closed(newcomer.node.now, dials[1].id,
                                            std::make_error_code(std::errc::connection_refused),
                                            newcomer.node.out);
    newcomer.answer(dials[0], test::numbered_table({0, 1}));
    CHECK(newcomer.reports() == std::vector<std::string>{"ready", "seeds tried"});
}

TEST_CASE("a node that another has joined is ready before it reports that its own join has failed") {
    Newcomer newcomer({"10.0.0.3"});
    const Connect dial = newcomer.try_seeds().at(0);
    newcomer.node.receive(newcomer.node.accept("10.0.0.2:50000").value(), test::numbered_table({0, 1}));
    REQUIRE(newcomer.reports().empty());
    newcomer.node.endpoint.on_stream_closed(
        newcomer.node.now, dial.id, std::make_error_code(std::errc::connection_refused), newcomer.node.out);
    CHECK(newcomer.reports() == std::vector<std::string>{"ready", "seeds tried"});
}

TEST_CASE("a node that has joined is ready before it reports that, even if it takes in no member") {
    Newcomer newcomer({"10.0.0.2"}, "10.0.0.1/32");
    newcomer.answer(newcomer.try_seeds().at(0), test::numbered_table({0, 1}));
    REQUIRE_FALSE(newcomer.node.endpoint.state().has_peers());
    CHECK(newcomer.reports() == std::vector<std::string>{"ready", "seeds tried"});
}

TEST_CASE("a founder reports its failed join before it is ready") {
    Newcomer newcomer({"10.0.0.1"});
    CHECK(newcomer.try_seeds().empty());
    CHECK(newcomer.reports() == std::vector<std::string>{"seeds tried", "ready"});
}

}  // namespace memberlist::endpoint::ready_order_test
