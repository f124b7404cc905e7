// What the tools make of dskit's rings and of the frames of other transports.
#include "debug/ring_list.hpp"
#include "dissect/frame_tree.hpp"
#include "dissect/tree_text.hpp"
#include "support/catch.hpp"
#include "support/hex.hpp"
#include "transports/framing.hpp"
#include "unit/tools/observation_fixture.hpp"

namespace memberlist::tools::rings_test {
namespace {

using Catch::Contains;
using transports::Framing;
using transports::RingInstance;

constexpr std::int64_t now = 1'800'000'000;

// Members a and b have a ring with one instance each, and c is a guest.
Observations cluster_with_ring() {
    Observations seen = healthy_cluster({"a-0f3c", "b-77e1", "c"});
    seen.time = now;
    transports::Rings found;
    for (const char* const id : {"a", "b"})
        found.rings["ring"][id] = {.address = id + std::string(":9095"),
                                   .zone = "",
                                   .heartbeat = now - 5,
                                   .tokens = 4,
                                   .share = 0.5};
    for (std::size_t i = 0; i < 2; ++i) seen.members[i].first_rings = seen.members[i].last_rings = found;
    return seen;
}

void set_everywhere(Observations& seen, const std::string& id, const RingInstance& instance) {
    for (std::size_t i = 0; i < 2; ++i)
        seen.members[i].first_rings.rings["ring"][id] = seen.members[i].last_rings.rings["ring"][id] =
            instance;
}

TEST_CASE("a heartbeat is stale only if no member has a recent one", "[tools]") {
    Observations seen = cluster_with_ring();
    seen.members[0].first_rings.rings["ring"]["b"].heartbeat = now - 6'000;
    CHECK(diagnose(seen).empty());
    seen.members[1].first_rings.rings["ring"]["b"].heartbeat = now - 300;
    CHECK(diagnose(seen).empty());  // Mimir's chart allows ten minutes
    seen.heartbeat_timeout = 60;
    CHECK(only_finding(seen).problem == "The last heartbeat of the instance b of ring ring was 5m ago.");
    set_everywhere(seen, "b",
                   {.address = "", .zone = "", .state = RingInstance::left, .heartbeat = now - 200});
    CHECK(diagnose(seen).empty());
}

TEST_CASE("an instance lacks a member if neither its name nor its IP address belongs to one", "[tools]") {
    Observations seen = cluster_with_ring();
    for (const std::string& address : {seen.members[0].address.to_string(), std::string("ingester-9:9095")}) {
        set_everywhere(seen, "x", {.address = address, .zone = "", .heartbeat = now});
        CHECK(diagnose(seen).empty());
    }
    set_everywhere(seen, "x", {.address = "192.0.2.9:9095", .zone = "", .heartbeat = now});
    CHECK(only_finding(seen).kind == "instance-without-member");
}

TEST_CASE("a single node is reported as alone, and first, if its ring has instances of others", "[tools]") {
    Observations seen = healthy_cluster({"a-0f3c"});
    seen.time = now;
    auto& ring = seen.members[0].first_rings.rings["ring"];
    ring["a"] = {.address = "a:9095", .zone = "", .heartbeat = now};
    CHECK(diagnose(seen).empty());
    SECTION("at another address") { ring["x"] = {.address = "192.0.2.9:9095", .zone = "", .heartbeat = now}; }
    SECTION("without heartbeats") { ring["x"] = {.address = "x:9095", .zone = "", .heartbeat = now - 700}; }
    CHECK(diagnose(seen).at(0).kind == "alone");
    ring["x"].state = RingInstance::left;
    CHECK(diagnose(seen).empty());
}

TEST_CASE("rings differ only if a member has not caught up by the second look", "[tools]") {
    Observations seen = cluster_with_ring();
    seen.members[1].first_rings.rings["ring"].erase("a");
    CHECK(diagnose(seen).empty());
    seen.members[1].last_rings.rings["ring"].erase("a");
    CHECK(only_finding(seen).problem ==
          "The instance a of ring ring is active, but b-77e1 sees another state, other tokens or an old "
          "heartbeat.");
}

TEST_CASE("rings differ if a member has other tokens, or gets no heartbeats", "[tools]") {
    Observations seen = cluster_with_ring();
    RingInstance& instance = seen.members[1].first_rings.rings["ring"]["a"];
    SECTION("tokens") { instance.token_sum = 7; }
    SECTION("heartbeats") { instance.heartbeat = now - 600; }
    seen.members[1].last_rings = seen.members[1].first_rings;
    CHECK(only_finding(seen).kind == "rings-differ");
}

TEST_CASE("old entries share a finding, and do not hide a recent failure", "[tools]") {
    Observations seen = cluster_with_ring();
    for (int i = 0; i < 500; ++i)
        set_everywhere(seen, "old-" + std::to_string(i),
                       {.address = "old:1", .zone = "", .heartbeat = now - 86'400});
    set_everywhere(seen, "recent", {.address = "recent:1", .zone = "", .heartbeat = now - 700});
    const Finding finding = only_finding(seen);
    CHECK_THAT(finding.problem, Contains("501 instances recent, old-0"));
    CHECK_THAT(finding.advice, !Contains("estart") && !Contains("forget"));
    CHECK(finding.instances.size() == 501);
}

TEST_CASE("instances on different hosts need addresses of their own", "[tools]") {
    Observations seen = cluster_with_ring();
    const std::string address = GENERATE("127.0.0.1:9095", "[::]:9095", "172.17.0.2:9095");
    for (const char* const id : {"a", "b"})
        set_everywhere(seen, id, {.address = address, .zone = "", .heartbeat = now});
    CHECK(only_finding(seen).kind == "instance-address");
    CHECK_THAT(only_finding(seen).problem, Contains(address));
}

TEST_CASE("an instance that is not active is mentioned, unless it has just started", "[tools]") {
    Observations seen = cluster_with_ring();
    set_everywhere(seen, "a",
                   {.address = "a:1", .zone = "", .state = 3, .heartbeat = now, .registered = now - 9});
    CHECK(diagnose(seen).empty());
    seen.time += 60;
    CHECK(only_finding(seen).problem == "The instance a of ring ring is joining throughout the check.");
}

TEST_CASE("an active partition lacks an owner only if no member knows one", "[tools]") {
    // Partitions 0 and 1 are active, and the owner of 1 is deleted.
    const Bytes state = test::from_hex(
        "00000046 0a0170 1a11 706172746974696f6e52696e6744657363 122e 2cac"
        "0a0908001205 0a0101 1002  0a0908011205 0a0102 1002  12090a01611204 08001001  12090a01621204 "
        "08011002");
    Observations seen = cluster_with_ring();
    const transports::Rings found = transports::read_rings(state).value();
    CHECK(ring_tables(found, now) ==
          std::vector<std::string>{"ring p: 2 partitions", "PARTITION  STATE   SINCE  OWNERS  TOKENS  SHARE",
                                   "0          active  never  a       1       100.0%",
                                   "1          active  never  -       1       0.0%"});
    seen.members[0].first_rings.partitions = found.partitions;
    CHECK(only_finding(seen).problem == "No instance owns the active partition 1 of ring p.");
    seen.members[1].last_rings.partitions["p"][1] = {.state = 2, .owners = {"b"}};
    CHECK(diagnose(seen).empty());
}

TEST_CASE("without UDP, no finding blames it", "[tools]") {
    Observations seen = healthy_cluster({"a", "b"});
    seen.uses_udp = false;
    seen.paths.clear();
    seen.members[1].answers_packets = false;
    seen.members[1].stream =
        GENERATE(StreamAnswer::understood, StreamAnswer::none, StreamAnswer::refused, StreamAnswer::silent);
    const Finding finding = only_finding(seen);
    CHECK_THAT(finding.problem + finding.advice, !Contains("UDP"));
}

TEST_CASE("a ring is shown as a table and as JSON, with hostile names escaped", "[tools]") {
    transports::Rings found;
    found.rings["ring"]["a\x1b"] = {
        .address = "10.0.0.1:9095", .zone = "", .state = 1, .heartbeat = now - 5, .tokens = 4, .share = 0.25};
    CHECK(ring_tables(found, now) ==
          std::vector<std::string>{"ring ring: 1 instance",
                                   "INSTANCE  ADDRESS        STATE    ZONE  HEARTBEAT  TOKENS  SHARE",
                                   R"("a\x1b"   10.0.0.1:9095  leaving  -     5s ago     4       25.0%)"});
    CHECK_THAT(ring_lines(found, now).at(0), Contains(R"("heartbeat_age_s":5,"tokens":4,"share":0.25})"));
}

TEST_CASE("a node without rings gets a note, but no table", "[tools]") {
    CHECK(ring_tables({}, now).empty());
    CHECK(ring_notes({}) == std::vector<std::string>{"this node has no rings"});
}

TEST_CASE("the frames of both transports are decoded with their content", "[tools]") {
    const Framing framing = GENERATE(Framing::dskit, Framing::alertmanager);
    const std::string name = framing == Framing::dskit ? "dskit" : "alertmanager";
    const Bytes ping = test::from_hex("0082a55365714e6f07a44e6f6465a0");
    TreeReader reader({});
    Bytes packet =
        transports::packet_frame(framing, SocketAddress::parse("10.0.0.1:7946").value(), ping).value();
    Bytes stream = to_bytes(transports::stream_opening(framing));
    append(stream, ping);
    for (const Bytes& bytes : {packet, stream})
        CHECK(summary(connection_tree(reader, bytes)) == name + R"( ping SeqNo=7 Node="")");
    CHECK_THAT(to_text(connection_tree(reader, packet)), Contains("10.0.0.1:7946"));
    packet.pop_back();
    CHECK_FALSE(is_whole(connection_tree(reader, packet)));
    CHECK_THAT(summary(connection_tree(reader, test::from_hex("16030100f1"))), Contains("this is TLS"));
}

}  // namespace
}  // namespace memberlist::tools::rings_test
