// The queries of a watch, and the servers that may be asked.
#include "consul/lookup.hpp"
#include "consul/failover.hpp"
#include "support/catch.hpp"

namespace memberlist::consul::lookup_test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;
using Names = std::vector<std::string>;

std::string entry(const std::string& node, const std::string& status, const std::string& more = "") {
    return R"({"Node":{"Address":"10.0.0.1","Node":")" + node + R"("},"Checks":[{"Status":")" + status +
           R"("},{"Status":"passing"}],"Service":{"ID":"web","Weights":{"Passing":9,"Warning":2})" + more +
           "}}";
}

HttpAnswer listing(const std::string& entries, std::uint64_t index = 5) {
    return {.status = 200, .body = '[' + entries + ']', .index = index};
}

// What a server with `discovery_max_stale` answers to a plain query.
HttpAnswer allowed_copy(const std::string& entries, bool lacks_leader) {
    HttpAnswer copy = listing(entries);
    copy.since_leader = 1min;
    copy.is_copy = true;
    copy.lacks_leader = lacks_leader;
    return copy;
}

// The parameters of the next query behind its datacenter. A plain query has none.
std::string mode_of(const Lookup& lookup) {
    const std::string target = lookup.request().target;
    return target.substr(std::min(target.find('&'), target.size()));
}

TEST_CASE("a watch tells not known yet from none") {
    Lookup lookup({.name = "web"}, {});
    CHECK_FALSE(lookup.instances({}));
    CHECK_FALSE(lookup.on_answer({}, HttpAnswer{.status = 200, .body = "[]", .index = 1, .is_filtered = true})
                    .is_news);
    CHECK_THAT(lookup.instances({}).error().message(), Contains("service:read"));
    lookup.on_answer({}, listing(""));
    CHECK_FALSE(lookup.instances({}));
    CHECK(mode_of(lookup) == "&consistent");
    CHECK(lookup.on_answer({}, listing("")).is_news);
    CHECK(lookup.instances({}).value().empty());
    CHECK_FALSE(lookup.on_answer({}, listing("", 6)).is_news);
}

TEST_CASE("a watch that has never seen an instance reports that the token hides them") {
    const HttpAnswer hidden{.status = 200, .body = "[]", .index = 6, .is_filtered = true};
    Lookup lookup({.name = "web"}, {});
    lookup.on_answer({}, listing(""));
    lookup.on_answer({}, listing(""));
    CHECK(lookup.status());
    lookup.on_answer({}, hidden);
    CHECK_FALSE(lookup.status());
    lookup.on_answer({}, listing(entry("a", "passing")));
    lookup.on_answer({}, hidden);
    CHECK(lookup.on_answer({}, hidden).is_news);
}

HttpAnswer anonymous_under_deny(const std::string& entries) {
    HttpAnswer answer = listing(entries);
    answer.is_anonymous = answer.denies_by_default = true;
    return answer;
}

TEST_CASE("an anonymous watch suspects the token once, when its empty list is confirmed") {
    Lookup lookup({.name = "web"}, {});
    CHECK_FALSE(lookup.on_answer({}, anonymous_under_deny("")).may_lack_token);
    CHECK(lookup.on_answer({}, anonymous_under_deny("")).may_lack_token);
    CHECK(lookup.instances({}).value().status);
    for (int i = 0; i < 4; ++i) CHECK_FALSE(lookup.on_answer({}, anonymous_under_deny("")).may_lack_token);
}

TEST_CASE("a watch suspects no token if it has one, if Consul allows, or if it has seen an instance") {
    Lookup lookup({.name = "web"}, {});
    HttpAnswer empty = anonymous_under_deny("");
    SECTION("it has a token") { empty.is_anonymous = false; }
    SECTION("Consul allows by default") { empty.denies_by_default = false; }
    SECTION("it has seen an instance") {
        const HttpAnswer seen = anonymous_under_deny(entry("a", GENERATE("passing", "critical")));
        for (int i = 0; i < 2; ++i) CHECK_FALSE(lookup.on_answer({}, seen).may_lack_token);
    }
    for (int i = 0; i < 2; ++i) CHECK_FALSE(lookup.on_answer({}, empty).may_lack_token);
    CHECK(lookup.instances({}).value().empty());
}

