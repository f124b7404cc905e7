// The released functions of a node, and the interfaces that programs implement.
#include "memberlist/memberlist.hpp"
#include "memberlist/status.hpp"
#include "memberlist/testing.hpp"
#include "memberlist/transport.hpp"
#include "released/types.hpp"

namespace memberlist::released {

// `override` fails if a function changes, and use_interfaces() if a pure one is added.
struct Application final : Delegate, AdmissionPolicy, PingDelegate, Clock, Entropy, MetricsSink {
    Bytes node_meta(std::size_t) override { return {}; }
    std::vector<Bytes> broadcasts(std::size_t, std::size_t) override { return {}; }
    Bytes local_state(bool) override { return {}; }
    void merge_remote_state(BytesView, bool) override {}
    std::error_code on_alive(const Node&) override { return {}; }
    std::error_code on_merge(std::span<const Node>) override { return {}; }
    Bytes ack_payload() override { return {}; }
    void on_ping_complete(const Node&, Duration, BytesView) override {}
    TimePoint now() override { return {}; }
    bool ring_at(TimePoint, std::function<void()>) override { return false; }
    std::chrono::system_clock::time_point time_of_day() override { return {}; }
    bool fill(std::span<std::uint8_t>) override { return false; }
    void counter(std::string_view, std::uint64_t, MetricLabels) override {}
    void gauge(std::string_view, double, MetricLabels) override {}
    void sample(std::string_view, double, MetricLabels) override {}
};

struct ClockWithoutAlarms final : Clock {
    TimePoint now() override { return {}; }
};

struct OwnStream final : TransportStream {
    void write(Bytes) override {}
    void finish() override {}
};

struct OwnTransport final : Transport {
    Result<SocketAddress> start(const SocketAddress& wanted, NodePort node) override {
        have_type<bool>(node.received(wanted, Bytes()));
        have_type<StreamPort>(node.accepted(wanted, std::make_unique<OwnStream>()));
        return wanted;
    }
    std::error_code send_packet(const SocketAddress&, BytesView) override { return {}; }
    std::unique_ptr<TransportStream> open_stream(const SocketAddress&, StreamPort port) override {
        port.connected();
        have_type<bool>(port.received(Bytes()));
        port.ended();
        port.closed(Errc::stream_closed);
        return nullptr;
    }
    void stop() override {}
};

void use_interfaces(Config& config) {
    const Application application;
    const ClockWithoutAlarms clock;
    const OwnTransport transport;
    have_type<Bytes>(Delegate().node_meta(1), PingDelegate().ack_payload());
    have_type<std::error_code>(AdmissionPolicy().on_merge({}));
    config.resolver = [](const std::string&) -> Result<std::vector<IpAddress>> {
        return Error(Errc::resolve_failed);
    };
    config.on_event = [](const Event&) {};
    config.on_event = [](const EventRecord&) {};
    config.on_event = [](Memberlist&, const Event&) {};
    have_type<Result<void>>(config.validate());
    have_type<std::uint32_t>(incarnation_from_clock(std::chrono::system_clock::time_point()));
}

void use_blocking_functions(Memberlist& node, const Node& peer, const Bytes& bytes) {
    // An overload of create() would break this.
    const std::function<Result<Memberlist>(Config)> create = Memberlist::create;
    have_type<Result<Memberlist>>(create(Config()));
    have_type<Result<JoinSummary>>(node.join(Strings()), node.join({"a", "b", "c"}, 1s), node.join("a"),
                                   node.join(std::string("a"), 1s), node.rejoin(), node.rejoin(1s));
    have_type<Result<Duration>>(node.ping(peer), node.ping(peer, 1s),
                                node.ping(peer, no_timeout, {.over_stream = true}));
    have_type<Result<void>>(node.confirm_dead("a"), node.remove_failed_node("a"), node.leave(),
                            node.leave(1s), node.update_metadata(), node.update_metadata(1s),
                            node.set_metadata(bytes), node.set_metadata(bytes, 1s));
    have_type<Result<void>>(node.send_best_effort(peer, bytes), node.send_reliable(peer, bytes),
                            node.send_reliable(peer, bytes, 1s));
    const auto on_topics = [&](const auto& payload) {
        have_type<Result<void>>(node.send("a", "topic", payload),
                                node.send("a", "topic", payload, SendMode::packet),
                                node.send("a", "topic", payload, SendMode::stream, 1s),
                                node.broadcast("topic", payload), node.broadcast("topic", payload, "key"));
    };
    on_topics(bytes);
    on_topics("text");
    have_type<Result<void>>(node.block_on([](Completion<> done) { done({}); }));
    node.on_message("topic", [](const TopicMessage&) {});
    node.on_message("topic", nullptr);
    node.shutdown();
}

// The forms that take the id first run in ebb2364_test.cpp.
void use_start_functions(Memberlist& node, const Node& peer, const Bytes& bytes) {
    const auto done = [](std::error_code, const auto&...) {};
    const auto start = [&](auto... id) {
        have_type<OpId>(node.start_join(Strings(), 1s, done, id...), node.start_rejoin(1s, done, id...),
                        node.start_leave(1s, done, id...), node.start_timer(1s, done, id...));
        have_type<OpId>(
            node.start_ping(peer, 1s, {}, done, id...), node.start_set_metadata(bytes, 1s, done, id...),
            node.start_update_metadata({}, done, id...), node.start_remove_failed_node("a", done, id...));
        have_type<OpId>(node.start_send_reliable(peer, bytes, 1s, done, id...),
                        node.start_send("a", "topic", bytes, SendMode::automatic, 1s, done, id...));
    };
    start();
    start(node.reserve());
    node.cancel(node.reserve());
}

void use_events(Memberlist& node) {
    EventStream events = node.events();
    events = node.events({.events = 1, .bytes = 2});
    have_type<Result<EventRecord>>(events.next(), events.next(1s));
    have_type<std::optional<EventRecord>>(events.try_next());
    const ReadId id = events.reserve();
    events.start_next(Completion<EventRecord>());
    events.start_next(id, Completion<EventRecord>());
    events.start_wait(id, Completion<>());
    events.cancel_next(id);
    have_type<std::uint64_t>(events.dropped());
}

void use_view(const Memberlist& node) {
    have_type<std::vector<Node>>(node.members());
    have_type<Members>(node.snapshot());
    have_type<std::size_t>(node.member_count());
    have_type<std::optional<Node>>(node.find_node("a"));
    have_type<bool>(node.is_alive("a"));
    have_type<Node>(node.local_node());
    have_type<SocketAddress>(node.bound_address());
    have_type<Stats>(node.stats());
    have_type<TimePoint>(node.now());

    CollectedMetrics metrics;
    const std::vector<MetricLabelView> labels{{.name = "name", .value = "value"}};
    metrics.counter("a", 1, labels);
    metrics.gauge("b", 1, labels);
    metrics.sample("c", 1, labels);
    have_type<std::uint64_t>(metrics.total("a"));
    have_type<std::string>(status_json(node), prometheus_text(node), prometheus_text(node, &metrics));
}

void use_network() {
    testing::Network network;
    network = testing::Network(7);
    have_type<Result<Memberlist>>(network.create(Config()));
    have_type<std::uint64_t>(network.next_seed());
    network.run_for(1s);
    have_type<bool>(network.run_until([] { return true; }, 1s));
    have_type<TimePoint>(network.now());
    have_type<std::chrono::system_clock::time_point>(network.time_of_day());
    network.on_packet([](const testing::Packet& packet) {
        have_type<SocketAddress>(packet.from, packet.to);
        have_type<BytesView>(packet.bytes);
    });
    network.set_quality({.loss = 0.1});
    network.set_quality("a", "b", {.delay = 1s});
    network.partition({"a"});
    network.heal();
    network.set_host("host", {IpAddress()});
}

void use_requests(Memberlist& node, Config& config, const Bytes& bytes) {
    const auto done = [](std::error_code, const Bytes&) {};
    have_type<Result<void>>(node.post("a", "topic", "text"),
                            node.post("a", "topic", bytes, SendMode::stream, 1s));
    have_type<Result<Bytes>>(node.request("a", "topic", std::string(), 1s),
                             node.request("a", "topic", {}, 1s, SendMode::stream));
    have_type<OpId>(node.start_request("a", "topic", bytes, 1s, SendMode::stream, done),
                    node.start_request("a", "topic", bytes, 1s, SendMode::stream, done, OpId()));
    node.on_request("topic", [](const TopicRequest& request) {
        const TopicMessage& message = request;
        have_type<Result<void>>(request.reply(message.payload), request.replier(BytesOrText("text").bytes));
    });
    config.on_request["topic"] = [](Memberlist&, const TopicRequest&) {};
}

void use_node_of_16715577(Memberlist& node, const Members& members, const Event& event) {
    node.mute_topics();
    node.wake_gossip();
    have_type<std::string>(to_string(event));
    have_type<std::optional<Node>>(members.owner("key"),
                                   members.owner("key", [](const Node&) { return true; }));
    const Members::Copies copies = members.copies();
    have_type<Members::CopyingIterator>(copies.begin(), copies.end());
    have_type<Node>(*copies.begin());
}

void use_node_of_509b388a(Memberlist& node, const Members& members, const TopicRequest& request) {
    node.on_restart(RestartHandler([](const Node&) {}));
    node.on_restart([](Memberlist&, const Node&) {});
    node.defer([](std::error_code) {});
    have_type<OpId>(node.start_timer_at(node.now(), Completion<>()),
                    node.start_timer_at(node.now(), Completion<>(), OpId()));
    have_type<std::vector<Node>>(members.owners("key", 2),
                                 members.owners("key", 2, [](const Node&) { return true; }));
    have_type<Result<void>>(request.fail("why"), request.failer("why"));
}

void use_node_of_0_4_0(Memberlist& node, const Memberlist& constant, const TopicRequest& request) {
    have_type<Config>(Config::fast(), Config::own_cluster("label", Bytes()),
                      Config::own_cluster("label", Bytes(), Config::fast()));
    have_type<bool>(constant.is_ready());
    have_type<Result<void>>(node.wait_until_ready(), node.wait_until_ready(1s));
    have_type<OpId>(node.start_wait_until_ready(1s, Completion<>()),
                    node.start_wait_until_ready(1s, Completion<>(), OpId()));
    have_type<std::optional<Duration>>(request.time_left());
    have_type<std::function<std::optional<Duration>()>>(request.timer);
}

void use_node_of_0_5_0(Memberlist& node, const Memberlist& constant, testing::Network& network) {
    have_type<Result<Bytes>>(node.request_owner("key", "topic", "text", 1s),
                             node.request_owner("key", "topic", Bytes(), 1s),
                             node.request_owner("key", "topic", {}, 1s));
    have_type<OpId>(node.start_request_owner("key", "topic", "text", 1s, Completion<Bytes>()),
                    node.start_request_owner("key", "topic", Bytes(), 1s, Completion<Bytes>(), OpId()));
    have_type<bool>(may_have_been_handled(Errc::timed_out));
    have_type<std::shared_ptr<Keyring>>(constant.keyring());
    network.pause("a", 1s);
}

void use_node_of_0_6_0(Memberlist& node) {
    const auto filter = [](const Node&) { return true; };
    have_type<Result<Bytes>>(node.request_owner("key", "topic", "text", 1s, filter),
                             node.request_owner("key", "topic", Bytes(), 1s, filter));
    have_type<OpId>(
        node.start_request_owner("key", "topic", "text", 1s, filter, Completion<Bytes>()),
        node.start_request_owner("key", "topic", Bytes(), 1s, filter, Completion<Bytes>(), OpId()));
}

}  // namespace memberlist::released
