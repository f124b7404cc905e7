// The order of a service's targets, and their addresses.
#include <set>
#include <sstream>

#include "net/srv_lookup.hpp"
#include "support/catch.hpp"
#include "support/hex.hpp"

namespace memberlist::net::srv_targets_test {

using namespace std::chrono_literals;

struct Offer {
    std::uint16_t priority;
    std::uint16_t weight;
    std::uint16_t port;
};

// An answer about "_s" with one record for each offer. Every target is "h".
Bytes answer_with(const std::vector<Offer>& offers) {
    Bytes bytes;
    const auto hex = [&](std::string_view text) {
        for (const std::uint8_t byte : test::from_hex(text)) bytes.push_back(byte);
    };
    const auto number = [&](std::size_t value) {
        bytes.push_back(static_cast<std::uint8_t>(value >> 8));
        bytes.push_back(static_cast<std::uint8_t>(value));
    };
    hex("0001 8180 0001");
    number(offers.size());
    hex("0000 0000  02 5f73 00  0021 0001");
    for (const Offer& offer : offers) {
        hex("c00c 0021 0001 0000003c 0009");
        for (const std::uint16_t value : {offer.priority, offer.weight, offer.port}) number(value);
        hex("01 68 00");
    }
    return bytes;
}

// Knows every name, and takes `delay` for each.
struct NameServer {
    Duration delay{};
    bool has_addresses = true;
    std::vector<std::string> asked{};

    Result<std::vector<SocketAddress>> resolve(std::vector<ServiceTarget> targets, Rng& rng,
                                               Hosts hosts = {}) {
        asked.clear();
        const auto look_up = [&](const std::string& host, std::uint16_t port) {
            asked.push_back(host);
            if (!has_addresses)
                return Result<std::vector<SocketAddress>>(Error{Errc::resolve_failed, "unknown"});
            return Result<std::vector<SocketAddress>>(
                std::vector{SocketAddress::parse("10.0.0.1:" + std::to_string(port)).value()});
        };
        const auto elapsed = [&] { return delay * static_cast<int>(asked.size()); };
        return addresses_of_targets(std::move(targets), {std::move(hosts), look_up, elapsed}, rng);
    }
};

std::vector<ServiceTarget> many_targets(std::uint16_t count) {
    std::vector<ServiceTarget> targets;
    for (std::uint16_t port = 1; port <= count; ++port) targets.push_back({"h.test", port});
    return targets;
}

TEST_CASE("SRV records of one priority come first as often as their weights say") {
    const Bytes bytes = answer_with({{20, 60'000, 4}, {10, 0, 1}, {10, 10, 2}, {10, 30, 3}});
    Rng rng(1);
    std::map<std::uint16_t, int> firsts;
    for (int i = 0; i < 1'000; ++i) {
        const auto targets = parse_service_answer(bytes, rng);
        REQUIRE(targets.size() == 4);
        REQUIRE(targets.back().port == 4);
        ++firsts[targets.front().port];
    }
    CHECK(firsts[1] < 5);
    CHECK(firsts[2] > 200);
    CHECK(firsts[3] > 700);
}

TEST_CASE("of many SRV records without weights, all are returned, and each comes first at times") {
    std::vector<Offer> offers;
    for (std::uint16_t port = 1; port <= 50; ++port) offers.push_back({0, 0, port});
    const Bytes bytes = answer_with(offers);
    Rng rng(1);
    CHECK(parse_service_answer(bytes, rng).size() == 50);
    std::set<std::uint16_t> firsts;
    for (int i = 0; i < 1'000; ++i) firsts.insert(parse_service_answer(bytes, rng).front().port);
    CHECK(firsts.size() == 50);
}

TEST_CASE("an SRV target is looked up as an absolute name, unless the hosts file has it") {
    std::istringstream file(
        "# 10.0.0.9 seed.test\n10.0.0.2 other Local.Test # seed.test\nfd00::2\tlocal.test.\r\n");
    NameServer server;
    Rng rng(1);
    REQUIRE(server.resolve({{"seed.test", 1}, {"local.TEST", 2}, {"10.0.0.3", 3}}, rng, parse_hosts(file)));
    CHECK(server.asked == std::vector<std::string>{"seed.test.", "10.0.0.2", "fd00::2", "10.0.0.3"});
}

TEST_CASE("all SRV targets are looked up, in order") {
    NameServer server{.delay = 1ms};
    Rng rng(1);
    const auto addresses = server.resolve(many_targets(500), rng).value();
    REQUIRE(addresses.size() == 500);
    CHECK(std::ranges::is_sorted(addresses, {}, &SocketAddress::port));
}

TEST_CASE("with a slow name server, the best SRV targets come each time, and all others in the end") {
    NameServer server{.delay = 500ms};
    Rng rng(1);
    std::set<SocketAddress> reached;
    for (int i = 0; i < 100; ++i) {
        const auto addresses = server.resolve(many_targets(100), rng).value();
        REQUIRE(addresses.size() == 20);
        REQUIRE(addresses[9].port == 10);
        reached.insert(addresses.begin(), addresses.end());
    }
    CHECK(reached.size() == 100);

    server.has_addresses = false;
    CHECK(server.resolve(many_targets(100), rng).error().message() == "h.test: unknown");
    CHECK(server.asked.size() == 32);
}

}  // namespace memberlist::net::srv_targets_test
