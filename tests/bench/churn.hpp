// Gossip about members that keep changing, and a transport that hands it to a real node.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bench/stalls.hpp"
#include "memberlist/transport.hpp"
#include "wire/encode.hpp"

namespace memberlist::bench {

// A stream on which the node answers. The answer is dropped.
class Listener final : public TransportStream {
public:
    explicit Listener(bool& is_answered) : is_answered_(is_answered) {}
    void write(Bytes) override {}
    void finish() override { is_answered_ = true; }

private:
    bool& is_answered_;
};

// Reaches nobody. The test delivers packets and streams by hand.
class Gossip final : public Transport {
public:
    Result<SocketAddress> start(const SocketAddress&, NodePort node) override {
        node_.emplace(std::move(node));
        return *SocketAddress::parse("10.255.0.1:7946");
    }
    std::error_code send_packet(const SocketAddress&, BytesView) override { return {}; }
    std::unique_ptr<TransportStream> open_stream(const SocketAddress&, StreamPort) override {
        return nullptr;
    }
    void stop() override {}

    template <class Message>
    void say(const Message& message) {
        packet_.clear();
        wire::encode(message, packet_);
        node_->received(peer_, packet_);
    }
    StreamPort open_stream_to_node() {
        return node_->accepted(peer_, std::make_unique<Listener>(is_answered_));
    }
    bool is_answered() const { return is_answered_; }

private:
    const SocketAddress peer_ = *SocketAddress::parse("10.255.0.2:7946");
    std::optional<NodePort> node_;
    Bytes packet_;
    bool is_answered_ = false;
};

// Messages about members: alive, suspect, refuted, dead, rejoined.
class Churn {
public:
    Churn(Gossip& gossip, std::size_t members) : gossip_(gossip), incarnations_(members, 0) {}
    std::size_t members() const { return incarnations_.size(); }

    void join(std::size_t i) {
        const std::string name = name_of(i);
        const Bytes ip = ip_of(i);
        gossip_.say(wire::Alive{.incarnation = ++incarnations_[i],
                                .node = name,
                                .address = BytesView(ip),
                                .port = 7946,
                                .meta = BytesView(meta_),
                                .versions = BytesView(versions_)});
    }
    void change() {
        const std::size_t i = turn_ / 4 * 31 % members();
        const std::string name = name_of(i);
        switch (turn_++ % 4) {
            case 0:
                return gossip_.say(
                    wire::Suspect{.incarnation = incarnations_[i], .node = name, .from = name_of(i + 1)});
            case 2:
                return gossip_.say(
                    wire::Dead{.incarnation = incarnations_[i], .node = name, .from = name_of(i + 1)});
            default: return join(i);
        }
    }
    // After the push/pull of state().
    void kill(std::size_t i) {
        const std::string name = name_of(i);
        gossip_.say(wire::Dead{.incarnation = incarnations_[i] + 1, .node = name, .from = name_of(i + 1)});
    }
    // A push/pull with news about each member.
    Bytes state() const {
        Bytes state;
        wire::encode_push_pull_header(false, members(), 0, state);
        for (std::size_t i = 0; i < members(); ++i) {
            const std::string name = name_of(i);
            const Bytes ip = ip_of(i);
            wire::encode_push_node({.name = name,
                                    .address = BytesView(ip),
                                    .port = 7946,
                                    .meta = BytesView(meta_),
                                    .incarnation = incarnations_[i] + 1,
                                    .versions = BytesView(versions_)},
                                   state);
        }
        return state;
    }

private:
    static Bytes ip_of(std::size_t i) {
        const auto number = static_cast<std::uint32_t>(i);
        return {10, static_cast<std::uint8_t>(number >> 16), static_cast<std::uint8_t>(number >> 8),
                static_cast<std::uint8_t>(number)};
    }

    Gossip& gossip_;
    const Bytes meta_ = bench::some_meta();
    const Bytes versions_{1, 5, 2, 0, 0, 0};
    std::vector<std::uint32_t> incarnations_;
    std::size_t turn_ = 0;
};

}  // namespace memberlist::bench
