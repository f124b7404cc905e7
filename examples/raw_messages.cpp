// The user messages of memberlist itself, which any Go node understands: as a packet, over a
// stream, and as gossip from a queue in which a newer message replaces an older one.
#include <memberlist/broadcast_queue.hpp>
#include <memberlist/memberlist.hpp>

#include <condition_variable>
#include <iostream>
#include <mutex>
#include <set>

using namespace std::chrono_literals;
using namespace memberlist;

// Collects received messages, each text once, because gossip may deliver several copies.
class Heard {
public:
    void operator()(const Event& event) {
        const auto* message = std::get_if<UserMessage>(&event);
        if (message == nullptr) return;
        const std::lock_guard lock(mutex_);
        if (texts_.emplace(as_text(message->payload)).second) std::cout << as_text(message->payload) << '\n';
        changed_.notify_all();
    }
    void wait_for(const std::string& text) {
        std::unique_lock lock(mutex_);
        if (!changed_.wait_for(lock, 1min, [&] { return texts_.contains(text); }))
            throw std::runtime_error("this message has not arrived: " + text);
    }
    bool has(const std::string& text) {
        const std::lock_guard lock(mutex_);
        return texts_.contains(text);
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::set<std::string> texts_;
};

// Supplies our gossip whenever the node builds a packet.
struct Gossip final : Delegate {
    std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
        return queue.take(overhead, limit, 2);  // 2 members, see member_count()
    }
    BroadcastQueue queue;
};

Config on_loopback(const std::string& name) {
    Config config = Config::local();
    config.name = name;
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;       // picks a free port
    config.tcp_timeout = 1min;  // enough even for a busy machine
    return config;
}

int main() try {
    // Declared before the nodes, whose callbacks use them until the nodes are gone.
    Heard heard;
    bool is_outdated = false;

    const auto gossip = std::make_shared<Gossip>();
    Config sending = on_loopback("alice");
    sending.delegate = gossip;
    Memberlist alice = Memberlist::create(sending).value();

    Config receiving = on_loopback("bob");
    receiving.on_event = std::ref(heard);
    const Memberlist bob = Memberlist::create(receiving).value();

    // Nothing has been sent yet, so the second message replaces the first, which no node will
    // receive.
    const auto on_finished = [&](BroadcastEnd end) { is_outdated = end == BroadcastEnd::invalidated; };
    gossip->queue.queue("price", as_bytes("tea is 6"), on_finished).value();
    gossip->queue.queue("price", as_bytes("tea is 7")).value();
    if (!is_outdated) throw std::runtime_error("the first price is still queued");

    alice.join(bob.bound_address().to_string(), 1min).value();
    const Node to = alice.find_node("bob").value();
    alice.send_reliable(to, as_bytes("over a stream"), 1min).value();
    alice.send_best_effort(to, as_bytes("by packet")).value();  // it may get lost without notice

    heard.wait_for("over a stream");
    heard.wait_for("by packet");
    heard.wait_for("tea is 7");
    if (heard.has("tea is 6")) throw std::runtime_error("the outdated price has arrived");
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
