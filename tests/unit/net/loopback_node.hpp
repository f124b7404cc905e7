// Real nodes on loopback. Their events are logged, and each node ends with the test.
#pragma once

#include <unistd.h>

#include <memory>
#include <string>
#include <vector>

#include "memberlist/memberlist.hpp"
#include "support/catch.hpp"
#include "unit/net/event_log.hpp"

namespace memberlist::test {

// A loopback address that only this process uses. Tests that run side by side therefore never get
// the port of a node that has ended, and with it the gossip that is still sent there.
inline std::string own_host() {
    const auto id = static_cast<unsigned>(::getpid());  // at most 22 bits
    return "127." + std::to_string(128 + (id >> 16U)) + "." + std::to_string((id >> 8U) % 256) + "." +
           std::to_string(id % 256);
}

// News spreads quickly, and what gossip misses comes with the next push/pull. No deadline is so
// short that a starved node could miss it, so these nodes detect no failures.
inline Config quick_config(const std::string& name) {
    using namespace std::chrono_literals;
    Config config = Config::local();
    config.name = name;
    config.bind_host = own_host();
    config.bind_port = 0;
    config.probe_interval = config.probe_timeout = config.tcp_timeout = patience;
    config.gossip_interval = 20ms;
    config.retransmit_mult = 4;
    config.push_pull_interval = 500ms;
    config.log = nullptr;
    return config;
}

// Ten probes per second. A starved peer misses them, so a test that needs an answer in time either
// waits for a later probe or gives the node a HandClock.
inline Config probing_config(const std::string& name) {
    using namespace std::chrono_literals;
    Config config = quick_config(name);
    config.probe_interval = 100ms;
    config.probe_timeout = 50ms;
    config.suspicion_max_timeout_mult = 2;
    return config;
}

// A Delegate whose metadata the test can change.
class ChangingMeta final : public Delegate {
public:
    void set(const std::string& meta) {
        const std::lock_guard lock(mutex_);
        meta_ = to_bytes(meta);
    }
    Bytes node_meta(std::size_t) override {
        const std::lock_guard lock(mutex_);
        return meta_;
    }

private:
    std::mutex mutex_;
    Bytes meta_;
};

class LoopbackNode {
public:
    explicit LoopbackNode(const std::string& name) : LoopbackNode(quick_config(name)) {}
    explicit LoopbackNode(Config config) : list_(start(std::move(config), events_)) {}

    Memberlist& list() { return list_; }
    const Memberlist& list() const { return list_; }
    Memberlist* operator->() { return &list_; }
    EventLog& events() { return *events_; }
    std::string address() const { return list_.bound_address().to_string(); }

    // Returns this node's record of `name`.
    Node find(const std::string& name) {
        for (const Node& node : list_.members()) {
            if (node.name == name) return node;
        }
        FAIL("no member " << name);
        return {};
    }

private:
    static Memberlist start(Config config, const std::shared_ptr<EventLog>& events) {
        config.on_event = [events](const Event& event) { events->add(event); };
        auto list = Memberlist::create(std::move(config));
        if (!list) FAIL(list.error().message());
        return *list;
    }

    std::shared_ptr<EventLog> events_ = std::make_shared<EventLog>();
    Memberlist list_;
};

}  // namespace memberlist::test
