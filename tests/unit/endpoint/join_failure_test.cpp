// The error message of a failed join names the seed, the step that failed, and what to check.
#include "endpoint/join/join_failure.hpp"

#include <algorithm>

#include "sim/cluster/cluster.hpp"
#include "support/catch.hpp"
#include "support/joins_bench.hpp"

using namespace memberlist;
using namespace memberlist::sim;

namespace {

auto with_frame(std::function<void(frame::FrameConfig&)> change) {
    return [change = std::move(change)](endpoint::EndpointConfig& config, core::Questions&) {
        if (change) change(config.frame);
    };
}

auto with_key(std::uint8_t key) {
    return with_frame([key](frame::FrameConfig& frame) { frame.keyring = *Keyring::create(Bytes(16, key)); });
}

// The error of a join of "b" through "a", which listens at 10.0.0.1:7946.
std::string join_error(Cluster& cluster) {
    const OpId join = cluster.join("b", {"a"});
    cluster.run_for(30s);
    const auto* result = cluster.result("b", join);
    REQUIRE(result != nullptr);
    CHECK(result->error.code == Errc::join_failed);
    return result->error.message();
}

std::string error_between(const Cluster::Customize& first, const Cluster::Customize& second) {
    Cluster cluster;
    cluster.start("a", first);
    cluster.start("b", second);
    return join_error(cluster);
}

constexpr const char* failed_join = "failed to join 10.0.0.1:7946: ";

}  // namespace

TEST_CASE("a join with another label or key says what may differ") {
    const auto plain = with_frame({});
    const auto labeled = with_frame([](frame::FrameConfig& frame) { frame.label = "blue"; });
    const std::string closed = std::string(failed_join) +
                               "the peer closed the stream before its answer was complete; do both nodes "
                               "have the same label and the same encryption key?";
    CHECK(error_between(plain, labeled) == closed);
    CHECK(error_between(labeled, plain) == closed);
    CHECK(error_between(with_key(1), with_key(2)) ==
          std::string(failed_join) +
              "no installed keys could decrypt the message; do both nodes have the same encryption key?");
    CHECK(error_between(with_key(1), plain) ==
          std::string(failed_join) +
              "remote state is encrypted and encryption is not configured; the peer encrypts, but this node "
              "has no key");
    CHECK(error_between(plain, with_key(1)) ==
          std::string(failed_join) +
              "encryption is configured but remote state is not encrypted; this node has an encryption key, "
              "but the peer sends plain text");
}

TEST_CASE("a join to a host without a node, or to one that says nothing, says so") {
    Cluster cluster;
    cluster.start("a");
    cluster.start("b");
    SECTION("no node") {
        cluster.kill("a");
        CHECK(join_error(cluster) ==
              std::string(failed_join) +
                  "cannot connect: Connection refused; is a node running there, and is "
                  "the port right?");
    }
    SECTION("no answer") {
        cluster.cut_off("a", true);
        CHECK(
            join_error(cluster) ==
            std::string(failed_join) +
                "cannot connect: the deadline passed; is the host up, and do all firewalls let TCP through?");
    }
}

TEST_CASE("a failed join reads the same in whatever order the name server lists the addresses") {
    Cluster cluster;
    cluster.start("b");
    std::vector<SocketAddress> addresses{*SocketAddress::parse("10.0.0.8:7946"),
                                         *SocketAddress::parse("10.0.0.9:7946")};
    for (const SocketAddress& address : addresses) cluster.add_idle_machine(address);
    const auto error = [&] {
        cluster.set_host("seeds.test", addresses);
        const OpId join = cluster.join("b", {"seeds.test"});
        cluster.run_for(30s);
        return cluster.result("b", join)->error.message();
    };
    const std::string first = error();
    CHECK_THAT(first, Catch::Contains("10.0.0.8:7946") && Catch::Contains("10.0.0.9:7946"));
    std::reverse(addresses.begin(), addresses.end());
    CHECK(error() == first);
}

TEST_CASE("a join to an unreachable address, or to a server that is no node, says what to check") {
    const SocketAddress address = *SocketAddress::parse("10.0.0.1:7946");
    for (const std::errc unreachable : {std::errc::network_unreachable, std::errc::host_unreachable}) {
        const std::error_code code = std::make_error_code(unreachable);
        CHECK(endpoint::explain_dial_failure(code, address).message() ==
              "cannot connect: " + code.message() + "; check the address and the routes of this host");
    }
    CHECK(endpoint::explain_exchange_failure(Errc::timed_out, std::nullopt).message() ==
          "connected, but got no answer in time; is it a memberlist node?");
}

