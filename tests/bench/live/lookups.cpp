// live_lookups: a guest in the pool of interop/rpc-peer, driven by lookups.py, membership.py and
// consul_watch.py; see payloads.hpp. It counts members or instances where other programs count
// bytes. The tasks:
//
//   find           finds the living members whose role is the payload
//   watch          as a client of Consul, watches one more service at the payload's HTTP address
//   changes        outside a pool, waits for the next list of one service at that address
//   loop           adds up the roles of the living members
//   changed-loop   waits until a member has changed, and then does the same
//   record         keeps a snapshot file at the path in the payload, and counts the living members.
//                  At its end, it prints how many joins and failures it has read from a channel
#include <atomic>
#include <semaphore>
#include <thread>

#include "payloads.hpp"
#include "serf/consul.hpp"
#include "serf/consul_watch.hpp"
#include "serf/serf.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;
using bench::Setup;

constexpr Duration timeout = 10s;

serf::Serf create_guest(const Setup& setup, serf::Config config) {
    config.node.name = "guest";
    config.node.bind_host = setup.host;
    config.node.bind_port = 0;
    config.node.secret_key = setup.key;
    config.node.push_pull_interval = 0s;  // its time and memory would count toward the task
    config.node.log_level = LogLevel::warn;
    return serf::Serf::create(config).value();
}

serf::Serf join_pool(const Setup& setup, serf::Config config) {
    serf::Serf node = create_guest(setup, std::move(config));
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

std::size_t sum_of_roles(const serf::Serf& node) {
    std::size_t sum = 0;
    for (const serf::Member& member : node.shared_members())
        if (member.status == serf::MemberStatus::alive) sum += member.tag("role").value_or("").size();
    return sum;
}

std::size_t members_with(serf::MemberChange change, const serf::Event& event) {
    const auto* news = std::get_if<serf::MemberEvent>(&event);
    return news != nullptr && news->change == change ? news->members.size() : 0;
}

void loop(const Setup& setup) {
    const serf::Serf node = join_pool(setup, serf::Config::lan());
    bench::repeat_on_demand([&] { return sum_of_roles(node); });
}

void loop_after_changes(const Setup& setup) {
    serf::EventChannel events;
    serf::Config config = serf::Config::lan();
    config.events = events;
    const serf::Serf node = join_pool(setup, config);
    bench::repeat_on_demand([&] {
        while (members_with(serf::MemberChange::update, events.next(timeout).value().event) == 0) {
        }
        return sum_of_roles(node);
    });
}

void record(const Setup& setup) {
    serf::EventChannel events;
    serf::Config config = serf::Config::lan();
    config.events = events;
    config.snapshot = setup.payload;
    // The channel ends with the node. If there never is one, the timeout ends this thread.
    const std::jthread reader([&] {
        std::size_t joins = 0;
        std::size_t failures = 0;
        while (const auto next = events.next(6 * timeout)) {
            joins += members_with(serf::MemberChange::join, next->event);
            failures += members_with(serf::MemberChange::failed, next->event);
        }
        std::cout << joins << '\n' << failures << '\n';
    });
    const serf::Serf node = join_pool(setup, config);
    bench::repeat_on_demand([&] { return node.memberlist().member_count(); });
}

serf::Config consul_client() {
    return serf::consul_config({.node_id = "00000000-0000-4000-8000-000000000001", .build = "1.20.1"})
        .value();
}

void await_changes(const Setup& setup) {
    const serf::Serf node = create_guest(setup, consul_client());
    std::counting_semaphore<> changes(0);
    std::atomic<std::size_t> instances = 0;
    const auto on_change = [&](const serf::ConsulInstances& all) {
        instances = all.size();
        changes.release();
    };
    const auto watch =
        serf::watch_service(node, {.name = "db", .on_change = on_change}, {.address = setup.payload}).value();
    bench::repeat_on_demand([&] { return changes.try_acquire_for(timeout) ? instances.load() : 0; });
}

void watch_services(const Setup& setup) {
    const serf::Serf node = join_pool(setup, consul_client());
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
    else if (setup.task == "changes")
        await_changes(setup);
    else if (setup.task == "loop")
        loop(setup);
    else if (setup.task == "changed-loop")
        loop_after_changes(setup);
    else if (setup.task == "record")
        record(setup);
    else
        throw std::runtime_error("unknown task");
} catch (const std::exception& error) {
    std::cerr << "live_lookups: " << error.what() << '\n';
    return 1;
}