TEST_CASE("a watch offers what Consul's DNS offers") {
    const bool only_passing = GENERATE(false, true);
    Lookup lookup({.name = "web", .only_passing = only_passing}, {});
    lookup.on_answer(
        {}, listing(entry("b", "warning", R"(,"Address":"own")") + ',' + entry("c", "critical") + ',' +
                    entry("d", "unheard of") + ',' + entry("a", "passing", R"(,"Port":80,"Tags":["v1"])")));
    const serf::ConsulInstances found = lookup.instances({}).value();
    REQUIRE(found.size() == (only_passing ? 1 : 2));
    CHECK(found[0] ==
          serf::ConsulInstance{"a", "web", "10.0.0.1", 80, {"v1"}, {}, serf::ConsulHealth::passing, 9});
    if (!only_passing)
        CHECK(found[1] == serf::ConsulInstance{"b", "web", "own", 0, {}, {}, serf::ConsulHealth::warning, 2});
}

TEST_CASE("a watch keeps its list through bad answers, and gives its age") {
    Lookup lookup({.name = "web"}, {});
    lookup.on_answer(TimePoint(1s), listing(entry("a", "passing")));
    for (const Result<HttpAnswer>& bad : std::vector<Result<HttpAnswer>>{
             Errc::limit_exceeded, HttpAnswer{200, "[]"}, HttpAnswer{200, "null", 6},
             HttpAnswer{403, "[]", 6}, listing("{"), listing(entry("b", "passing") + ",{}"),
             listing(entry("b", "passing", R"(,"Port":"80")")),
             listing(entry("b", "passing", R"(,"Tags":[1])")), listing(std::string(200'000, '['))}) {
        CHECK_FALSE(lookup.on_answer(TimePoint(2s), bad).is_news);
        const serf::ConsulInstances found = lookup.instances(TimePoint(8s)).value();
        CHECK(found.list->at(0).node == "a");
        CHECK(found.age == 7s);
        CHECK_FALSE(found.status);
        CHECK(lookup.due() > TimePoint(2s));
    }
    CHECK_THAT(lookup.request().target, !Contains("index"));
    lookup.on_answer(TimePoint(9s), listing(entry("a", "passing")));
    CHECK(lookup.instances(TimePoint(9s))->age == 0s);
    CHECK(lookup.status());
}

TEST_CASE("an answer is published only if a leader vouches for it, or nothing else can be had") {
    using enum Judgment;
    using Source = Listing::Source;
    constexpr Query plain{Query::Kind::plain};
    constexpr Query plain_after_copy{Query::Kind::plain, 5, true};
    constexpr Query leader{Query::Kind::to_leader, 5};
    constexpr Query consistent{Query::Kind::consistent, 5};
    constexpr Query blocking{Query::Kind::blocking, 5};
    constexpr Query stale{Query::Kind::stale};
    struct Row {
        const char* situation;
        Query query;
        std::optional<Listing> listing;
        Judgment right;
    };
    for (const Row& row : std::initializer_list<Row>{
             {"the leader answers a plain query", plain, Listing{1}, publish},
             {"its first answer is none", plain, Listing{1, true}, ask_consistent},
             {"it is behind our copy", plain_after_copy, Listing{4}, ask_consistent},
             {"a follower answers", plain, Listing{5, false, Source::copy}, ask_leader},
             {"its leader has failed us", plain_after_copy, Listing{5, false, Source::copy}, publish_allowed},
             {"it has no leader", plain, Listing{5, false, Source::copy_without_leader}, publish_allowed},
             {"its copy is empty", plain, Listing{5, true, Source::copy_without_leader}, ask_consistent},
             {"the leader lists instances", leader, Listing{5}, publish},
             {"the leader says none", leader, Listing{6, true}, ask_consistent},
             {"the leader's index goes back", leader, Listing{4}, ask_consistent},
             {"there is no leader", leader, std::nullopt, fail_over},
             {"the last instance has really gone", consistent, Listing{6, true}, publish},
             {"the index has really gone back", consistent, Listing{4}, publish},
             {"the leader still replays its log", consistent, std::nullopt, fail_over},
             {"the list has changed", blocking, Listing{6}, publish},
             {"the last instance has gone, or a stream is out of date", blocking, Listing{6, true},
              ask_consistent},
             {"nothing has changed, or our server is cut off", blocking, Listing{5}, ask_leader},
             {"the index goes back", blocking, Listing{4}, ask_consistent},
             {"the index goes back, with an empty list", blocking, Listing{1, true}, ask_consistent},
             {"a blocking query fails", blocking, std::nullopt, fail_over},
             {"a server without a leader has instances", stale, Listing{1}, publish_unconfirmed},
             {"a server without a leader has none", stale, Listing{1, true}, fail_over},
             {"it fails, too", stale, std::nullopt, fail_over}}) {
        INFO(row.situation);
        CHECK(judge(row.query, row.listing) == row.right);
    }
}

TEST_CASE("a watch's index is never zero, and the leader is asked unless it grows") {
    Lookup lookup({.name = "a/b", .tag = "x&y"}, {{"dc", "east"}});
    const auto target_after = [&](std::uint64_t index) {
        lookup.on_answer({}, listing(entry("a", "passing"), index));
        return lookup.request().target;
    };
    CHECK(target_after(0) == "/v1/health/service/a%2fb?dc=east&tag=x%26y&leader&index=1&wait=25s");
    CHECK(lookup.request().blocks_for == 25s);
    CHECK_THAT(target_after(9), Contains("index=9&"));
    CHECK_THAT(target_after(9), Catch::EndsWith("&leader"));
    CHECK_THAT(target_after(9), Contains("index=9&"));
    CHECK_THAT(target_after(8), Catch::EndsWith("&consistent"));
    CHECK_THAT(target_after(8), Contains("index=8&"));
}

TEST_CASE("a watch can ask about another datacenter") {
    const Lookup lookup({.name = "web", .datacenter = "West"}, {{"dc", "east"}});
    CHECK(lookup.request().target == "/v1/health/service/web?dc=west");
}

TEST_CASE("an answer that no leader vouches for changes neither the list nor its age") {
    Lookup lookup({.name = "web"}, {});
    lookup.on_answer(TimePoint(1s), listing(entry("a", "passing"), 5));
    CHECK_FALSE(lookup.on_answer(TimePoint(26s), listing("", GENERATE(1U, 5U))).is_news);
    CHECK(lookup.due() <= TimePoint(26s));
    CHECK(lookup.instances(TimePoint(26s))->size() == 1);
    CHECK(lookup.instances(TimePoint(26s))->age == 25s);
    CHECK(lookup.status());
    CHECK(lookup.request().seeks_leader);
    lookup.on_answer(TimePoint(33s), Errc::remote_error);
    CHECK_FALSE(lookup.status());
    CHECK_THAT(lookup.request().target, !Contains("stale"));
}

TEST_CASE("a watch that starts without a leader offers one server's copy, unless that is empty") {
    const Error no_leader{
        GENERATE(make_error_code(Errc::remote_error), std::make_error_code(std::errc::timed_out)),
        "no leader"};
    Lookup lookup({.name = "web"}, {});
    const auto ask_for_copy = [&](TimePoint now, const HttpAnswer& copy) {
        CHECK(mode_of(lookup).empty());
        lookup.on_answer(now, no_leader);
        CHECK_THAT(lookup.request().target, Catch::EndsWith("&stale"));
        CHECK(lookup.request().timeout == 3s);
        CHECK(lookup.due() == now);
        const bool is_news = lookup.on_answer(now, copy).is_news;
        CHECK(lookup.due() > now);
        return is_news;
    };
    CHECK_FALSE(lookup.request().seeks_leader);
    CHECK_FALSE(ask_for_copy(TimePoint(7s), listing("")));
    CHECK(lookup.request().seeks_leader);
    CHECK(lookup.instances({}).error().detail == no_leader.detail);

    HttpAnswer copy = listing(entry("a", "passing"));
    copy.since_leader = 1min;
    CHECK(ask_for_copy(TimePoint(14s), copy));
    const serf::ConsulInstances found = lookup.instances(TimePoint(15s)).value();
    CHECK(found.size() == 1);
    CHECK(found.age == 61s);
    CHECK(found.status.error().detail == no_leader.detail);
    CHECK_FALSE(lookup.is_known());

    CHECK(mode_of(lookup).empty());
    CHECK(lookup.on_answer(TimePoint(20s), listing(entry("a", "passing"))).is_news);
    CHECK(lookup.is_known());
    CHECK(lookup.status());
}

TEST_CASE("a watch keeps its list while a new leader replays its log") {
    const HttpAnswer present = listing(entry("a", "passing") + ',' + entry("b", "passing"), 9);
    const HttpAnswer past = GENERATE(listing("", 1), listing(entry("a", "passing"), 8));
    Lookup lookup({.name = "web"}, {});
    lookup.on_answer({}, present);
    for (int round = 0; round < 3; ++round) {
        lookup.on_answer({}, Errc::remote_error);
        CHECK(mode_of(lookup) == "&leader");
        CHECK_FALSE(lookup.on_answer({}, past).is_news);
        CHECK_FALSE(lookup.status());
        CHECK(mode_of(lookup) == "&consistent");
    }
    CHECK_FALSE(lookup.on_answer({}, present).is_news);
    CHECK(lookup.status());
}

TEST_CASE("without a leader, a copy that the operator allows is known at once, with a failing status") {
    Lookup lookup({.name = "web"}, {});
    CHECK(mode_of(lookup).empty());
    CHECK(lookup.on_answer({}, allowed_copy(entry("a", "passing"), true)).is_news);
    CHECK(lookup.is_known());
    CHECK(lookup.instances({}).value().age == 1min);
    REQUIRE_FALSE(lookup.status());
    CHECK_THAT(lookup.status().error().detail, Contains("discovery_max_stale"));
    CHECK(mode_of(lookup) == "&leader");
    CHECK(lookup.on_answer({}, listing(entry("a", "passing"))).is_news);
    CHECK(lookup.status());
}

TEST_CASE("the copy of a server that names a leader is known only after that leader has failed") {
    const HttpAnswer copy = allowed_copy(entry("a", "passing"), false);
    Lookup lookup({.name = "web"}, {});
    lookup.on_answer({}, copy);
    CHECK_FALSE(lookup.instances({}));
    CHECK(mode_of(lookup) == "&leader");
    lookup.on_answer({}, Errc::remote_error);
    CHECK(lookup.on_answer({}, copy).is_news);
    CHECK_FALSE(lookup.is_known());
    CHECK(mode_of(lookup).empty());
    CHECK_FALSE(lookup.on_answer({}, copy).is_news);
    CHECK(lookup.is_known());
    CHECK_FALSE(lookup.status());
}

TEST_CASE("a watch takes no copy because a server was not reached") {
    Lookup lookup({.name = "web"}, {});
    lookup.on_answer({}, Error(std::make_error_code(std::errc::connection_refused)));
    CHECK_THAT(lookup.request().target, !Contains("stale"));
}

TEST_CASE("an instance with an impossible port is skipped, and named once") {
    const std::string port = GENERATE("65536", "-1");
    const std::string entries =
        entry("a", "passing", R"(,"Port":65535)") + ',' + entry("b", "passing", R"(,"Port":)" + port);
    Lookup lookup({.name = "web"}, {});
    CHECK(lookup.on_answer({}, listing(entries, 5)).newly_skipped == Names{"b/web"});
    CHECK(lookup.instances({})->size() == 1);
    CHECK(lookup.status());
    CHECK(lookup.on_answer({}, listing(entries, 6)).newly_skipped.empty());
}

TEST_CASE("a weight beyond 16 bits counts as the largest") {
    Lookup lookup({.name = "web"}, {});
    lookup.on_answer({}, listing(entry("a", "passing", R"(,"Weights":{"Passing":65537})")));
    CHECK(lookup.instances({}).value()[0].weight == 65'535);
}

TEST_CASE("a watch asks again at once, but only twice a second under constant change") {
    Lookup lookup({.name = "web"}, {});
    for (const TimePoint start : {TimePoint(100s), TimePoint(200s)}) {
        std::vector<Duration> times;
        for (TimePoint now = start; times.size() < 29; now = std::max(now, lookup.due())) {
            times.push_back(now - start);
            lookup.on_answer(now, listing(""));
        }
        CHECK(times[8] == 0s);
        CHECK(times.back() == 10s);
    }
}

TEST_CASE("the pauses of a watch are short again in the next outage") {
    Lookup lookup({.name = "web"}, {});
    for (int outage = 0; outage < 2; ++outage) {
        lookup.on_answer({}, Errc::stream_closed);
        CHECK(lookup.due() == TimePoint(250ms));
        for (int i = 0; i < 9; ++i) lookup.on_answer({}, Errc::stream_closed);
        CHECK(lookup.due() == TimePoint(5s));
        lookup.on_answer({}, listing(entry("a", "passing")));
    }
}

IpAddress host(int number) { return IpAddress::parse("10.0.0." + std::to_string(number)).value(); }

serf::Member server(int number, serf::MemberStatus status = serf::MemberStatus::alive) {
    return {"", {host(number), 8301}, {{"role", "consul"}, {"dc", "dc1"}}, status, {}};
}

TEST_CASE("the configured addresses come first, then live servers, then addresses of failed ones") {
    constexpr auto failed = serf::MemberStatus::failed;
    const FailoverPlan plan =
        plan_failover({.port = 8500}, std::vector{host(1), host(2)},
                      std::vector{server(4), server(1, failed), server(2), server(3, failed)});
    Names order;
    for (const Destination& destination : plan.destinations) order.push_back(destination.address.to_string());
    CHECK(order == Names{"10.0.0.2:8500", "10.0.0.4:8500", "10.0.0.1:8500"});
    CHECK(claims_to_be_server(server(1), "dc1"));
    CHECK_FALSE(claims_to_be_server(server(1), "dc2"));
}

TEST_CASE("invented servers do not make a request endless") {
    std::vector<serf::Member> servers;
    for (int number = 2; number < 100; ++number) servers.push_back(server(number));
    CHECK(plan_failover({}, std::vector{host(1)}, servers).destinations.size() == 10);
}

TEST_CASE("a secret goes to a server from gossip only if a certificate proves that it is one") {
    using enum serf::ConsulFailover;
    const auto names = [](serf::ConsulFailover mode, Channel channel, const std::string& configured) {
        const FailoverPlan plan =
            plan_failover({mode, channel, true, false, configured, "dc1"}, {}, std::vector{server(1)});
        CHECK(plan.destinations.size() + plan.withheld == 1);
        return plan.destinations.empty() ? Names() : plan.destinations[0].tls_names;
    };
    CHECK(names(verified, Channel::plain, "api").empty());
    CHECK(names(verified, Channel::unverified_tls, "api").empty());
    CHECK(names(off, Channel::verified_tls, "api").empty());
    CHECK(names(verified, Channel::verified_tls, "api") == Names{"server.dc1.consul", "api"});
    for (const char* const shared : {"127.0.0.1", "localhost", "LocalHost", "client.dc1.consul"})
        CHECK(names(verified, Channel::verified_tls, shared) == Names{"server.dc1.consul"});
    CHECK(names(any, Channel::plain, "api") == Names{"server.dc1.consul", "api", ""});
}

TEST_CASE("only the addresses that lead to localhost are taken for the host's client") {
    const auto is_client = [](const char* ip) {
        return is_hosts_client(std::vector{host(1), IpAddress::parse(ip).value()});
    };
    for (const char* const ip : {"127.0.0.1", "::1", "::ffff:127.0.0.1", "0.0.0.0", "::"})
        CHECK(is_client(ip));
    for (const char* const ip : {"127.0.0.2", "10.0.0.2", "::2"}) CHECK_FALSE(is_client(ip));
}

TEST_CASE("an address at which gossip lists a client, but no server, is a client's") {
    const auto at = [](std::uint8_t number, const char* role) {
        serf::Member member = server(number);
        member.tags["role"] = role;
        return member;
    };
    const std::vector others{at(1, "node"), at(2, "node"), at(2, "consul"), at(3, "consul")};
    CHECK(is_at_a_client(std::vector{host(3), host(1)}, others));
    CHECK_FALSE(is_at_a_client(std::vector{host(2), host(3), host(4)}, others));
}

TEST_CASE("without a token, no server is asked in place of the host's client") {
    FailoverRules rules{.channel = GENERATE(Channel::plain, Channel::verified_tls),
                        .has_password = GENERATE(false, true),
                        .asks_hosts_client = true};
    const auto plan = [&] { return plan_failover(rules, {}, std::vector{server(1)}); };
    CHECK(plan().destinations.empty());
    CHECK(plan().withheld == 1);
    CHECK_THAT(std::string(plan().advice), Contains("CONSUL_HTTP_TOKEN"));
    rules.mode = serf::ConsulFailover::any;
    CHECK(plan().destinations.size() == 1);
    rules = {.channel = Channel::verified_tls, .has_token = true, .asks_hosts_client = true};
    CHECK(plan().destinations.size() == 1);
}

TEST_CASE("where TLS is in use, a server from gossip needs a certificate even without a secret") {
    using enum serf::ConsulFailover;
    const Names only_servers{"server.dc1.consul"};
    const Names anybody{"server.dc1.consul", "client.dc1.consul", ""};
    struct Row {
        const char* situation;
        serf::ConsulFailover mode;
        Channel channel;
        bool has_tag;
        Names right;
    };
    for (const Row& row : std::initializer_list<Row>{
             {"there is no TLS", verified, Channel::plain, false, anybody},
             {"the user wants no verification", verified, Channel::unverified_tls, false, anybody},
             {"we verify", verified, Channel::verified_tls, false, only_servers},
             {"we verify, and a server has TLS", verified, Channel::verified_tls, true, only_servers},
             {"only a server has TLS", verified, Channel::plain, true, {}},
             {"a server has TLS, but we do not verify", verified, Channel::unverified_tls, true, {}},
             {"the user trusts all over HTTP", any, Channel::plain, true, anybody},
             {"the user trusts all over HTTPS", any, Channel::verified_tls, true, anybody}}) {
        INFO(row.situation);
        std::vector servers{server(1), server(2, serf::MemberStatus::failed)};
        if (row.has_tag) servers[1].tags["use_tls"] = "1";
        const FailoverPlan plan = plan_failover(
            {.mode = row.mode, .channel = row.channel, .tls_name = "client.dc1.consul", .datacenter = "dc1"},
            {}, servers);
        CHECK((plan.destinations.empty() ? Names() : plan.destinations[0].tls_names) == row.right);
        CHECK(plan.advice.empty() == (row.right == anybody));
    }
}

}  // namespace
}  // namespace memberlist::consul::lookup_test
