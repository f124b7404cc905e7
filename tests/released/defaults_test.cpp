// The fields of the released structs, with their types and default values.
#include <cstdlib>

#include "memberlist/broadcast_queue.hpp"
#include "memberlist/memberlist.hpp"
#include "memberlist/testing.hpp"
#include "memberlist/transports.hpp"
#include "released/types.hpp"
#include "serf/consul.hpp"
#include "serf/consul_services.hpp"
#include "serf/consul_watch.hpp"
#include "serf/rpc_client.hpp"
#include "serf/serf.hpp"
#include "support/catch.hpp"

namespace memberlist::released {

namespace {

// Checks that `field` has the type T and this value.
template <class T, std::same_as<T> Field>
void pin(const Field& field, const std::type_identity_t<T>& value) {
    CHECK(field == value);
}

template <class T>
bool is_empty(const T& field) {
    if constexpr (
        requires { field.empty(); } && !requires { std::tuple_size<T>::value; }) {
        return field.empty();
    } else if constexpr (requires { field.operator bool(); }) {
        return !field;
    } else {
        return field == T();
    }
}

// Checks that the fields have the type T, and are zero, false or empty.
template <class T, std::same_as<T>... Fields>
void pin_empty(const Fields&... fields) {
    CHECK(std::vector<bool>{is_empty(fields)...} == std::vector<bool>(sizeof...(fields), true));
}

}  // namespace

TEST_CASE("Config keeps its defaults", "[defaults]") {
    const Config config{};
    pin<std::string>(config.bind_host, "0.0.0.0");
    pin<std::uint16_t>(config.bind_port, 7946);
    pin<std::uint32_t>(config.first_incarnation, 1);
    pin<Duration>(config.seed_rejoin_interval, 5min);
    pin<std::uint8_t>(config.protocol_version, 2);
    pin<Duration>(config.probe_interval, 1s);
    pin<Duration>(config.probe_timeout, 500ms);
    pin<std::uint32_t>(config.pings_per_probe, 2);
    pin<std::uint32_t>(config.indirect_checks, 3);
    pin<std::uint32_t>(config.suspicion_mult, 4);
    pin<std::uint32_t>(config.suspicion_max_timeout_mult, 6);
    pin<std::uint32_t>(config.awareness_max_multiplier, 8);
    pin<Duration>(config.gossip_interval, 200ms);
    pin<std::uint32_t>(config.gossip_nodes, 3);
    pin<Duration>(config.gossip_to_the_dead_time, 30s);
    pin<std::uint32_t>(config.retransmit_mult, 4);
    pin<std::size_t>(config.udp_buffer_size, 1400);
    pin<CompressionMethod>(config.compression, CompressionMethod::lzw);
    pin<Duration>(config.push_pull_interval, 30s);
    pin<Duration>(config.tcp_timeout, 10s);
    pin<Duration>(config.heal_interval, 15s);
    pin<Duration>(config.heal_retention, 24h);
    pin<std::uint32_t>(config.leave_streams, 3);
    pin<bool>(config.gossip_verify_incoming, true);
    pin<bool>(config.gossip_verify_outgoing, true);
    pin<bool>(config.topics, true);
    pin<LogLevel>(config.log_level, LogLevel::info);
    pin<Duration>(config.queue_check_interval, 30s);
    pin_empty<std::string>(config.name, config.label);
    pin_empty<bool>(config.skip_inbound_label_check, config.require_node_names,
                    config.prefer_responsive_helpers, config.disable_tcp_pings,
                    config.extend_suspicions_on_loss, config.unreachable_first);
    pin_empty<std::optional<SocketAddress>>(config.advertise);
    pin_empty<Strings>(config.seeds);
    pin_empty<std::optional<std::vector<IpNetwork>>>(config.allowed_networks, config.allowed_sources);
    pin_empty<std::uint8_t>(config.delegate_version, config.delegate_version_min,
                            config.delegate_version_max);
    pin_empty<std::function<bool(std::string_view)>>(config.disable_tcp_pings_for_node);
    pin_empty<std::optional<bool>>(config.accept_lz4);
    pin_empty<Duration>(config.dead_node_reclaim_time);
    pin_empty<Bytes>(config.secret_key, config.metadata);
    pin_empty<std::shared_ptr<Keyring>>(config.keyring);
    pin_empty<std::map<std::string, MessageHandler, std::less<>>>(config.on_message);
    pin_empty<std::shared_ptr<Delegate>>(config.delegate);
    pin_empty<std::shared_ptr<AdmissionPolicy>>(config.admission);
    pin_empty<std::shared_ptr<PingDelegate>>(config.ping_delegate);
    pin_empty<NodeCallback<EventRecord>>(config.on_event);
    pin_empty<std::shared_ptr<MetricsSink>>(config.metrics);
    pin_empty<std::vector<MetricLabel>>(config.metric_labels);
    pin_empty<std::shared_ptr<Clock>>(config.clock);
    pin_empty<std::shared_ptr<Entropy>>(config.entropy);
    pin_empty<HostResolver>(config.resolver);
    pin_empty<std::shared_ptr<Transport>>(config.transport);
    pin_empty<std::optional<std::uint64_t>>(config.random_seed);
    have_type<LogSink>(config.log);
    have_type<Config::Limits>(config.limits);
    CHECK(config.log != nullptr);
}

TEST_CASE("limits keep their defaults", "[defaults]") {
    const NodeLimits limits{};
    pin<std::size_t>(limits.members, 1'048'576);
    pin<std::size_t>(limits.members_bytes, 16'777'216);
    pin<std::size_t>(limits.broadcasts, 65'536);
    pin<std::size_t>(limits.relays, 4'096);
    pin<std::size_t>(limits.accepted_streams, 256);
    pin<std::size_t>(limits.accepted_streams_per_source, 64);
    pin<std::size_t>(limits.push_pulls, 128);
    pin<std::size_t>(limits.held_bytes, 268'435'456);
    pin<std::size_t>(limits.join_parallel, 8);
    pin_empty<std::uint32_t>(limits.incarnation_jump);

    const BroadcastQueueLimits queue{};
    pin<std::size_t>(queue.messages, 65'536);
    pin<std::size_t>(queue.bytes, 16'777'216);
    pin<std::size_t>(queue.message_bytes, 65'507);

    const EventStreamLimits stream{};
    pin<std::size_t>(stream.events, 4'096);
    pin<std::size_t>(stream.bytes, 16'777'216);

    pin<std::uint32_t>(first_incarnation_max, 0x7fff'ffff);
    pin<std::size_t>(name_bytes_shown, 128);
    pin<std::size_t>(payload_bytes_shown, 256);
    pin<std::size_t>(error_bytes_shown, 512);
    pin<std::size_t>(message_bytes_shown, 4096);
    pin<Duration>(no_timeout, 0s);
}

TEST_CASE("the presets keep their timing", "[defaults]") {
    using Numbers = std::vector<std::int64_t>;
    const auto timing = [](const Config& c) {
        return Numbers{c.probe_interval / 1ms,
                       c.probe_timeout / 1ms,
                       c.gossip_interval / 1ms,
                       c.gossip_to_the_dead_time / 1s,
                       c.push_pull_interval / 1s,
                       c.tcp_timeout / 1s,
                       c.indirect_checks,
                       c.suspicion_mult,
                       c.gossip_nodes,
                       c.retransmit_mult};
    };
    CHECK(timing(Config::lan()) == Numbers{1000, 500, 200, 30, 30, 10, 3, 4, 3, 4});
    CHECK(timing(Config::wan()) == Numbers{5000, 3000, 500, 60, 60, 30, 3, 6, 4, 4});
    CHECK(timing(Config::local()) == Numbers{1000, 200, 100, 15, 15, 1, 1, 3, 3, 2});
    CHECK(timing(serf::Config::lan().node) == timing(Config::lan()));
    CHECK(timing(serf::Config::wan().node) == timing(Config::wan()));
    CHECK(timing(serf::Config::local().node) == timing(Config::local()));
}

TEST_CASE("members and addresses keep their fields", "[defaults]") {
    const Node node{};
    pin<NodeState>(node.state, NodeState::alive);
    pin_empty<std::string>(node.name);
    pin_empty<Bytes>(node.meta);
    pin_empty<std::uint32_t>(node.incarnation);
    pin_empty<bool>(node.is_unreachable);
    pin_empty<TimePoint>(node.state_changed);
    have_type<SocketAddress>(node.address);
    have_type<ProtocolVersions>(node.versions);

    const ProtocolVersions versions{};
    pin<std::uint8_t>(versions.protocol_min, 1);
    pin<std::uint8_t>(versions.protocol_max, 5);
    pin<std::uint8_t>(versions.protocol, 2);
    pin_empty<std::uint8_t>(versions.delegate_min, versions.delegate_max, versions.delegate);

    const SocketAddress address{};
    pin_empty<std::uint16_t>(address.port);
    pin_empty<std::uint32_t>(address.scope_id);
    have_type<IpAddress>(address.ip);

    const HostPort host{};
    pin_empty<std::string>(host.host);
    pin_empty<std::optional<std::uint16_t>>(host.port);
}

TEST_CASE("events keep their fields", "[defaults]") {
    const NodeJoined joined{};
    have_type<Node>(joined.node);

    const NodeLeft left{};
    pin_empty<bool>(left.graceful);
    have_type<Node>(left.node);

    const NodeUpdated updated{};
    pin_empty<Bytes>(updated.previous_meta);
    have_type<Node>(updated.node);

    const NodeSuspected suspected{};
    pin_empty<std::string>(suspected.accuser);
    have_type<Node>(suspected.node);

    const NodeUnreachable unreachable{};
    have_type<Node>(unreachable.node);

    const NodeRefuted refuted{};
    have_type<Node>(refuted.node);

    const NameConflict conflict{};
    pin<std::uint64_t>(conflict.claims, 1);
    pin_empty<bool>(conflict.is_repeated);
    have_type<Node>(conflict.existing, conflict.claimant);

    const UserMessage message{};
    pin_empty<Bytes>(message.payload);
    have_type<SocketAddress>(message.from);

    const SeedsTried tried{};
    have_type<JoinSummary>(tried.summary);
    have_type<Error>(tried.error);

    const TopicMessage on_topic{};
    pin<SenderEvidence>(on_topic.evidence, SenderEvidence::name);
    pin_empty<std::string>(on_topic.topic);
    pin_empty<Bytes>(on_topic.payload);
    pin_empty<bool>(on_topic.is_broadcast);
    have_type<Node>(on_topic.sender);

    const EventRecord record{};
    pin_empty<std::uint64_t>(record.sequence);
    have_type<Event>(record.event);
}

TEST_CASE("operations and counters keep their fields", "[defaults]") {
    const PingPath path{};
    pin_empty<bool>(path.over_stream);
    pin_empty<std::optional<Node>>(path.through);

    const SeedOutcome outcome{};
    pin_empty<std::string>(outcome.seed);
    pin_empty<std::vector<SocketAddress>>(outcome.tried, outcome.joined);
    pin_empty<std::vector<JoinFailure>>(outcome.failures);

    const JoinSummary summary{};
    pin_empty<std::size_t>(summary.joined);
    pin_empty<std::vector<SeedOutcome>>(summary.seeds);

    const Stats stats{};
    pin_empty<std::size_t>(stats.alive, stats.suspect, stats.unreachable, stats.dead, stats.left, stats.lost,
                           stats.queued_broadcasts, stats.queued_topic_broadcasts);
    pin_empty<std::uint32_t>(stats.health_score);
    pin_empty<Duration>(stats.oldest_broadcast_age);
    pin_empty<std::uint64_t>(stats.probes, stats.probes_failed, stats.degraded_probes,
                             stats.degraded_timeouts, stats.alive_messages, stats.suspect_messages,
                             stats.dead_messages, stats.refutations, stats.name_conflicts, stats.corrections,
                             stats.heal_attempts, stats.broadcasts_dropped, stats.states_merged, stats.events,
                             stats.events_dropped, stats.topic_broadcasts_dropped, stats.datagrams_received,
                             stats.datagrams_sent, stats.datagrams_dropped, stats.streams_accepted,
                             stats.streams_dialed, stats.user_messages_received, stats.user_messages_sent);
    pin_empty<std::vector<AccuserCount>>(stats.top_accusers);
    pin_empty<std::vector<DropCount>>(stats.drops);

    const DropCount drop{};
    pin_empty<std::string>(drop.reason);
    pin_empty<std::uint64_t>(drop.count);

    const AccuserCount accuser{};
    pin_empty<std::string>(accuser.name);
    pin_empty<std::uint64_t>(accuser.count);

    const MetricLabel label{};
    pin_empty<std::string>(label.name, label.value);
}

TEST_CASE("the in-memory network keeps its defaults", "[defaults]") {
    const testing::LinkQuality link{};
    pin<Duration>(link.delay, 1ms);
    pin<Duration>(link.held_back, 20ms);
    pin_empty<Duration>(link.jitter);
    pin_empty<double>(link.loss, link.duplication, link.reordering);
}

TEST_CASE("Serf's Config keeps its defaults", "[defaults]") {
    const serf::Config config{};
    pin<std::uint8_t>(config.protocol, 5);
    pin<Duration>(config.quiescent_period, 1s);
    pin<Duration>(config.reconnect_timeout, 24h);
    pin<Duration>(config.tombstone_timeout, 24h);
    pin<Duration>(config.reap_interval, 15s);
    pin<Duration>(config.reconnect_interval, 30s);
    pin<Duration>(config.broadcast_timeout, 5s);
    pin<Duration>(config.leave_propagate_delay, 1s);
    pin<std::size_t>(config.user_event_bytes_max, 512);
    pin<bool>(config.resolves_name_conflicts, true);
    pin_empty<serf::Tags>(config.tags);
    pin_empty<NodeCallback<serf::Event, serf::Serf>>(config.on_event);
    pin_empty<bool>(config.replays_events, config.rejoins_after_leave);
    pin_empty<Duration>(config.coalesce_period);
    pin_empty<std::string>(config.snapshot);
    pin_empty<std::function<Result<void>(const std::vector<Bytes>& keys)>>(config.save_keys);
    have_type<Config>(config.node);
}

TEST_CASE("Serf's members and events keep their fields", "[defaults]") {
    const serf::Member member{};
    pin<serf::MemberStatus>(member.status, serf::MemberStatus::alive);
    pin_empty<std::string>(member.name);
    pin_empty<serf::Tags>(member.tags);
    have_type<SocketAddress>(member.address);
    have_type<ProtocolVersions>(member.versions);

    const serf::Coordinate coordinate{};
    pin<double>(coordinate.error, 1.5);
    pin<double>(coordinate.height, 1e-5);
    pin_empty<std::array<double, 8>>(coordinate.position);
    pin_empty<double>(coordinate.adjustment);

    const serf::MemberEvent change{};
    pin<serf::MemberChange>(change.change, serf::MemberChange::join);
    pin_empty<std::vector<serf::Member>>(change.members);

    const serf::UserEvent event{};
    pin<bool>(event.coalesce, true);
    pin_empty<std::string>(event.name);
    pin_empty<Bytes>(event.payload);
    pin_empty<serf::LamportTime>(event.time);

    const serf::Query query{};
    pin_empty<std::string>(query.name, query.source);
    pin_empty<Bytes>(query.payload);
    pin_empty<TimePoint>(query.deadline);
    pin_empty<serf::LamportTime>(query.time);
    pin_empty<std::uint32_t>(query.id);

    const serf::NameLost lost{};
    have_type<serf::Member>(lost.other);
}

TEST_CASE("Serf's operations and counters keep their fields", "[defaults]") {
    const serf::StartedQuery started{};
    pin_empty<TimePoint>(started.deadline);
    have_type<serf::QueryId>(started.id);

    const serf::QueryOptions options{};
    pin_empty<Strings>(options.nodes);
    pin_empty<std::map<std::string, std::string>>(options.tags);
    pin_empty<bool>(options.wants_acks);
    pin_empty<std::uint8_t>(options.relay_factor);
    pin_empty<Duration>(options.timeout);

    const serf::QueryReply reply{};
    pin<serf::QueryReply::Kind>(reply.kind, serf::QueryReply::Kind::end);
    pin_empty<std::string>(reply.from);
    pin_empty<Bytes>(reply.payload);

    const serf::QueryReplies replies{};
    pin_empty<Strings>(replies.acks);
    pin_empty<std::map<std::string, Bytes>>(replies.answers);

    const serf::Recognition recognition{};
    pin_empty<Strings>(recognition.by, recognition.not_by);

    const serf::KeyReport report{};
    pin_empty<std::size_t>(report.members, report.answers, report.failures);
    pin_empty<Strings>(report.answered);
    pin_empty<std::map<std::string, std::string>>(report.messages);
    pin_empty<std::map<std::string, std::size_t>>(report.keys, report.primary);

    const serf::MemberExpressions expressions{};
    pin_empty<std::string>(expressions.name, expressions.status);
    pin_empty<std::map<std::string, std::string>>(expressions.tags);

    const serf::Stats stats{};
    pin_empty<std::size_t>(stats.members, stats.failed, stats.left, stats.queued_intents, stats.queued_events,
                           stats.queued_queries);
    pin_empty<serf::LamportTime>(stats.member_time, stats.event_time, stats.query_time);
    pin_empty<std::uint64_t>(stats.coordinate_resets, stats.malformed_messages, stats.implausible_messages,
                             stats.excess_messages);
}

TEST_CASE("the fields that 16715577 added keep their defaults", "[defaults]") {
    const Config config{};
    pin<bool>(config.leave_hands_over_state, true);
    pin<std::size_t>(config.limits.packet_bytes, 65'535);
    pin<std::size_t>(config.limits.open_calls, 4'096);
    pin_empty<std::function<bool(BytesView)>>(config.relay);
    pin_empty<Decompressor>(config.decompressor);
    pin_empty<std::map<std::string, RequestHandler, std::less<>>>(config.on_request);
    CHECK(Delegate().needs_gossip_rounds());
    CHECK_FALSE(Config::production().name.empty());
    CHECK(Config::production(Config::wan()).probe_interval == Config::wan().probe_interval);

    const Stats stats{};
    pin_empty<std::uint64_t>(stats.relayed_messages, stats.relayed_messages_dropped, stats.join_checks,
                             stats.posts_failed);

    const serf::Config of_serf{};
    pin_empty<bool>(of_serf.is_consul_client, serf::QueryOptions().is_direct);
    pin<std::size_t>(of_serf.query_bytes_max, 1024);
    pin<std::size_t>(of_serf.query_response_bytes_max, 1024);
}

TEST_CASE("the transports keep their defaults", "[defaults]") {
    const transports::TransportLimits limits{};
    pin<std::size_t>(limits.connections, 1'024);
    pin<std::size_t>(limits.connections_per_source, 128);
    pin<std::size_t>(limits.held_bytes, 64 << 20);
    pin<Duration>(limits.timeout, 5s);

    const transports::TlsOptions tls{};
    pin_empty<std::string>(tls.certificate_file, tls.key_file, tls.ca_file, tls.server_name);
    pin<bool>(tls.verifies_clients, true);

    const Config dskit = transports::dskit_config();
    pin<std::uint16_t>(dskit.bind_port, 7946);
    pin<Duration>(dskit.probe_interval, 5s);
    pin<Duration>(dskit.probe_timeout, 2s);
    pin<std::size_t>(dskit.limits.packet_bytes, 16 << 20);
    CHECK((dskit.relay && dskit.decompressor && !dskit.topics));

    const Config alertmanager = transports::alertmanager_config(nullptr);
    pin<std::uint16_t>(alertmanager.bind_port, 9094);
    pin<Duration>(alertmanager.push_pull_interval, 1min);
    CHECK((alertmanager.relay && !alertmanager.topics));
}

TEST_CASE("a Consul client keeps its defaults", "[defaults]") {
    const serf::Config config =
        serf::consul_config({.node_id = "5f0c2b1e-7d43-4a96-8b2f-0e6d9c31a7b4", .build = "1.20.0"}).value();
    pin<bool>(config.is_consul_client, true);
    pin<std::uint16_t>(config.node.bind_port, 8301);
    pin_empty<Duration>(config.node.seed_rejoin_interval);
    pin<std::string>(config.tags.at("dc"), "dc1");
    pin<std::string>(config.tags.at("role"), "node");

    const serf::ConsulEvent event{};
    pin_empty<std::string>(event.id, event.name, event.node_filter, event.service_filter, event.tag_filter);
    pin_empty<Bytes>(event.payload);
}

TEST_CASE("tables keep their limits", "[defaults]") {
    const TableLimits limits;
    pin<std::size_t>(limits.value_bytes, 64 << 10);
    pin<std::size_t>(limits.own_entries, 10'000);
    pin<std::size_t>(limits.own_bytes, 8 << 20);
    pin<std::size_t>(limits.total_bytes, 256 << 20);
    pin<Duration>(limits.retention, 10min);

    testing::Network network;
    Config config;
    config.name = "a";
    Memberlist node = network.create(config).value();
    Table table = node.table(std::string(128, 'n'));
    CHECK(table.set(std::string(1'024, 'k'), std::string(limits.value_bytes, 'v')));
    CHECK(table.set("k", std::string(limits.value_bytes + 1, 'v')).error().code == Errc::limit_exceeded);
    CHECK(table.set("", "v").error().code == Errc::invalid_argument);
    CHECK(node.table("").status().error().code == Errc::invalid_argument);
}

TEST_CASE("the settings and counters of 509b388a keep their defaults", "[defaults]") {
    for (const Config& config : {Config::lan(), Config::production()}) {
        pin_empty<bool>(config.accept_any_label, config.detect_closed_ports);
        pin_empty<std::function<bool()>>(config.relay_state);
        pin<std::size_t>(config.limits.state_bytes, 32 << 20);
    }
    const Stats stats{};
    pin_empty<std::uint64_t>(stats.requests, stats.requests_failed, stats.requests_repeated);

    const Config dskit = transports::dskit_config();
    pin_empty<Duration>(dskit.seed_rejoin_interval, dskit.heal_interval);
    CHECK((dskit.relay_state && transports::alertmanager_config(nullptr).relay_state));
    const transports::TlsOptions tls{};
    pin_empty<std::string>(tls.client_certificate_file, tls.client_key_file);
    pin<bool>(tls.verifies_names, true);

    const serf::ConsulApi api;
    pin<std::string>(api.address, "127.0.0.1:8500");
    pin_empty<std::string>(api.token, api.token_file, api.basic_auth, api.tls.ca_file);
    pin<bool>(api.verifies_server, true);
    const serf::ConsulService service{};
    pin_empty<std::string>(service.name);
    pin_empty<std::uint16_t>(service.port);
    pin_empty<Strings>(service.tags);
    pin_empty<std::map<std::string, std::string>>(service.meta);
}

TEST_CASE("Consul's environment variables keep their meaning", "[defaults]") {
    const Strings names{"CONSUL_HTTP_TOKEN",     "CONSUL_HTTP_TOKEN_FILE", "CONSUL_HTTP_AUTH",
                        "CONSUL_CACERT",         "CONSUL_CLIENT_CERT",     "CONSUL_CLIENT_KEY",
                        "CONSUL_TLS_SERVER_NAME"};
    std::map<std::string, std::string> variables{
        {"CONSUL_HTTP_ADDR", "host:1"}, {"CONSUL_HTTP_SSL", "1"}, {"CONSUL_HTTP_SSL_VERIFY", "0"}};
    for (const std::string& name : names) variables[name] = name;
    for (const auto& [name, value] : variables) ::setenv(name.c_str(), value.c_str(), 1);
    const auto api = serf::ConsulApi::from_environment();
    for (const auto& [name, value] : variables) ::unsetenv(name.c_str());
    CHECK(names == Strings{api.token, api.token_file, api.basic_auth, api.tls.ca_file,
                           api.tls.certificate_file, api.tls.key_file, api.tls.server_name});
    CHECK(api.address == "https://host:1");
    CHECK_FALSE(api.verifies_server);
}

TEST_CASE("the settings and counters of 0.4.0 keep their defaults", "[defaults]") {
    for (const Config& config : {Config::lan(), Config::wan(), Config::local(), Config::production()})
        pin_empty<bool>(config.has_own_key, config.require_label, config.doubt_early_verdicts);
    pin_empty<bool>(serf::Config().shares_key_or_label);
    pin<std::size_t>(TableLimits::entry_overhead_bytes, 14);

    const Stats stats{};
    pin_empty<std::uint64_t>(stats.requests_open, stats.requests_unanswered, stats.requests_refused,
                             stats.requests_expired, stats.encryptions);
    pin_empty<std::vector<TableStats>>(stats.tables);
    const TableStats table{};
    pin_empty<std::string>(table.name);
    pin_empty<std::uint64_t>(table.entries, table.bytes, table.omitted_members, table.failed_pulls);
    pin_empty<bool>(table.is_caught_up);
}

TEST_CASE("the presets of 0.4.0 keep their settings", "[defaults]") {
    Config fast = Config::fast();
    pin<Duration>(fast.probe_interval, 200ms);
    pin<Duration>(fast.probe_timeout, 100ms);
    pin<Duration>(fast.gossip_interval, 50ms);
    pin<std::uint32_t>(fast.suspicion_mult, 4);
    pin<bool>(fast.doubt_early_verdicts, true);

    const Bytes key(16, 1);
    const Config own = Config::own_cluster("label", key);
    CHECK((own.label == "label" && own.secret_key == key && own.name == Config::production().name));
    CHECK((own.has_own_key && own.require_label && own.doubt_early_verdicts));
    pin<Duration>(own.probe_interval, 1s);
    pin<Duration>(own.dead_node_reclaim_time, 1s);

    fast.dead_node_reclaim_time = 5s;
    const Config both = Config::own_cluster("label", key, fast);
    pin<Duration>(both.probe_interval, 200ms);
    pin<Duration>(both.dead_node_reclaim_time, 5s);
}

TEST_CASE("health, failover and watches in Consul keep their defaults", "[defaults]") {
    const serf::ConsulApi api;
    pin<serf::ConsulFailover>(api.failover, serf::ConsulFailover::verified);
    pin<std::size_t>(api.answer_bytes_max, 16 << 20);
    const serf::ConsulService service{};
    pin_empty<std::optional<serf::ConsulHealth>>(service.health);
    pin_empty<std::optional<Duration>>(service.health_ttl);
    pin_empty<std::string>(service.address);
    have_type<serf::ConsulWeights>(service.weights);
    pin<std::uint16_t>(service.weights.passing, 1);
    pin<std::uint16_t>(service.weights.warning, 1);

    const serf::ConsulQuery query{};
    pin_empty<std::string>(query.name, query.tag, query.datacenter);
    pin_empty<bool>(query.only_passing);
    pin_empty<std::function<void(const serf::ConsulInstances&)>>(query.on_change);
    const serf::ConsulInstance instance{};
    pin_empty<std::string>(instance.node, instance.id, instance.address);
    pin_empty<std::uint16_t>(instance.port);
    pin_empty<Strings>(instance.tags);
    pin_empty<std::map<std::string, std::string>>(instance.meta);
    pin<serf::ConsulHealth>(instance.health, serf::ConsulHealth::passing);
    pin<std::uint16_t>(instance.weight, 1);
    const serf::ConsulInstances found{};
    pin_empty<Duration>(found.age);
    CHECK((found.list && found.empty() && found.status));
}

TEST_CASE("no preset has a founding delay", "[defaults]") {
    for (const Config& config : {Config::lan(), Config::wan(), Config::local(), Config::production(),
                                 Config::fast(), Config::own_cluster("label", Bytes(16, 1))})
        pin_empty<Duration>(config.founding_delay);
}

TEST_CASE("a Serf node has no keyring file unless it is given one", "[defaults]") {
    pin_empty<std::string>(serf::Config().keyring_file);
}

}  // namespace memberlist::released
