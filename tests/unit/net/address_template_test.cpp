// Templates of go-sockaddr, on a host with several networks.
#include "net/address_template.hpp"

#include <sstream>

#include "support/catch.hpp"

namespace memberlist::net::address_template_test {

std::string choice(std::string_view text, const std::string& routed = "eth1") {
    const auto ip = [](const char* literal) { return IpAddress::parse(literal).value(); };
    const std::vector<HostAddress> host{{"lo", ip("127.0.0.1"), 8},     {"eth0", ip("169.254.3.3"), 16},
                                        {"eth0", ip("11.0.0.7"), 24},   {"eth1", ip("fd00::9"), 8},
                                        {"eth1", ip("10.0.2.99"), 32},  {"eth1:0", ip("10.0.2.15"), 24},
                                        {"eth1.7", ip("10.7.0.1"), 20}, {"docker0", ip("172.17.0.1"), 16}};
    const auto fitting = apply_template(text, host, routed);
    if (!fitting) return fitting.error().message();
    return fitting->empty() ? "none" : fitting->front().ip.to_string();
}

TEST_CASE("GetPrivateIP prefers the default route's interface, then IPv4, then the largest network") {
    CHECK(choice("{{ GetPrivateIP }}") == "10.0.2.15");
    CHECK(choice("{{GetPrivateIP}}", "eth1.7") == "10.7.0.1");
    CHECK(choice(" {{- GetPrivateIP -}}\n", "eth0") == "172.17.0.1");
}

TEST_CASE("GetInterfaceIP takes the whole name of an interface") {
    CHECK(choice(R"({{ GetInterfaceIP "eth0" }})") == "11.0.0.7");
    CHECK(choice("{{GetInterfaceIP `eth1`}}") == "10.0.2.15");
    CHECK(choice("{{GetInterfaceIP `eth1.7`}}") == "10.7.0.1");
    CHECK(choice("{{GetInterfaceIP `eth`}}") == "none");
    for (const std::string pattern : {"eth.*", "^eth0$", "eth0|ens5", "eth[01]"})
        CHECK_THAT(choice("{{ GetInterfaceIP `" + pattern + "` }}"), Catch::Contains("no pattern"));
}

TEST_CASE("a template's pipeline keeps the addresses in one network") {
    const auto in = [](const std::string& source, const std::string& network) {
        return choice("{{ " + source + " | include `network` `" + network + "`|attr `address` }}");
    };
    CHECK(in("GetPrivateInterfaces", "10.0.0.0/8") == "10.0.2.15");
    CHECK(in("GetAllInterfaces", "10.0.0.0/8") == "10.0.2.99");
    CHECK(in("GetPrivateInterfaces", "fd00::/8") == "fd00::9");
    CHECK(in("GetPrivateInterfaces", "11.0.0.0/8") == "none");
    CHECK(in("GetAllInterfaces", "11.0.0.0/8") == "11.0.0.7");
}

TEST_CASE("any other template is refused, with what to write") {
    for (const char* text :
         {"{{", "{{ GetPublicIP }}", "{{ GetPrivateIPs }}", "{{ GetPrivateIP", "{{ GetPrivateIP }} 127.0.0.1",
          "{{ GetInterfaceIP eth0 }}", "{{ GetInterfaceIP `eth0 }}",
          "{{ GetAllInterfaces | exclude `network` `10.0.0.0/8` | attr `address` }}",
          "{{ GetAllInterfaces | include `name` `eth0` | attr `address` }}",
          "{{ GetAllInterfaces | include `network` `10.0.0.0/8` | attr `name` }}"}) {
        CAPTURE(text);
        CHECK_THAT(choice(text), Catch::Contains("not supported; write"));
    }
}

TEST_CASE("a template that was copied from JSON is told about its backslashes") {
    const std::string copied = R"({{ GetInterfaceIP \"eth0\" }})";
    CHECK_THAT(choice(copied), Catch::Contains("backslashes"));
}

TEST_CASE("the routes of a VPN are not the default route") {
    std::istringstream routes(
        "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
        "tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0\n"
        "eth0\t00000000\t0100010A\t0003\t0\t0\t0\t00000000\t0\t0\t0\n");
    CHECK(default_device_in(routes) == "eth0");
    CHECK(default_device_in(routes).empty());
}

TEST_CASE("the system tells the size of each address's network") {
    const auto all = host_addresses();
    const auto loopback = std::ranges::find(all, IpAddress::parse("127.0.0.1").value(), &HostAddress::ip);
    REQUIRE(loopback != all.end());
    CHECK(loopback->prefix_bits == 8);
}

}  // namespace memberlist::net::address_template_test
