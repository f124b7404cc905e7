// Guest: keeps the agent from harming the cluster of another program. It decides what to relay
// (--relay), recognizes a cluster of Alertmanagers, and logs each hint only once.
//
// Use it only on the node's thread, except for why_no_topics().
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "base/logger.hpp"
#include "memberlist/memberlist.hpp"

namespace memberlist::agent {

class Guest {
public:
    // `relays`: the value of --relay, if it was given. The node must stop before this object ends.
    Guest(std::optional<bool> relays, const Config& config)
        : relays_(relays),
          has_transport_(config.transport != nullptr),
          name_(config.name),
          log_(config.log, config.log_level, config.name) {}

    // Implements Config::relay: whether to pass on an application's gossip message.
    bool should_relay(BytesView message);
    // Implements Config::relay_state. An unknown application's state is not relayed, because it may
    // describe only its sender.
    bool should_relay_state() const {
        return relays_.value_or(true) && (has_transport_ || is_in_alertmanager_);
    }
    // Call this from Delegate::merge_remote_state(), to recognize an Alertmanager by its state.
    void on_state(BytesView state);
    // Call this from Config::on_event. The first event, this node's own join, comes before any
    // message.
    void on_event(const Memberlist& node, const Event& event);

    // Returns why the agent sends nothing on topics, or an empty text if it may.
    std::string why_no_topics() const;

private:
    void check_zone(const Node& member);
    void on_alertmanager();
    void check_name_soon(Memberlist node);
    void check_name(const Memberlist& list);

    const std::optional<bool> relays_;
    const bool has_transport_;
    const std::string name_;
    const Logger log_;
    std::optional<Memberlist> node_;
    std::atomic<bool> is_in_alertmanager_{false};
    bool has_named_option_ = false;
    bool is_name_check_due_ = false;
    bool has_warned_of_zones_ = false;
    bool has_warned_of_name_ = false;
};

}  // namespace memberlist::agent
