// What a node says about mistaken seeds, and what it keeps to itself.
#include <algorithm>

#include "memberlist/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::seed_advice_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Seeds = std::vector<std::string>;

struct LoggedNodes {
    Result<Memberlist> start(const std::string& address, Seeds seeds = {}) {
        Config config = Config::lan();
        config.name = address;
        config.advertise = SocketAddress::parse(address).value();
        config.seeds = std::move(seeds);
        config.log_level = LogLevel::debug;
        config.log = [this](const LogRecord& record) { lines.push_back(render(record)); };
        return network.create(config);
    }
    auto lines_with(std::string_view text) const {
        return std::ranges::count_if(lines,
                                     [&](const std::string& line) { return line.find(text) != line.npos; });
    }

    std::vector<std::string> lines;
    testing::Network network;
};

TEST_CASE_METHOD(LoggedNodes, "no error or log line repeats a cloud seed, even one that was split") {
    Seeds seeds =
        GENERATE(Seeds{"provider=aws secret=hush"}, Seeds{"secret=hush,provider=aws"},
                 Seeds{"provider=aws,secret=hush/hush"}, Seeds{"id=hush", "provider=aws", "secret=hush/hush"},
                 Seeds{"provider=aws", "secret=\"hush", "hush\""});
    CAPTURE(seeds);
    Memberlist node = start("10.1.0.1:7946").value();
    for (const Error& error : {Error(node.join(seeds).error()), Error(start("10.1.0.2:7946", seeds).error())})
        CHECK_THAT(error.message(), Contains("docs/consul.md#cloud-seeds") && !Contains("hush"));
    const Memberlist other = start("10.1.0.3:7946").value();
    seeds.emplace_back("10.1.0.3");
    CHECK(node.join(seeds).value().joined == 1);
    CHECK(lines_with("hush") == 0);
}

TEST_CASE_METHOD(LoggedNodes,
                 "a seed that fails at another port of Serf or Consul is told what that port is") {
    Memberlist node = start("10.1.0.1:7946").value();
    CHECK_THAT(node.join({"10.1.0.2:7373"}).error().message(), Contains("usually Serf's RPC port"));
    CHECK_THAT(node.join({"10.1.0.2:8300"}).error().message(), Contains("usually the RPC port of Consul"));
    CHECK_THAT(node.join({"10.1.0.2:8302"}).error().message(), Contains("usually the WAN port of Consul"));
    CHECK_THAT(node.join({"10.1.0.2:8301"}).error().message(), !Contains("usually"));
}

TEST_CASE_METHOD(LoggedNodes,
                 "a node at an unusual port warns once if seeds without a port lead only to it") {
    const auto warnings_of = [&](const std::string& address, const Seeds& seeds) {
        lines.clear();
        const Memberlist node = start(address, seeds).value();
        network.run_for(5min);
        return lines_with("the seeds have no port");
    };
    CHECK(warnings_of("10.1.0.1:7947", {"10.1.0.1"}) == 1);
    CHECK(warnings_of("10.1.0.2:7947", {"10.1.0.2", "10.1.0.2:7947"}) == 0);
    CHECK(warnings_of("10.1.0.3:7947", {"10.1.0.3", "10.1.0.9"}) == 0);
    CHECK(warnings_of("10.1.0.4:7946", {"10.1.0.4"}) == 0);
    CHECK(warnings_of("10.1.0.5:8301", {"10.1.0.5"}) == 0);
    CHECK(warnings_of("10.1.0.6:9094", {"10.1.0.6"}) == 0);
}

}  // namespace
}  // namespace memberlist::seed_advice_test
