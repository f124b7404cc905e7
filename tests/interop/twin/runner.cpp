// twin-runner: performs the plans of interop/twin on this library, through its public API only.
// Reads plans from standard input, and answers each with what the nodes saw. It judges nothing.
// interop/twin/run_cpp.go has the format, and run_go.go does the same with Go's code.
#include <iomanip>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "memberlist/broadcast_queue.hpp"
#include "serf/testing.hpp"

namespace {

using namespace memberlist;

constexpr const char* first_meta = "m0";
constexpr const char* own_label = "own";
constexpr const char* topic = "t";
constexpr Duration gossip_timeout = std::chrono::seconds(5);
// Only the effects of joins, updates and leaves are measured.
constexpr auto ignore_result = [](auto&&...) {};

struct Settings {
    std::uint64_t seed = 0;
    std::string timing;
    bool has_serf = false;
    bool compresses = false;
    bool is_own_cluster = false;
    bool lacks_tcp_pings = false;
    bool passes_on = false;
    std::uint32_t queue_multiplier = 0;  // 0: that of the timing
};

struct Step {
    Duration at{};
    std::string verb, node, arg, payload;
    testing::LinkQuality link;
    unsigned key = 0;  // the value of each of its bytes; 0: none
    std::vector<std::string> seeds;
};

Step read_step() {
    const auto read_duration = [] {
        Duration::rep nanoseconds = 0;
        std::cin >> nanoseconds;
        return Duration(nanoseconds);
    };
    Step step;
    step.at = read_duration();
    std::cin >> step.verb >> step.node >> step.arg >> std::quoted(step.payload);
    step.link.delay = read_duration();
    step.link.jitter = read_duration();
    std::size_t seeds = 0;
    std::cin >> step.link.loss >> step.key >> seeds;
    while (std::cin && step.seeds.size() < seeds) std::cin >> step.seeds.emplace_back();
    if (!std::cin) throw std::runtime_error("a step is malformed or missing");
    return step;
}

template <class T>
T must(Result<T> result) {
    if (!result) throw std::runtime_error(result.error().message());
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

// A message that the node refuses is no fault of the script. It counts as missed.
template <class T>
void must_send_or_refuse(Result<T> result) {
    if (!result && result.error().code != Errc::limit_exceeded && result.error().code != Errc::not_ready)
        must(std::move(result));
}

// What a broadcast carries. Unlike an event, it has no field for its name.
std::string text_of(const Step& step) {
    return step.payload.empty() ? step.arg : step.arg + ' ' + step.payload;
}

std::string_view name_in(std::string_view text) { return text.substr(0, text.find(' ')); }

// The network shows only packets, so the bytes on streams come from the nodes' metrics.
struct Traffic final : MetricsSink {
    void counter(std::string_view name, std::uint64_t amount, MetricLabels) override {
        if (name == "memberlist.tcp.sent") bytes += amount;
    }
    void gauge(std::string_view, double, MetricLabels) override {}
    void sample(std::string_view, double, MetricLabels) override {}

    std::uint64_t packets = 0;
    std::uint64_t bytes = 0;
};

// What the nodes of one run share.
struct World {
    void observe(std::string_view node, std::string_view verb, std::string_view subject,
                 std::string_view value) {
        observations << (network.now() - began).count() << ' ' << node << ' ' << verb << ' ' << subject << ' '
                     << value << '\n';
    }

    Settings settings;
    testing::Network network{settings.seed};
    TimePoint began = network.now();
    std::shared_ptr<Traffic> traffic = std::make_shared<Traffic>();
    std::ostringstream observations{};
    std::set<std::string> started{};  // the names of all nodes so far
};

struct Gossip final : Delegate {
    explicit Gossip(std::uint32_t retransmit_mult) : queue(retransmit_mult) {}
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        return queue.take(overhead, limit, members);
    }

    BroadcastQueue queue;
    std::size_t members = 0;
};

// An application on Serf, or on a Memberlist alone. Destroying it is a crash.
class Application {
public:
    Application(World& world, const Step& start) : world_(world), name_(start.node) {
        if (world.settings.has_serf) {
            serf::Config config;
            config.node = node_config(start);
            config.tags = {{"v", first_meta}};
            config.on_event = [this](const serf::Event& event) { on_serf_event(event); };
            serf_ = must(serf::create_in(world.network, std::move(config)));
            return;
        }
        Config config = node_config(start);
        config.metadata = to_bytes(first_meta);
        const std::uint32_t multiplier = world.settings.queue_multiplier;
        gossip_ = std::make_shared<Gossip>(multiplier != 0 ? multiplier : config.retransmit_mult);
        config.delegate = gossip_;
        config.on_event = [this](const EventRecord& record) { on_event(record.event); };
        config.on_message[topic] = [this](const TopicMessage& message) {
            observe("got", name_in(as_text(message.payload)));
        };
        list_ = must(world.network.create(std::move(config)));
    }
    Application(const Application&) = delete;
    Application& operator=(const Application&) = delete;
    ~Application() { stop(); }

