#include "net/advertise_address.hpp"

#include "memberlist/host_address.hpp"
#include "support/catch.hpp"
#include "support/loopback_interface.hpp"

using namespace memberlist;
using namespace memberlist::net;

namespace {

SocketAddress address(std::string_view text) { return *SocketAddress::parse(text); }

Result<SocketAddress> advertised(const std::optional<SocketAddress>& configured, const SocketAddress& bound) {
    return advertise_address(configured, bound, Logger());
}

bool is_special(std::string_view ip) { return is_special_purpose(*IpAddress::parse(ip)); }

}  // namespace

TEST_CASE("a configured address is advertised as it is, with the bound port for a port of 0") {
    CHECK(advertised(address("203.0.113.9:1"), address("10.0.0.1:2"))->to_string() == "203.0.113.9:1");
    CHECK(advertised(address("203.0.113.9:0"), address("0.0.0.0:2"))->to_string() == "203.0.113.9:2");
}

TEST_CASE("a bound address is advertised itself") {
    CHECK(advertised(std::nullopt, address("127.0.0.1:2"))->to_string() == "127.0.0.1:2");
}

TEST_CASE("a node bound to all interfaces advertises a private address, or fails if there is none") {
    const auto chosen = advertised(std::nullopt, address("0.0.0.0:7946"));
    if (chosen) {
        CHECK(chosen->port == 7946);
        CHECK(chosen->ip.is_v4());
        CHECK_FALSE(chosen->ip.is_loopback());
        CHECK(is_special_purpose(chosen->ip));
    } else {
        CHECK(chosen.error().code == Errc::bind_failed);
        CHECK_THAT(chosen.error().detail, Catch::StartsWith("no private IP"));
    }
}

TEST_CASE("of a host's private addresses, one on the default route is advertised, IPv4 before IPv6") {
    const auto on_host = [](const std::vector<std::pair<const char*, const char*>>& addresses,
                            const char* bound) {
        std::vector<HostAddress> all{{"lo", *IpAddress::parse("127.0.0.1")},
                                     {"lo", *IpAddress::parse("::1")}};
        for (const auto& [interface, ip] : addresses) all.push_back({interface, *IpAddress::parse(ip)});
        return choose_address(address(bound), all, "eth0", Logger());
    };
    CHECK(on_host({{"eth0", "fd00::5"}}, "[::]:7946")->to_string() == "[fd00::5]:7946");
    CHECK(on_host({{"eth0", "2606:4700::1"}, {"eth0", "fd00::5"}}, "[::]:1")->to_string() == "[fd00::5]:1");
    CHECK(on_host({{"eth0", "fd00::5"}, {"eth0", "10.0.0.5"}}, "[::]:1")->to_string() == "10.0.0.5:1");
    CHECK(on_host({{"docker0", "172.17.0.1"}, {"eth0", "fd00::5"}}, "[::]:1")->to_string() == "[fd00::5]:1");
    CHECK(on_host({{"docker0", "172.17.0.1"}, {"eth0", "fd00::5"}}, "0.0.0.0:1")->to_string() ==
          "172.17.0.1:1");
    CHECK(on_host({{"eth0", "fd00::5"}}, "0.0.0.0:1").error().detail ==
          "no private IPv4 address found, only fd00::5 (eth0); bind to :: or set the address to advertise");
    CHECK(on_host({{"eth0", "8.8.8.8"}}, "[::]:1").error().detail ==
          "no private IP address found; set the address to advertise");
}

TEST_CASE("0.0.0.0 includes IPv6 only if the host has IPv6 and the node advertises it") {
    const auto bound = [](const char* wanted, const std::optional<SocketAddress>& configured,
                          std::initializer_list<const char*> ips) {
        std::vector<HostAddress> all;
        for (const char* ip : ips) all.push_back({"eth0", *IpAddress::parse(ip)});
        return listen_address(address(wanted), configured, all).to_string();
    };
    CHECK(bound("0.0.0.0:1", address("[fd00::5]:2"), {"10.0.0.5", "::1"}) == "[::]:1");
    CHECK(bound("0.0.0.0:1", address("[fd00::5]:2"), {"10.0.0.5"}) == "0.0.0.0:1");
    CHECK(bound("0.0.0.0:1", address("10.0.0.5:2"), {"fd00::5"}) == "0.0.0.0:1");
    CHECK(bound("0.0.0.0:1", address("[::ffff:10.0.0.5]:2"), {"fd00::5"}) == "0.0.0.0:1");
    CHECK(bound("10.0.0.5:1", address("[fd00::5]:2"), {"10.0.0.5", "fd00::5"}) == "10.0.0.5:1");
    CHECK(bound("0.0.0.0:1", std::nullopt, {"127.0.0.1", "fd00::5"}) == "[::]:1");
    CHECK(bound("0.0.0.0:1", std::nullopt, {"fd00::5", "10.0.0.5"}) == "0.0.0.0:1");
    CHECK(bound("0.0.0.0:1", std::nullopt, {"127.0.0.1", "::1"}) == "0.0.0.0:1");
}

TEST_CASE("an address of this host is chosen by its interface or by its network") {
    const auto loopback = *IpAddress::parse("127.0.0.1");
    CHECK(host_address("interface:" + test::loopback_interface()).value() == loopback);
    CHECK(host_address("cidr:127.0.0.0/8").value() == loopback);
    const auto none = host_address("cidr:203.0.113.0/24");
    REQUIRE_FALSE(none.has_value());
    CHECK_THAT(none.error().detail, Catch::StartsWith("this host has no such address, only ") &&
                                        Catch::Contains("127.0.0.1 (lo)"));
    for (const char* rule : {"", "lo", "interface:", "cidr:lo", "cidr:10.0.0.0", "route:default"}) {
        INFO(rule);
        CHECK(host_address(rule).error().code == Errc::invalid_argument);
    }
}

TEST_CASE("special-purpose networks end where RFC 6890 says") {
    for (const char* ip : {"10.0.0.1", "10.255.255.255", "172.16.0.0", "172.31.255.255", "192.168.0.1",
                           "100.64.0.1", "100.127.255.255", "127.0.0.1", "169.254.1.1", "240.0.0.1",
                           "255.255.255.255", "::1", "fe80::1", "febf::1", "fc00::1", "fdff::1"}) {
        INFO(ip);
        CHECK(is_special(ip));
    }
    for (const char* ip :
         {"9.255.255.255", "11.0.0.0", "172.15.255.255", "172.32.0.0", "192.167.255.255", "100.63.255.255",
          "100.128.0.0", "8.8.8.8", "2606:4700::1", "fec0::1", "fbff::1", "::2"}) {
        INFO(ip);
        CHECK_FALSE(is_special(ip));
    }
}
