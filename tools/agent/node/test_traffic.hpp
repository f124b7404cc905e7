// Implements the agent's options for testing: sends test messages periodically, and refuses joins.
#pragma once

#include <stop_token>
#include <string>

#include "memberlist/memberlist.hpp"

namespace memberlist::agent {

// Sends user messages to every other member, alternating between rounds of packets and rounds of
// streams. The payload `from NAME to PEER #ROUND via udp|tcp` tells a script from the receiver's
// events alone who sent what to whom. On streams, `on_streams` replaces it unless it is empty.
void send_messages(const std::stop_token& stop, Memberlist list, Duration every,
                   const std::string& on_streams);

// Sends on the topic "interop". Odd rounds send `topic from NAME to PEER #ROUND` to every other
// member. Even rounds broadcast `topic from NAME to all #ROUND`, replacing the previous broadcast.
void send_on_topic(const std::stop_token& stop, Memberlist list, Duration every);

// Refuses nodes that join us, nodes that we join, and members that gossip announces. Without the
// last check, a refused node would become a member through gossip. Go: a MergeDelegate and an
// AliveDelegate that return an error.
class RefuseAll final : public AdmissionPolicy {
public:
    RefuseAll(std::string own_name, std::string reason)
        : own_name_(std::move(own_name)), reason_(std::move(reason)) {}
    std::error_code on_merge(std::span<const Node>) override { return {1, reason_}; }
    std::error_code on_alive(const Node& peer) override {
        return peer.name == own_name_ ? std::error_code{} : std::error_code{1, reason_};
    }

private:
    // std::error_code has no custom text, so each reason needs its own category.
    class Reason final : public std::error_category {
    public:
        explicit Reason(std::string text) : text_(std::move(text)) {}
        const char* name() const noexcept override { return "refused by the agent"; }
        std::string message(int) const override { return text_; }

    private:
        std::string text_;
    };
    const std::string own_name_;
    const Reason reason_;
};

}  // namespace memberlist::agent
