// A counter that all members share: gossip spreads each change, and push/pulls repair what gossip
// has missed. Runs on the in-memory network.
#include <memberlist/broadcast_queue.hpp>
#include <memberlist/testing.hpp>

#include <atomic>
#include <iostream>
#include <map>
#include <mutex>
#include <sstream>

using namespace std::chrono_literals;
using namespace memberlist;

namespace {

// --- the counter ---

// Each member counts in an entry of its own. On the wire, an entry is the line "NAME COUNT".
class Counter final : public Delegate {
public:
    void increment(const std::string& own_name) {
        const std::lock_guard lock(mutex_);
        announce(own_name, ++counts_[own_name]);
    }
    std::uint64_t total() const {
        const std::lock_guard lock(mutex_);
        std::uint64_t sum = 0;
        for (const auto& entry : counts_) sum += entry.second;
        return sum;
    }

    void on_event(const Memberlist& node, const Event& event) {
        members_ = node.member_count();
        if (const auto* message = std::get_if<UserMessage>(&event)) merge(message->payload);
    }
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        return queue_.take(overhead, limit, members_);
    }
    Bytes local_state(bool /*join*/) override {
        const std::lock_guard lock(mutex_);
        std::string state;
        for (const auto& [name, count] : counts_) state += line(name, count);
        return to_bytes(state);
    }
    void merge_remote_state(BytesView state, bool /*join*/) override { merge(state); }

private:
    // Keeps the higher count, and passes on only news.
    void merge(BytesView entries) {
        const std::lock_guard lock(mutex_);
        std::istringstream lines{std::string(as_text(entries))};
        std::string name;
        for (std::uint64_t count = 0; lines >> name >> count;) {
            if (count <= counts_[name]) continue;
            counts_[name] = count;
            announce(name, count);
        }
    }
    // Replaces the queued message of the same name. One that is refused travels by push/pull.
    void announce(const std::string& name, std::uint64_t count) {
        std::ignore = queue_.queue(name, as_bytes(line(name, count)));
    }
    static std::string line(const std::string& name, std::uint64_t count) {
        return name + ' ' + std::to_string(count) + '\n';
    }

    mutable std::mutex mutex_;
    std::map<std::string, std::uint64_t> counts_;
    BroadcastQueue queue_;
    std::atomic<std::size_t> members_ = 1;
};

// --- the configuration ---

Config sharing(const std::string& name, const std::shared_ptr<Counter>& counter) {
    Config config = Config::lan();
    config.name = name;
    config.delegate = counter;
    config.on_event = [counter](Memberlist& node, const Event& event) { counter->on_event(node, event); };
    return config;
}

// --- the test ---

struct Member {
    Member(memberlist::testing::Network& network, const std::string& name)
        : node(network.create(sharing(name, counter)).value()) {}

    std::shared_ptr<Counter> counter = std::make_shared<Counter>();
    Memberlist node;
};

}  // namespace

int main() try {
    memberlist::testing::Network network;
    Member anna(network, "anna");
    Member bert(network, "bert");
    bert.node.join("anna").value();

    // The first periodic push/pull comes after 30 s, so only gossip can be this quick.
    anna.counter->increment("anna");
    bert.counter->increment("bert");
    const auto both_have = [&] { return anna.counter->total() == 2 && bert.counter->total() == 2; };
    if (!network.run_until(both_have, 10s)) throw std::runtime_error("gossip has not brought the counts");
    std::cout << "by gossip, bert has " << bert.counter->total() << '\n';

    // The gossip is over before cleo starts, so only the push/pull of her join can tell her.
    network.run_for(10s);
    Member cleo(network, "cleo");
    cleo.node.join("anna").value();
    if (cleo.counter->total() != 2) throw std::runtime_error("the join has not brought the counts");
    std::cout << "by joining, cleo has " << cleo.counter->total() << '\n';

    network.partition({"cleo"});
    anna.counter->increment("anna");
    network.run_for(2min);
    if (cleo.counter->total() != 2) throw std::runtime_error("a count has crossed the partition");
    network.heal();
    if (!network.run_until([&] { return cleo.counter->total() == 3; }, 10min))
        throw std::runtime_error("cleo has not caught up");
    std::cout << "after a partition, cleo has " << cleo.counter->total() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
