// MemberPinger: asks one member with packets, from a socket of its own.
//
// Over UDP, each question is sent three times before it counts as unanswered, so that a single lost
// packet is no finding. A later answer still counts in log(), as long as `io` runs. Answers carry
// gossip; the suspicions in it are collected. Nothing that is sent changes the cluster.
// Single-threaded: everything happens on the thread that runs `io`.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <map>

#include "doctor/observations.hpp"
#include "doctor/ping_log.hpp"
#include "probe/packet_socket.hpp"

namespace memberlist::tools {

class MemberPinger {
public:
    struct Settings {
        const frame::FrameConfig& frame;
        Duration timeout;  ///< For all attempts together.
        std::set<Accusation>& accusations;
        transports::Route route = {};
    };

    // Is called if the answer comes after the question has ended without one.
    using OnLate = std::function<void()>;

    // What `settings` refers to, `io` and `member` must outlive the pinger.
    MemberPinger(asio::io_context& io, const Settings& settings, const ObservedMember& member);
    MemberPinger(const MemberPinger&) = delete;
    MemberPinger& operator=(const MemberPinger&) = delete;

    // The address from which our packets leave. Absent if this host has no route to the member.
    std::optional<IpAddress> own_ip() const { return socket_ ? std::optional(own_.ip) : std::nullopt; }
    const PingLog& log() const { return log_; }
    // Whether a node at the member's address answers to this name. Empty: to any name.
    asio::awaitable<bool> ping(std::string_view node, OnLate on_late = {});
    // Whether the member answers a ping in a packet of this size, at least 256 bytes.
    asio::awaitable<bool> ping_with(std::size_t packet_bytes);
    // Whether the member gets an answer when it pings `target` for us.
    asio::awaitable<bool> reaches(const ObservedMember& target, OnLate on_late);
    // Whether a packet from `sender` arrives at the member. The member is asked to ping us. With
    // the number of that ping, `sender` is asked to answer it in our place. Absent if the ping does
    // not arrive here, for example because of address translation.
    asio::awaitable<std::optional<bool>> hears(MemberPinger& sender);
    // Without UDP: whether the member dials us to answer a single packet.
    asio::awaitable<bool> dials_back();

private:
    struct Question {
        asio::steady_timer timer;
        bool is_answered = false;
    };

    asio::awaitable<bool> ask(std::uint32_t seq_no, Bytes message, PingLog::Answerer answerer);
    asio::awaitable<bool> accept_and_hang_up();
    void take(const wire::PacketMessage& message);
    void take_answer(std::uint32_t seq_no);
    void note(const Accusation& accusation);

    asio::io_context& io_;
    const Settings settings_;
    const ObservedMember& member_;
    std::unique_ptr<PacketSocket> socket_;  // null if there is no route to the member
    SocketAddress own_;
    std::uint32_t last_seq_no_ = 0;
    std::map<std::uint32_t, Question*> questions_;
    PingLog log_;
    std::map<std::uint32_t, OnLate> on_late_;  // only of the few questions that have one
    // What to do with the number of a ping to this name, which the member sends us.
    std::map<std::string, std::function<void(std::uint32_t seq_no)>, std::less<>> expected_pings_;
};

}  // namespace memberlist::tools
