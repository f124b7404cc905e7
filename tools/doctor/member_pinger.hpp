// MemberPinger sends the doctor's pings, direct and indirect, to one member, from a socket of its
// own. Each such test is called a question.
//
// Over UDP, each question is repeated before it counts as unanswered, so that lost packets do not
// pass for a firewall. A later answer still counts in log(), as long as `io` runs. Answers carry
// gossip; the suspicions in it are collected. Nothing that is sent changes the cluster.
// Single-threaded: everything happens on the thread that runs `io`.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <functional>
#include <map>

#include "doctor/observations.hpp"
#include "doctor/ping_log.hpp"
#include "node_client/packet_socket.hpp"

namespace memberlist::tools {

// How long to wait for an answer after an attempt; the first one has the number 0. The attempts
// share `timeout`. The first also gets the usual `round_trip`, so that a distant member gets no
// repetition unless a packet is lost.
Duration wait_after_attempt(std::uint32_t attempt, std::uint32_t attempts, Duration round_trip,
                            Duration timeout);

class MemberPinger {
public:
    struct Settings {
        const frame::FrameConfig& frame;
        Duration timeout;  ///< The time for all attempts of one question together.
        std::set<Accusation>& accusations;
        transports::Route route = {};
    };

    // Called if an answer arrives after its question has timed out.
    using OnLate = std::function<void()>;

    // What `settings` refers to, `io` and `member` must outlive the pinger.
    MemberPinger(asio::io_context& io, const Settings& settings, const ObservedMember& member);
    MemberPinger(const MemberPinger&) = delete;
    MemberPinger& operator=(const MemberPinger&) = delete;

    // The address from which our packets leave. Absent if this host has no route to the member.
    std::optional<IpAddress> own_ip() const { return socket_ ? std::optional(own_.ip) : std::nullopt; }
    const PingLog& log() const { return log_; }
    // Whether a node at the member's address answers a ping for the name `node`. With an empty
    // name, any node answers.
    asio::awaitable<bool> ping(std::string_view node, OnLate on_late = {});
    // Whether the member answers a ping in a packet of this size, at least 256 bytes.
    asio::awaitable<bool> ping_with(std::size_t packet_bytes, std::uint32_t attempts);
    // Whether the member gets an answer when it pings `target` for us.
    asio::awaitable<bool> reaches(const ObservedMember& target, std::uint32_t attempts, OnLate on_late);
    // Whether a packet from `sender` arrives at the member. The member is asked to ping us. We then
    // ping `sender` with the same sequence number and the member as the reply address, so that
    // `sender` acknowledges in our place. Absent if the ping does not arrive here, for example
    // because of address translation.
    asio::awaitable<std::optional<bool>> hears(MemberPinger& sender);
    // For transports without UDP: sends one packet, and returns whether the member connects to us
    // to answer it.
    asio::awaitable<bool> dials_back();

private:
    struct Question {
        std::function<Bytes(std::uint32_t seq_no)> message;
        PingLog::Answerer answerer = PingLog::Answerer::member;
        std::uint32_t attempts = PingLog::attempts_max;
        OnLate on_late = {};
    };
    // A question that has not timed out yet.
    struct Waiting {
        asio::steady_timer timer;
        bool is_answered = false;
    };

    asio::awaitable<bool> ask(Question question);
    asio::awaitable<bool> ask_to_ping(const SocketAddress& target, std::string_view name,
                                      std::uint32_t attempts, OnLate on_late);
    asio::awaitable<bool> accept_and_hang_up();
    void take(const wire::PacketMessage& message);
    void take_answer(std::uint32_t seq_no);
    void note(const Accusation& accusation);

    asio::io_context& io_;
    const Settings settings_;
    const ObservedMember& member_;
    std::unique_ptr<PacketSocket> socket_;  // null if there is no route to the member
    SocketAddress own_;
    std::uint32_t last_name_ = 0;
    std::map<std::uint32_t, Waiting*> waiting_;  // by the question's number
    PingLog log_;
    // The callbacks for late answers, by the question's number. Only a few questions have one.
    std::map<std::uint32_t, OnLate> on_late_;
    // The pings that we have asked the member to send us, by the name that they are addressed to.
    // Each callback gets the ping's sequence number.
    std::map<std::string, std::function<void(std::uint32_t seq_no)>, std::less<>> expected_pings_;
};

}  // namespace memberlist::tools