    void perform(const Step& step) {
        if (serf_) perform_on(*serf_, step);
        if (list_) perform_on(*list_, step);
    }

private:
    Config node_config(const Step& start) const {
        Config config = Config::lan();
        if (world_.settings.timing == "local") config = Config::local();
        if (world_.settings.timing == "fast") config = Config::fast();
        config.name = name_;
        config.advertise = must(SocketAddress::parse(start.arg));
        config.seeds = start.seeds;
        config.disable_tcp_pings = world_.settings.lacks_tcp_pings;
        config.log = nullptr;
        config.metrics = world_.traffic;
        if (!world_.settings.compresses) config.compression = CompressionMethod::none;
        if (start.key != 0) config.secret_key = Bytes(16, static_cast<std::uint8_t>(start.key));
        // Each cluster of a script has its own key. Serf nodes assume that unless told otherwise.
        config.has_own_key = start.key != 0 && !world_.settings.has_serf;
        // Go starts at 1, and a larger number would lengthen each message about the node. A restart
        // keeps our default.
        const bool is_first_start = world_.started.insert(name_).second;
        if (world_.settings.is_own_cluster)
            config = Config::own_cluster(own_label, config.secret_key, config);
        else if (is_first_start)
            config.first_incarnation = 1;
        return config;
    }

    void perform_on(serf::Serf& node, const Step& step) {
        if (step.verb == "join") node.start_join({step.arg}, no_timeout, ignore_result);
        if (step.verb == "event") must_send_or_refuse(node.user_event(step.arg, as_bytes(step.payload)));
        if (step.verb == "query") ask(node, step);
        if (step.verb == "update") node.start_set_tags({{"v", step.arg}}, ignore_result);
        if (step.verb == "leave") node.start_leave([this](std::error_code) { stop(); });
    }

    void perform_on(Memberlist& node, const Step& step) {
        if (step.verb == "join") node.start_join({step.arg}, no_timeout, ignore_result);
        if (step.verb == "broadcast") gossip(text_of(step));
        if (step.verb == "topic") must_send_or_refuse(node.broadcast(topic, text_of(step)));
        if (step.verb == "update") node.start_set_metadata(to_bytes(step.arg), gossip_timeout, ignore_result);
        if (step.verb == "leave") node.start_leave(gossip_timeout, [this](std::error_code) { stop(); });
    }

    void stop() {
        if (std::exchange(is_stopped_, true)) return;
        if (serf_) serf_->shutdown();
        if (list_) list_->shutdown();
    }

    void ask(serf::Serf& node, const Step& step) {
        const auto on_reply = [this, query = step.arg](const serf::QueryReply& reply) {
            if (reply.kind == serf::QueryReply::Kind::answer && !is_stopped_)
                world_.observe(reply.from, "got", query, "-");
        };
        must_send_or_refuse(node.start_query(step.arg, as_bytes(step.payload), {}, on_reply));
    }

    void gossip(std::string_view text) {
        seen_.emplace(name_in(text));
        must(gossip_->queue.queue_unique(as_bytes(text)));
    }

