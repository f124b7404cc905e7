// Votes about our name, which another node claims.
#include "support/catch.hpp"
#include "unit/serf/core_fixture.hpp"

using namespace memberlist::serf;
using namespace std::chrono_literals;
using memberlist::Bytes;
using memberlist::BytesView;
using memberlist::Node;
using memberlist::SocketAddress;

namespace {

const SocketAddress other_home = SocketAddress::parse("192.0.2.1:53").value();

// Another node claims our name. Returns the question that we then ask the members.
QueryMessage claim_our_name(Fixture& f, Bytes& gossip) {
    Node claimant = Fixture::node("us");
    claimant.address = other_home;
    f.core->on_name_conflict(f.now, claimant);
    gossip = f.core->broadcasts(f.now, 2, 1'400).at(0);
    return decode_body<QueryMessage>(BytesView(gossip).subspan(1)).value();
}

// `voter` says that our name belongs to the node at `owner`.
void vote(Fixture& f, const QueryMessage& question, const std::string& voter, const SocketAddress& from,
          const SocketAddress& owner) {
    const Bytes answer = encode_message(
        MessageType::conflict_response,
        ConflictResponse{
            .name = "us", .address = owner.ip.wire_bytes(), .port = owner.port, .tags = {}, .status = 1});
    f.core->on_message(
        f.now,
        encode_message(
            MessageType::query_response,
            QueryResponse{
                .time = question.time, .id = question.id, .from = voter, .payload = BytesView(answer)}),
        from);
}

}  // namespace

TEST_CASE("a node that is alone keeps its name, whoever claims it") {
    Fixture f;
    Bytes gossip;
    claim_our_name(f, gossip);
    f.pass(1min);
    CHECK(f.told().empty());
}

TEST_CASE("only members that have answered our pings vote about our name, from their own addresses") {
    Fixture f;
    const SocketAddress us = Fixture::node("us").address;
    f.join_and_answer("a");
    f.join_and_answer("bb");
    f.join_and_answer("ccc");
    for (int i = 0; i < 10; ++i) f.join("ghost-" + std::to_string(i));
    f.told();
    Bytes gossip;
    const QueryMessage question = claim_our_name(f, gossip);
    vote(f, question, "a", Fixture::node("a").address, us);
    vote(f, question, "bb", other_home, other_home);  // not from bb
    vote(f, question, "bb", Fixture::node("bb").address, us);
    vote(f, question, "ccc", other_home, other_home);
    for (int i = 0; i < 10; ++i) {
        const std::string ghost = "ghost-" + std::to_string(i);
        vote(f, question, ghost, Fixture::node(ghost).address, other_home);
        vote(f, question, "nobody-" + std::to_string(i), other_home, other_home);
    }
    f.pass(1min);
    CHECK(f.told().empty());

    const QueryMessage second = claim_our_name(f, gossip);
    for (const char* const name : {"a", "bb"}) vote(f, second, name, Fixture::node(name).address, other_home);
    f.pass(1min);
    CHECK(f.told() == Names{"vote lost"});
}

TEST_CASE("members that have forgotten us do not vote against us") {
    Fixture f;
    for (const char* const name : {"a", "bb", "ccc"}) f.join_and_answer(name);
    f.told();
    Bytes gossip;
    const QueryMessage question = claim_our_name(f, gossip);
    const Bytes nobody{static_cast<std::uint8_t>(MessageType::conflict_response), 0xc0};
    for (const char* const name : {"a", "bb", "ccc"}) {
        const QueryResponse answer{
            .time = question.time, .id = question.id, .from = name, .payload = BytesView(nobody)};
        f.core->on_message(f.now, encode_message(MessageType::query_response, answer),
                           Fixture::node(name).address);
    }
    f.pass(1min);
    CHECK(f.told().empty());
}
