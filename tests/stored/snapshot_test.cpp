// Serf's snapshot, in format version 1 and, with failed members, in version 2. The other stored
// files are the agent's; see agent_files.py.
#include "serf/core/snapshot.hpp"

#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::stored {

using namespace std::chrono_literals;

constexpr const char* stored_snapshot = MEMBERLIST_STORED_FOLDER "/serf.snapshot";

TEST_CASE("every line of a snapshot of version 1 is understood") {
    std::ostringstream text;
    text << std::ifstream(stored_snapshot).rdbuf();
    const serf::Snapshot snapshot = serf::parse_snapshot(text.str(), false);
    CHECK(snapshot.unknown_lines == 0);
    CHECK(snapshot.nodes ==
          decltype(snapshot.nodes){{"bert", "10.0.0.2:7946"}, {"cleo the third", "[fd00::3]:7947"}});
    CHECK(snapshot.answered == decltype(snapshot.answered){"bert"});
    CHECK(snapshot.clocks.clock == 41);
    CHECK(snapshot.clocks.event_clock == 17);
    CHECK(snapshot.clocks.query_clock == 5);
}

TEST_CASE("a snapshot of version 2 keeps its failed members, unless a leave voids them") {
    std::ostringstream text;
    text << std::ifstream(MEMBERLIST_STORED_FOLDER "/left.snapshot").rdbuf();
    const serf::Snapshot kept = serf::parse_snapshot(text.str(), true);
    CHECK(kept.unknown_lines == 0);
    CHECK(kept.nodes == decltype(kept.nodes){{"bert", "10.0.0.2:7946"}});
    CHECK(kept.failed == decltype(kept.failed){{"cleo the third", "[fd00::3]:7947"}});
    const serf::Snapshot voided = serf::parse_snapshot(text.str(), false);
    CHECK((voided.nodes.empty() && voided.failed.empty()));
}

TEST_CASE("a node with a snapshot of version 1 continues its clocks and joins its members") {
    testing::Network network;
    serf::Config config;
    config.node.log = nullptr;
    config.node.name = "bert";
    config.node.advertise = SocketAddress::parse("10.0.0.2:7946").value();
    const serf::Serf bert = serf::create_in(network, config).value();

    config.node.name = "anna";
    config.node.advertise.reset();
    config.snapshot =
        std::filesystem::temp_directory_path() / ("stored-snapshot-" + std::to_string(::getpid()));
    std::filesystem::copy_file(stored_snapshot, config.snapshot,
                               std::filesystem::copy_options::overwrite_existing);
    serf::Serf anna = serf::create_in(network, config).value();
    CHECK(anna.stats().member_time > 41);
    CHECK(anna.stats().event_time == 18);
    CHECK(anna.stats().query_time == 6);
    CHECK(network.run_until([&] { return bert.find_member("anna").has_value(); }, 1min));
    anna.shutdown();
    std::filesystem::remove(config.snapshot);
}

TEST_CASE("a snapshot of version 1 keeps the members that were met after a leave") {
    std::ostringstream text;
    text << std::ifstream(MEMBERLIST_STORED_FOLDER "/returned.snapshot").rdbuf();
    const serf::Snapshot snapshot = serf::parse_snapshot(text.str(), false);
    CHECK(snapshot.unknown_lines == 0);
    CHECK(snapshot.nodes == decltype(snapshot.nodes){{"dora", "10.0.0.4:7946"}});
    CHECK(snapshot.clocks.event_clock == 4);
}

}  // namespace memberlist::stored
