// live_payloads: a node that repeats one operation; see payloads.hpp. It uses only the public API
// of a4e53137, so that it also builds against a release. interop/rpc-peer is Go's. The tasks:
//
//   echo         a request that returns the payload
//   plain-echo   the same without compression
//   async-echo   an echo, of which 64 are open at a time
//   service      an echo of the payload's next line by the next of nine other members, whose hosts
//                differ in the last digit; it counts as one byte
//   guest        a loop over the members of a Serf pool; each event so far adds a byte
//   push-pull    a join, with the payload as the state of both sides
//   members      a loop over all members
//   read, write  one entry of a full table, whose values are pieces of the payload
#include "payloads.hpp"

#include <atomic>
#include <latch>
#include <sstream>
#include <thread>
#include <tuple>

#include "memberlist/table.hpp"
#include "serf/serf.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;
using bench::Setup;

constexpr const char* responder = "responder";
constexpr Duration timeout = 10s;
constexpr Duration request_timeout = 1s;
constexpr Duration retry_pause = 50ms;
constexpr std::size_t open_requests = 64;
constexpr std::size_t service_members = 10;
constexpr std::size_t table_entries = 10'000;
constexpr std::size_t key_stride = 7'919;  // a prime, so all keys are visited, and out of order
constexpr std::size_t value_bytes = 32;

Config node_config(const Setup& setup) {
    Config config = Config::own_cluster("bench", setup.key);
    config.name = setup.is_caller ? "caller" : responder;
    config.bind_host = setup.host;
    config.bind_port = setup.is_caller ? std::uint16_t{0} : setup.port;
    config.push_pull_interval = 0s;  // a periodic one would count toward some round
    if (setup.task == "plain-echo") config.compression = CompressionMethod::none;
    return config;
}

Memberlist create_node(const Setup& setup, std::shared_ptr<Delegate> delegate = nullptr) {
    Config config = node_config(setup);
    config.delegate = std::move(delegate);
    return Memberlist::create(config).value();
}

// A refused reply fails at the caller.
void reply_with_payload(const TopicRequest& request) { std::ignore = request.reply(request.payload); }

bool has_timed_out(const Result<Bytes>& reply) { return !reply && reply.error().code == Errc::timed_out; }

void echo(const Setup& setup) {
    Memberlist node = create_node(setup);
    node.on_request("echo", reply_with_payload);
    if (setup.is_caller) node.join(setup.address(), timeout).value();
    bench::repeat_on_demand([&] {
        const auto reply = node.request(responder, "echo", setup.payload, request_timeout);
        return has_timed_out(reply) ? 0 : setup.verified(reply.value());
    });
}

// Starts each echo when an earlier one ends.
class AsyncEchoes {
public:
    AsyncEchoes(Memberlist& node, const Setup& setup, std::size_t count)
        : node_(node), setup_(setup), unstarted_(static_cast<std::ptrdiff_t>(count)), ended_(unstarted_) {}

    std::size_t run() {
        for (std::size_t i = 0; i < open_requests; ++i) start_next();
        ended_.wait();
        if (has_failed_) throw std::runtime_error("a request has failed, or its payload has changed");
        return bytes_;
    }

private:
    void start_next() {
        if (unstarted_-- <= 0) return;
        node_.start_request(responder, "echo", setup_.payload, request_timeout, SendMode::automatic,
                            [this](std::error_code error, const Bytes& reply) { on_reply(error, reply); });
    }
    void on_reply(std::error_code error, const Bytes& reply) {
        if (!error && as_text(reply) == setup_.payload)
            bytes_ += reply.size();
        else if (error != Errc::timed_out)
            has_failed_ = true;
        start_next();
        ended_.count_down();
    }

    Memberlist& node_;
    const Setup& setup_;
    std::atomic<std::ptrdiff_t> unstarted_;  // negative once all are started
    std::latch ended_;
    std::size_t bytes_ = 0;
    bool has_failed_ = false;
};

void echo_asynchronously(const Setup& setup) {
    Memberlist node = create_node(setup);
    node.on_request("echo", reply_with_payload);
    if (setup.is_caller) node.join(setup.address(), timeout).value();
    bench::operate_on_demand([&](std::size_t count) { return AsyncEchoes(node, setup, count).run(); });
}

// Repeats a request that fails early, because the news of a restart may still be on its way.
Result<Bytes> ask_member(Memberlist& node, const std::string& member, const std::string& document) {
    for (Duration waited{};; waited += retry_pause) {
        auto reply = node.request(member, "echo", document, request_timeout);
        if (reply || has_timed_out(reply) || waited >= timeout) return reply;
        std::this_thread::sleep_for(retry_pause);
    }
}

