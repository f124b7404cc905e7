// A small job scheduler on Serf, ported call for call from Go (interop/scheduler/main.go). Every
// member assigns jobs and runs them. Through a Serf agent in the same cluster, you can say:
//
//   serf query -node NAME submit JOB           NAME gives the job to the next worker
//   serf event -coalesce=false run:NAME JOB    NAME runs the job itself
//   serf event stop:NAME                       NAME finishes its jobs, and leaves
#include <serf/serf.hpp>

#include <iostream>
#include <thread>

namespace serf = memberlist::serf;
using namespace std::chrono_literals;
using memberlist::as_bytes;
using memberlist::as_text;
using memberlist::Result;

void report(const Result<void>& result) {
    if (!result) std::cerr << result.error().message() << '\n';
}

class Scheduler {
public:
    Scheduler(serf::Serf node, std::string name) : node_(std::move(node)), name_(std::move(name)) {}

    // --- the loop ---
    void handle_events(serf::EventChannel& events) {
        while (const auto record = events.next()) {  // Go: for e := range eventCh
            if (const auto* change = std::get_if<serf::MemberEvent>(&record->event)) {
                for (const serf::Member& member : change->members)
                    std::cout << serf::member_change_name(change->change) << ' ' << member.name << std::endl;
            } else if (const auto* query = std::get_if<serf::Query>(&record->event)) {
                if (query->name == "submit") report(assign(*query));
            } else if (const auto* user = std::get_if<serf::UserEvent>(&record->event)) {
                if (user->name == "run:" + name_) {
                    report(run_job(std::string(as_text(user->payload))));
                } else if (user->name == "stop:" + name_) {
                    report(node_.leave());
                    return;
                }
            }
        }
    }
    // --- end ---

private:
    // --- finding members ---
    // Returns the living workers, sorted by name.
    std::vector<serf::Member> workers() const {
        return node_.find_members([](const serf::MemberView& member) {
            return member.status == serf::MemberStatus::alive && member.tag("role") == "worker";
        });
    }

    // --- assigning ---
    // Gives the job of a query to the next worker, and answers with that worker's name.
    Result<void> assign(const serf::Query& query) {
        const std::vector<serf::Member> candidates = workers();
        if (candidates.empty()) return node_.respond(query, as_bytes("no worker"));
        const std::string& worker = candidates[turn_ % candidates.size()].name;
        ++turn_;
        Result<void> sent = node_.user_event("run:" + worker, query.payload);
        if (!sent) return sent;
        return node_.respond(query, as_bytes(worker));
    }

    // --- running a job ---
    // Does the work, and tells the cluster which job this worker has finished last.
    Result<void> run_job(const std::string& job) {
        std::this_thread::sleep_for(1s);  // stands in for the work
        std::cout << "ran " << job << std::endl;
        return node_.set_tags({{"role", "worker"}, {"last", job}});
    }
    // --- end ---

    serf::Serf node_;
    std::string name_;
    std::size_t turn_ = 0;  // counts the jobs that this member has assigned
};

int main(int argc, char** argv) try {
    if (argc < 5) {
        std::cerr << "usage: scheduler NAME IP:PORT SNAPSHOT SEED...\n";
        return 2;
    }
    const std::string name = argv[1];
    const auto address = memberlist::SocketAddress::parse(argv[2]).value();
    const std::string snapshot = argv[3];
    const std::vector<std::string> seeds(argv + 4, argv + argc);

    // --- starting ---
    serf::EventChannel events;
    serf::Config config = serf::Config::lan();
    config.node.name = name;
    config.node.bind_host = address.ip.to_string();
    config.node.bind_port = address.port;
    config.node.seeds = seeds;  // Go: Join(seeds, true)
    config.tags = {{"role", "worker"}};
    config.snapshot = snapshot;
    config.events = events;

    serf::Serf node = serf::Serf::create(config).value();  // value() throws on an error
    node.wait_until_ready(2min).value();
    // --- end ---

    Scheduler scheduler(node, name);
    scheduler.handle_events(events);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