    void on_broadcast(std::string_view text) {
        if (!seen_.emplace(name_in(text)).second) return;
        observe("got", name_in(text));
        if (world_.settings.passes_on) gossip(text);
    }

    void on_event(const Event& event) {
        if (const auto* joined = std::get_if<NodeJoined>(&event)) {
            ++gossip_->members;
            observe("lists", joined->node.name, as_text(joined->node.meta));
        } else if (const auto* updated = std::get_if<NodeUpdated>(&event)) {
            observe("lists", updated->node.name, as_text(updated->node.meta));
        } else if (const auto* left = std::get_if<NodeLeft>(&event)) {
            --gossip_->members;
            observe("drops", left->node.name);
        } else if (const auto* message = std::get_if<UserMessage>(&event)) {
            on_broadcast(as_text(message->payload));
        }
    }

    void on_serf_event(const serf::Event& event) {
        if (const auto* user = std::get_if<serf::UserEvent>(&event)) observe("got", user->name);
        // An answer that fails counts as missed.
        if (const auto* query = std::get_if<serf::Query>(&event)) ignore_result(serf_->respond(*query, {}));
        const auto* changed = std::get_if<serf::MemberEvent>(&event);
        if (changed == nullptr) return;
        for (const serf::Member& member : changed->members) {
            if (changed->change == serf::MemberChange::join ||
                changed->change == serf::MemberChange::update) {
                observe("lists", member.name, member.tags.at("v"));
            } else {
                observe("drops", member.name, serf::member_change_name(changed->change));
            }
        }
    }

    void observe(std::string_view verb, std::string_view subject, std::string_view value = "-") {
        if (!is_stopped_) world_.observe(name_, verb, subject, value);
    }

    World& world_;
    std::string name_;
    bool is_stopped_ = false;
    std::set<std::string> seen_;
    std::shared_ptr<Gossip> gossip_;
    std::optional<Memberlist> list_;
    std::optional<serf::Serf> serf_;
};

std::vector<std::string> split(const std::string& list) {
    std::vector<std::string> names;
    std::istringstream stream(list);
    for (std::string name; std::getline(stream, name, ',');) names.push_back(name);
    return names;
}

// Reads and performs the steps of one plan, and returns the observations.
std::string run(const Settings& settings) {
    World world{.settings = settings};
    testing::Network& network = world.network;
    Traffic& traffic = *world.traffic;
    network.on_packet([&traffic](const testing::Packet& packet) {
        ++traffic.packets;
        traffic.bytes += packet.bytes.size();
    });
    std::map<std::string, Application> nodes;
    for (Step step; step.verb != "end";) {
        step = read_step();
        network.run_for(world.began + step.at - network.now());
        if (step.verb == "start") {
            nodes.try_emplace(step.node, world, step);
        } else if (step.verb == "crash") {
            nodes.erase(step.node);
        } else if (step.verb == "quality") {
            network.set_quality(step.link);
        } else if (step.verb == "link") {
            network.set_quality(step.node, step.arg, step.link);
        } else if (step.verb == "partition") {
            network.partition(split(step.node));
        } else if (step.verb == "heal") {
            network.heal();
        } else if (step.verb == "measure" || step.verb == "end") {
            world.observe("-", "sent", std::to_string(traffic.packets), std::to_string(traffic.bytes));
            traffic.packets = traffic.bytes = 0;
        } else {
            nodes.at(step.node).perform(step);
        }
    }
    return world.observations.str();
}

}  // namespace

int main() try {
    std::cin >> std::boolalpha;
    for (Settings next; std::cin >> next.seed >> next.timing >> next.has_serf >> next.compresses >>
                        next.is_own_cluster >> next.lacks_tcp_pings >> next.passes_on >>
                        next.queue_multiplier;)
        std::cout << run(next) << "done\n" << std::flush;
    return 0;
} catch (const std::exception& error) {
    std::cerr << "twin-runner: " << error.what() << '\n';
    return 1;
}