TEST_CASE("a join to a link-local address without a zone says that the zone is missing") {
    const Error invalid = std::make_error_code(std::errc::invalid_argument);
    const auto shown = [&](const char* address, std::uint32_t zone) {
        const SocketAddress to{.ip = *IpAddress::parse(address), .port = 7946, .scope_id = zone};
        return endpoint::explain_dial_failure(invalid, to).message();
    };
    const std::string plain = "cannot connect: " + invalid.message();
    CHECK(shown("fe80::1", 0) == plain + "; a link-local address needs a zone, such as [fe80::1%eth0]");
    CHECK(shown("fe80::1", 2) == plain);
    CHECK(shown("fd00::1", 0) == plain);
}

TEST_CASE("a key problem that the peer reports is explained like our own") {
    const auto shown = [](const std::string& report) {
        return endpoint::explain_exchange_failure({Errc::remote_error, "remote error: " + report},
                                                  static_cast<std::uint8_t>(wire::MessageType::error))
            .message();
    };
    CHECK(shown("no installed keys could decrypt the message") ==
          "remote error: no installed keys could decrypt the message; do both nodes have the same encryption "
          "key?");
    CHECK(shown("out of disk") == "remote error: out of disk");
}

TEST_CASE("a join that reaches its deadline says how far it has come with each seed") {
    test::JoinsBench bench;
    bench.config.streams.join_parallel = 3;
    endpoint::Joins& joins = bench.all;
    const TimePoint deadline = TimePoint{} + 1s;
    const JoinId id =
        joins.start({.seeds = {"slow", "talks", "silent", "gone", "last"}, .deadline = deadline});
    for (std::uint16_t seed = 1; seed <= 4; ++seed)
        joins.on_resolved(id, seed, "",
                          std::vector<SocketAddress>{{.ip = *IpAddress::parse("10.0.0.1"), .port = seed}});
    const auto talks = bench.next_attempt();
    REQUIRE(talks);
    bench.on_reply(*talks);
    const auto silent = bench.next_attempt();
    REQUIRE(silent);
    bench.on_connected(*silent);
    REQUIRE(bench.next_attempt());
    REQUIRE_FALSE(bench.next_attempt());

    endpoint::Actions out;
    CHECK(joins.on_deadline(deadline) == std::vector{id});
    joins.finish_complete(out);
    std::string texts;
    for (const SeedFailure& failure : std::get<endpoint::Finish>(out.list().back()).join.failures())
        texts += failure.message() + "\n";
    CHECK(texts ==
          "slow: name lookup failed: no answer before the join's deadline; can this host reach its name "
          "server?\n"
          "talks at 10.0.0.1:1: the peer answered, but did not show before the join's deadline that it lists "
          "us; allow more time\n"
          "silent at 10.0.0.1:2: connected, but got no answer before the join's deadline; is it a memberlist "
          "node?\n"
          "gone at 10.0.0.1:3: cannot connect before the join's deadline; is the host up, and do all "
          "firewalls let TCP through?\n"
          "last at 10.0.0.1:4: not tried before the join's deadline; allow more time, or name fewer seeds\n");
}

TEST_CASE("a key that may be a Go program's text gets a hint when decryption fails") {
    const auto with_text = with_frame([](frame::FrameConfig& frame) {
        frame.keyring = *Keyring::create(*parse_key(std::string(32, 'k')));
    });
    CHECK_THAT(error_between(with_key(1), with_text), Catch::EndsWith("printf %s TEXT | base64"));
    CHECK_THAT(error_between(with_key(1), with_key(2)), Catch::EndsWith("the same encryption key?"));
}

TEST_CASE("the failures of many seeds are logged whole, or only counted") {
    JoinSummary summary;
    for (int i = 0; i < 8; ++i) {
        SeedOutcome& seed = summary.seeds.emplace_back();
        seed.seed = std::string(250, 's');
        seed.failures.push_back({std::nullopt, Error(Errc::join_refused, std::string(400, 'e') + " advice")});
    }
    const Error error = endpoint::explain_join(summary);
    CHECK_THAT(LogValue(error).to_string(TextForm::sentence), Catch::EndsWith(" advice; and 3 more"));
}
