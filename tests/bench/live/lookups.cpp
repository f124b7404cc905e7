// live_lookups: a guest in the pool of interop/rpc-peer, driven by lookups.py; see payloads.hpp. It
// counts members or instances where other programs count bytes. The tasks:
//
//   find    finds the living members whose role is the payload
//   watch   as a client of Consul, watches one more service at the HTTP address in the payload
#include "payloads.hpp"
#include "serf/consul.hpp"
#include "serf/consul_watch.hpp"
#include "serf/serf.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;
using bench::Setup;

constexpr Duration timeout = 10s;

serf::Serf join_pool(const Setup& setup, serf::Config config) {
    config.node.name = "guest";
    config.node.bind_host = setup.host;
    config.node.bind_port = 0;
    config.node.secret_key = setup.key;
    config.node.push_pull_interval = 0s;  // its time and memory would count toward the task
    config.node.log_level = LogLevel::warn;
    serf::Serf node = serf::Serf::create(config).value();
    node.join({setup.address()}, timeout).value();
    return node;
}

void find_by_role(const Setup& setup) {
    const serf::Serf node = join_pool(setup, serf::Config::lan());
    const auto is_wanted = [&](const serf::MemberView& member) {
        return member.status == serf::MemberStatus::alive && member.tag("role") == setup.payload;
    };
    bench::repeat_on_demand([&] { return node.find_members(is_wanted).size(); });
}

void watch_services(const Setup& setup) {
    const serf::ConsulClient client{.node_id = "00000000-0000-4000-8000-000000000001", .build = "1.20.1"};
    const serf::Serf node = join_pool(setup, serf::consul_config(client).value());
    std::vector<std::unique_ptr<serf::ConsulWatch>> watches;
    bench::repeat_on_demand([&] {
        const std::string service = "db-" + std::to_string(watches.size());
        watches.push_back(serf::watch_service(node, {.name = service}, {.address = setup.payload}).value());
        return watches.back()->wait_until_known(timeout).value().size();
    });
}

}  // namespace

int main(int argc, char** argv) try {
    const Setup setup = bench::parse_setup(argc, argv);
    if (setup.task == "find")
        find_by_role(setup);
    else if (setup.task == "watch")
        watch_services(setup);
    else
        throw std::runtime_error("unknown task");
} catch (const std::exception& error) {
    std::cerr << "live_lookups: " << error.what() << '\n';
    return 1;
}
