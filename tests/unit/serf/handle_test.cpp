// What a ported program passes to Serf's handle: options with few fields, and null functions.
#include "serf/consul.hpp"
#include "serf/rpc_client.hpp"
#include "unit/serf/serf_cluster.hpp"

namespace memberlist::serf::handle_test {

// The member n0 answers no query, and the others do.
std::vector<Serf> answering(Network& network) {
    std::vector<Serf> nodes;
    for (const std::string name : {"n0", "n1", "n2", "n3"}) {
        Config config = named(name);
        config.node.seeds = {"n0"};
        config.on_event = [name](Serf& self, const Event& event) {
            const auto* const query = std::get_if<Query>(&event);
            if (query != nullptr && name != "n0") CHECK(self.respond(*query, as_bytes(name)));
        };
        nodes.push_back(create_in(network, config).value());
    }
    network.run_for(10s);
    return nodes;
}

TEST_CASE("a query ends after enough answers, which acks are not, and otherwise at its timeout") {
    const std::size_t enough = GENERATE(0U, 1U, 3U, 4U);
    Network network;
    auto nodes = answering(network);
    const TimePoint asked = network.now();
    const QueryReplies replies =
        nodes[0].query("q", {}, {.wants_acks = true, .timeout = 5s, .enough = enough}).value();
    const bool is_reached = enough == 1 || enough == 3;
    CHECK(replies.answers.size() == (is_reached ? enough : 3));
    CHECK((network.now() - asked < 5s) == is_reached);
}

TEST_CASE("a query that has had enough answers reports its end once, and no further reply") {
    Network network;
    auto nodes = answering(network);
    std::vector<QueryReply::Kind> kinds;
    REQUIRE(nodes[0].start_query("q", {}, {.enough = 1},
                                 [&](const QueryReply& reply) { kinds.push_back(reply.kind); }));
    network.run_for(1min);
    CHECK(kinds == std::vector{QueryReply::Kind::answer, QueryReply::Kind::end});
}

TEST_CASE("recognition() waits for all answers, however many are enough") {
    Network network;
    CHECK(answering(network)[0].recognition({.enough = 1}).value().by.size() == 3);
}

TEST_CASE("a query without a handler is sent") {
    Network network;
    auto nodes = cluster(network, 2);
    REQUIRE(nodes[0].serf.start_query("message", {}, {.wants_acks = true}, nullptr));
    network.run_for(1min);
    CHECK(nodes[1].notes->queries.size() == 1);
}

TEST_CASE("Serf's operations run with a null completion, and a null creator is refused") {
    Network network;
    auto nodes = cluster(network, 2);
    const std::function<void(std::error_code)> empty;
    void (*const null)(std::error_code, const JoinSummary&) = nullptr;
    nodes[0].serf.start_join({"n1"}, no_timeout, null);
    nodes[0].serf.start_set_tags({{"role", "web"}}, empty);
    nodes[0].serf.start_set_tags({{"role", std::string(600, 'x')}}, empty);
    nodes[0].serf.start_remove_failed_node("nobody", false, empty);
    network.run_for(10s);
    nodes[0].serf.start_leave(empty);
    network.run_for(10s);
    CHECK(status_of(nodes[1], "n0") == MemberStatus::left);
    CHECK(nodes[1].serf.find_member("n0")->tag("role") == "web");
    CHECK(Serf::create(named("a"), nullptr).error().code == Errc::invalid_argument);
}

TEST_CASE("the error of a request or a table on a Serf node names Serf, whatever Config::topics says") {
    Network network;
    Config config = named("a");
    config.node.topics = true;
    const TestNode node = create(network, config);
    Memberlist list = node.serf.memberlist();
    for (const Error& error :
         {list.request("a", "t", "", 1s).error(), list.table("t").set("k", "v").error()}) {
        CHECK(error.code == Errc::invalid_argument);
        CHECK_THAT(error.message(), Catch::Contains("a Serf node") && !Catch::Contains("Config::topics"));
    }
}

// The tests are compiled with -Wextra and -Werror.
TEST_CASE("the structs that users fill in keep their defaults for the fields that are left out") {
    CHECK(QueryOptions{.timeout = 2s}.enough == 0);
    CHECK(MemberExpressions{.status = "alive"}.tags.empty());
    CHECK(Node{.name = "a"}.meta.empty());
    CHECK(Member{.name = "a"}.status == MemberStatus::alive);
    CHECK(Query{.name = "q"}.source.empty());
    CHECK(ConsulClient{.build = "1.20.1"}.node_id.empty());
    CHECK(Config{.node = {.name = "a"}}.node.seeds.empty());
}

}  // namespace memberlist::serf::handle_test
