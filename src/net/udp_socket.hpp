// UdpSocket: sends and receives the node's datagrams. Reads a bounded number of batches per turn
// when Asio reports the socket readable; writes at once or not at all.
//
// Lives on one strand. Reports nothing after close(). Handlers still held by Asio keep this object
// alive, but not its observer.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "base/counters.hpp"
#include "base/logger.hpp"
#include "base/rate_limit.hpp"
#include "net/datagram_batch.hpp"
#include "net/strand.hpp"

namespace memberlist::net {

// Explains why a socket bound to `bound` cannot send to `to`, if that is because one address is
// IPv4 and the other IPv6. Otherwise returns an empty text.
std::string explain_other_family(const IpAddress& bound, const IpAddress& to, const std::error_code& error);

class UdpSocket : public std::enable_shared_from_this<UdpSocket> {
public:
    struct Observer {
        virtual ~Observer() = default;
        // The views are valid only during the call.
        virtual void on_datagrams(std::span<const InboundDatagram> datagrams) = 0;
        // A datagram to `to` has met a closed port. Called only after report_refusals().
        virtual void on_refused(const SocketAddress& /*to*/) {}
    };

    // `bound` must be bound. `observer` must stay valid until close().
    UdpSocket(Socket bound, Observer& observer, Logger log);

    // From now on, reports the datagrams that meet a closed port, where the system can.
    void report_refusals();
    void start();
    // Sends without waiting. A full send buffer drops the rest, as a network would. Destinations
    // that the system refuses are appended to `refused`.
    void send(std::span<const OutboundDatagram> datagrams, std::vector<SocketAddress>& refused,
              Counters& counters);
    // Whether datagrams wait in the socket. Asks the system, without blocking.
    bool has_unread() const;
    void close();

private:
    void grow_buffer(int option, const std::string& name);
    void report_full(std::size_t dropped);
    void wait_for_datagrams();
    void on_ready(std::error_code error);
    std::error_code take_turn();
    void take_errors();
    SendResult send_some(std::span<const OutboundDatagram> datagrams);
    void warn_of_overflow();
    void warn_of_failure(const SocketAddress& to, const std::error_code& error);

    Socket socket_;
    Observer& observer_;
    Logger log_;
    int family_;
    bool queues_errors_ = false;
    // We have already warned that an address of the other IP family cannot be reached.
    bool has_met_other_family_ = false;
    // The system's count of the datagrams that the receive buffer has lost: as we last read it, and
    // as we last warned of it.
    std::uint32_t lost_ = 0;
    std::uint32_t lost_reported_ = 0;
    RateLimit overflow_warnings_{1, std::chrono::minutes(1)};
    RateLimit full_warnings_{1, std::chrono::minutes(1)};
    RateLimit failure_warnings_{1, std::chrono::minutes(1)};
    StandingOperation waiting_;
    ReceiveBatch batch_;
};

}  // namespace memberlist::net
