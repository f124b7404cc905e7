// The released functions of Serf.
#include "released/types.hpp"
#include "serf/consul.hpp"
#include "serf/consul_services.hpp"
#include "serf/consul_watch.hpp"
#include "serf/rpc_client.hpp"
#include "serf/serf.hpp"
#include "serf/testing.hpp"

namespace memberlist::released {

static_assert(std::same_as<serf::Tags, std::map<std::string, std::string, std::less<>>>);
static_assert(std::same_as<serf::LamportTime, std::uint64_t>);

void use_serf_config(serf::Config config, testing::Network& network) {
    config.on_event = [](const serf::Event&) {};
    config.on_event = [](serf::Serf&, const serf::Event&) {};
    have_type<Result<void>>(config.validate());
    const serf::Serf::Creator creator = Memberlist::create;
    have_type<Result<serf::Serf>>(serf::Serf::create(config), serf::Serf::create(config, creator),
                                  serf::create_in(network, config));
}

void use_serf(serf::Serf& node, const serf::Query& query, const Bytes& bytes) {
    const serf::QueryOptions options;
    const auto done = [](std::error_code, const auto&...) {};
    have_type<Result<JoinSummary>>(node.join(Strings()), node.join(Strings(), 1s),
                                   node.join(Strings(), 1s, true));
    have_type<Result<void>>(node.wait_until_ready(), node.wait_until_ready(1s));
    have_type<Result<void>>(node.leave(), node.remove_failed_node("a"), node.remove_failed_node("a", true),
                            node.set_tags({{"a", "b"}}), node.respond(query, bytes));
    have_type<Result<void>>(node.user_event("a"), node.user_event("a", bytes),
                            node.user_event("a", bytes, false));
    have_type<Result<serf::QueryReplies>>(node.query("a"), node.query("a", bytes),
                                          node.query("a", bytes, options));
    have_type<Result<serf::StartedQuery>>(
        node.start_query("a", bytes, options, [](const serf::QueryReply&) {}));
    node.cancel_query(serf::QueryId());
    have_type<Result<serf::Recognition>>(node.recognition(), node.recognition(options));
    have_type<Result<serf::KeyReport>>(node.install_key(bytes), node.use_key(bytes), node.remove_key(bytes),
                                       node.list_keys());
    have_type<OpId>(node.start_join(Strings(), 1s, done), node.start_join(Strings(), 1s, done, true));
    node.start_leave(done);
    node.start_remove_failed_node("a", true, done);
    node.start_set_tags({}, done);
    node.shutdown();
}

void use_serf_view(const serf::Serf& node, const serf::Member& member, const serf::Coordinate& coordinate) {
    have_type<std::vector<serf::Member>>(node.members(), node.members_after("a", 1));
    have_type<std::optional<serf::Member>>(node.find_member("a"));
    have_type<serf::Tags>(node.tags());
    have_type<std::optional<serf::Coordinate>>(node.coordinate("a"));
    have_type<std::optional<Duration>>(node.rtt("a", "b"));
    have_type<serf::Stats>(node.stats());
    have_type<Memberlist>(node.memberlist());
    have_type<Duration>(coordinate.distance_to({}));
    have_type<bool>(member == serf::Member(), coordinate == serf::Coordinate(),
                    serf::KeyReport().is_complete());
}

void use_rpc_client(serf::RpcClient& client, const serf::Query& query, const Bytes& bytes) {
    using serf::RpcClient;
    have_type<Result<RpcClient>>(RpcClient::connect(), RpcClient::connect("address"),
                                 RpcClient::connect("address", "key"));
    client = RpcClient::connect().value();
    have_type<Result<std::vector<serf::Member>>>(client.members(), client.members(serf::MemberExpressions()));
    have_type<Result<std::size_t>>(client.join(Strings()), client.join(Strings(), true));
    have_type<Result<void>>(client.user_event("a"), client.user_event("a", bytes, false), client.leave(),
                            client.remove_failed_node("a"), client.remove_failed_node("a", true),
                            client.change_tags({}), client.change_tags({}, Strings()),
                            client.respond(query, bytes));
    have_type<Result<std::map<std::string, std::map<std::string, std::string>>>>(client.info());
    have_type<Result<std::optional<serf::Coordinate>>>(client.coordinate("a"));
    have_type<Result<serf::KeyReport>>(client.install_key(bytes), client.use_key(bytes),
                                       client.remove_key(bytes), client.list_keys());
    have_type<Result<void>>(client.query("a", bytes, {}, [](const serf::QueryReply&) {}),
                            client.follow_events("*", [](const serf::Event&) { return false; }),
                            client.follow_log(LogLevel::info, [](const std::string&) { return false; }));
    have_type<Result<std::string>>(client.run("members"), client.run("members", "{}"));
    client.close();
}

void use_consul(const serf::UserEvent& event) {
    have_type<Result<serf::Config>>(serf::consul_config({"datacenter", "id", "build"}));
    have_type<std::optional<serf::ConsulEvent>>(serf::decode_consul_event(event));
}

void use_consul_services(const serf::Serf& node, const serf::ConsulRegistration& registration) {
    const serf::ConsulService service{"web", 80, {"tag"}, {{"key", "value"}}};
    const serf::ConsulApi api{"address", "token", "file", "user:password", transports::TlsOptions(), false};
    have_type<Result<std::unique_ptr<serf::ConsulRegistration>>>(
        serf::register_services(node, {service}), serf::register_services(node, {service}, api),
        serf::register_services(node, {}, serf::ConsulApi::from_environment(), stderr_sink()));
    have_type<Result<void>>(registration.status());
}

// A program's test doubles need no further functions.
struct OwnRegistration final : serf::ConsulRegistration {
    Result<void> status() const override { return {}; }
};

struct OwnWatch final : serf::ConsulWatch {
    Result<serf::ConsulInstances> instances() const override { return serf::ConsulInstances(); }
    Result<serf::ConsulInstances> wait_until_known(Duration) const override { return instances(); }
};

static_assert(!std::is_abstract_v<OwnRegistration> && !std::is_abstract_v<OwnWatch>);
static_assert(std::regular<serf::ConsulInstance> && std::semiregular<serf::ConsulInstances>);

void use_consul_services_of_0_4_0(const serf::Serf& node, serf::ConsulRegistration& registration,
                                  const serf::ConsulRegistration& constant) {
    const auto health = serf::ConsulHealth::warning;
    const serf::ConsulService service{"web", 80, {}, {}, health, "host", {.passing = 2, .warning = 1}};
    const serf::ConsulApi api{
        "address", "", "", "", transports::TlsOptions(), true, serf::ConsulFailover::off, 1};
    have_type<Result<std::unique_ptr<serf::ConsulRegistration>>>(
        serf::register_and_prune_services(node, {service}),
        serf::register_and_prune_services(node, {service}, api),
        serf::register_and_prune_services(node, {}, api, stderr_sink()));
    have_type<bool>(constant.has_registered());
    have_type<Result<void>>(registration.set_health("web", health),
                            registration.set_health("web", health, "note"), constant.wait_until_synced(1s));
}

void use_consul_watch(const serf::Serf& node, const serf::ConsulWatch& watch,
                      const serf::ConsulInstances& found) {
    const serf::ConsulQuery query{"web", "tag", true, [](const serf::ConsulInstances&) {}};
    have_type<Result<std::unique_ptr<serf::ConsulWatch>>>(
        serf::watch_service(node, {.name = "web"}), serf::watch_service(node, query, serf::ConsulApi()),
        serf::watch_service(node, query, serf::ConsulApi(), stderr_sink()));
    have_type<Result<serf::ConsulInstances>>(watch.instances(), watch.wait_until_known(1s));
    for (const auto& instance : found) have_type<serf::ConsulInstance>(instance, found[0]);
    have_type<std::shared_ptr<const std::vector<serf::ConsulInstance>>>(found.list);
    have_type<Result<void>>(found.status);
    have_type<std::size_t>(found.size());
    have_type<bool>(found.empty());
}

void use_consul_of_0_5_0(serf::ConsulRegistration& registration) {
    const serf::ConsulService service{.name = "web", .port = 80, .health_ttl = 3s};
    const serf::ConsulQuery query{.name = "web", .datacenter = "another"};
    have_type<Result<void>>(registration.update(service));
    have_type<std::string>(query.datacenter);
}

}  // namespace memberlist::released