void serve(const Setup& setup) {
    std::vector<std::string> others;  // beginning with our successor
    const auto own = static_cast<std::size_t>(setup.host.back() - '0');
    for (std::size_t i = 1; i < service_members; ++i)
        others.push_back(setup.host.substr(0, setup.host.size() - 1) +
                         std::to_string((own + i) % service_members));
    std::vector<std::string> documents;
    std::istringstream lines(setup.payload);
    for (std::string line; std::getline(lines, line);) documents.push_back(line);

    Config config = node_config(setup);
    config.name = setup.host;
    config.bind_port = setup.port;
    Memberlist node = Memberlist::create(config).value();
    node.on_request("echo", reply_with_payload);
    if (setup.is_caller) node.join(others.back() + ':' + std::to_string(setup.port), timeout).value();
    std::size_t step = 0;
    bench::repeat_on_demand([&]() -> std::size_t {
        const std::string& document = documents[++step % documents.size()];
        const auto reply = ask_member(node, others[step % others.size()], document);
        if (has_timed_out(reply)) return 0;
        if (as_text(reply.value()) != document)
            throw std::runtime_error("the payload has changed on its way");
        return 1;
    });
    node.leave(timeout).value();
}

void join_serf_pool(const Setup& setup) {
    std::atomic<std::size_t> events = 0;
    serf::Config config = serf::Config::lan();
    config.node.name = "guest";
    config.node.bind_host = setup.host;
    config.node.bind_port = 0;
    config.node.secret_key = setup.key;
    config.node.log_level = LogLevel::warn;
    config.on_event = [&events](const serf::Event& event) {
        if (std::holds_alternative<serf::UserEvent>(event)) ++events;
    };
    serf::Serf node = serf::Serf::create(config).value();
    node.join({setup.address()}, timeout).value();
    bench::repeat_on_demand([&] {
        std::size_t sum = events;
        for (const serf::Member& member : node.members()) {
            const auto role = member.tags.find("role");
            if (member.status == serf::MemberStatus::alive && role != member.tags.end())
                sum += role->second.size();
        }
        return sum;
    });
}

struct State : Delegate {
    std::string payload;
    std::atomic<std::size_t> merged_bytes = 0;

    Bytes local_state(bool) override { return to_bytes(payload); }
    void merge_remote_state(BytesView state, bool) override {
        if (as_text(state) == payload) merged_bytes += state.size();
    }
};

void push_pull(const Setup& setup) {
    const auto state = std::make_shared<State>();
    state->payload = setup.payload;
    Memberlist node = create_node(setup, state);
    bench::repeat_on_demand([&] {
        node.join(setup.address(), timeout).value();
        return state->merged_bytes.exchange(0);
    });
}

void loop_over_members(const Setup& setup) {
    const Memberlist node = create_node(setup);
    bench::repeat_on_demand([&] {
        std::size_t bytes = 0;
        for (const Node& member : node.snapshot()) bytes += member.meta.size();
        return bytes;
    });
}

void use_table(const Setup& setup) {
    Memberlist node = create_node(setup);
    Table table = node.table("bench");
    const std::string_view values = setup.payload;
    std::vector<std::string> keys;
    for (std::size_t i = 0; i < table_entries; ++i) {
        keys.push_back("service-" + std::to_string(table_entries + i));
        table.set(keys.back(), values.substr(i, value_bytes)).value();
    }
    const bool writes = setup.task == "write";
    std::size_t step = 0;
    bench::repeat_on_demand([&] {
        const std::string& key = keys[++step * key_stride % table_entries];
        if (!writes) return table.snapshot().entries(key).at(0).value.size();
        table.set(key, values.substr(step % (values.size() - value_bytes), value_bytes)).value();
        return value_bytes;
    });
}

}  // namespace

int main(int argc, char** argv) try {
    const Setup setup = bench::parse_setup(argc, argv);
    if (setup.task == "echo" || setup.task == "plain-echo")
        echo(setup);
    else if (setup.task == "async-echo")
        echo_asynchronously(setup);
    else if (setup.task == "service")
        serve(setup);
    else if (setup.task == "guest")
        join_serf_pool(setup);
    else if (setup.task == "push-pull")
        push_pull(setup);
    else if (setup.task == "members")
        loop_over_members(setup);
    else if (setup.task == "read" || setup.task == "write")
        use_table(setup);
    else
        throw std::runtime_error("unknown task");
} catch (const std::exception& error) {
    std::cerr << "live_payloads: " << error.what() << '\n';
    return 1;
}
