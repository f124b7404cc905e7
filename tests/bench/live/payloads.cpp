// live_payloads: a node that repeats one operation; see payloads.hpp. It uses only the public API
// of 0.5.0, so that it also builds against a release. interop/rpc-peer is Go's. The tasks:
//
//   echo         a request that returns the payload
//   push-pull    a join, with the payload as the state of both sides
//   members      a loop over all members
//   read, write  one entry of a full table, whose values are pieces of the payload
#include "payloads.hpp"

#include <atomic>
#include <tuple>

#include "memberlist/table.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;
using bench::Setup;

constexpr const char* responder = "responder";
constexpr Duration timeout = 10s;
constexpr std::size_t table_entries = 10'000;
constexpr std::size_t key_stride = 7'919;  // a prime, so all keys are visited, and out of order
constexpr std::size_t value_bytes = 32;

Memberlist create_node(const Setup& setup, std::shared_ptr<Delegate> delegate = nullptr) {
    Config config = Config::own_cluster("bench", setup.key);
    config.name = setup.is_caller ? "caller" : responder;
    config.bind_host = setup.host;
    config.bind_port = setup.is_caller ? std::uint16_t{0} : setup.port;
    config.push_pull_interval = 0s;  // a periodic one would count toward some round
    config.delegate = std::move(delegate);
    return Memberlist::create(config).value();
}

void echo(const Setup& setup) {
    Memberlist node = create_node(setup);
    // A refused reply fails at the caller.
    node.on_request("echo",
                    [](const TopicRequest& request) { std::ignore = request.reply(request.payload); });
    if (setup.is_caller) node.join(setup.address(), timeout).value();
    bench::repeat_on_demand(
        [&] { return setup.verified(node.request(responder, "echo", setup.payload, timeout).value()); });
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
    if (setup.task == "echo")
        echo(setup);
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
