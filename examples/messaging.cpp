// Sends messages to one member and to all members, and lists the members.
#include <memberlist/memberlist.hpp>

#include <condition_variable>
#include <iostream>
#include <mutex>

using namespace std::chrono_literals;
using namespace memberlist;

// Collects received messages. Handlers run on the threads of the nodes.
class Heard {
public:
    void operator()(const TopicMessage& message) {
        const std::lock_guard lock(mutex_);
        std::cout << message.sender.name << " on " << message.topic << ": " << as_text(message.payload)
                  << '\n';
        ++count_;
        changed_.notify_all();
    }
    void wait_for(int count) {
        std::unique_lock lock(mutex_);
        if (!changed_.wait_for(lock, 1min, [&] { return count_ >= count; }))
            throw std::runtime_error("a message has not arrived");
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    int count_ = 0;
};

Memberlist start(std::string name) {
    Config config = Config::local();
    config.name = std::move(name);
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.tcp_timeout = 1min;    // enough even for a busy machine
    config.retransmit_mult = 16;  // with local()'s 2, gossip sometimes misses a member
    return Memberlist::create(config).value();
}

int main() try {
    Heard heard;  // declared before the nodes, which call it until they are gone
    Memberlist alice = start("alice");
    Memberlist bob = start("bob");
    Memberlist carol = start("carol");

    // --- receiving ---
    alice.on_message("cache", std::ref(heard));
    bob.on_message("cache", std::ref(heard));
    carol.on_message("cache", std::ref(heard));

    // --- joining ---
    carol.join(alice.bound_address().to_string(), 1min).value();
    bob.join(alice.bound_address().to_string(), 1min).value();

    // --- sending ---
    // To one member, by name: as a packet if it fits into one, otherwise over a stream. The call
    // never blocks, so handlers may make it, too.
    carol.post("alice", "cache", "what is the price of tea?").value();
    heard.wait_for(1);

    // To all others, by gossip: it spreads quickly, but nothing confirms its arrival. A later
    // broadcast with the same key replaces an earlier one that is still on its way.
    alice.broadcast("cache", "the price of tea is 7", "tea").value();
    heard.wait_for(3);

    // --- listing the members ---
    // A snapshot of the members is cheap, however many there are.
    const Members members = bob.snapshot();
    for (const Node& member : members) {
        std::cout << member.name << " at " << member.address.to_string() << ", "
                  << node_state_name(member.state) << '\n';
    }
    if (!members.find("carol")) throw std::runtime_error("bob does not list carol");

    // A message to a name that no member has fails at once.
    const Result<void> sent = bob.post("dave", "cache", "are you there?");
    if (sent || sent.error().code != Errc::unknown_node) throw std::runtime_error("dave is not unknown");
    std::cout << sent.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
