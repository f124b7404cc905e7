// Pipe: moves the bytes of one memberlist stream between a TCP connection (Link) and the node. The
// node enforces the stream's deadlines.
#pragma once

#include <deque>
#include <vector>

#include "transports/link.hpp"

namespace memberlist::transports {

// All functions except handle() must be called on the transport's thread.
class Pipe : public std::enable_shared_from_this<Pipe> {
public:
    // The state that all Pipe objects of one transport share, so that they can be closed together.
    class Group {
    public:
        explicit Group(Duration linger_time) : linger_time_(linger_time) {}

        // Closes the links of all pipes, also of those that start later. The exception is a link
        // that may still receive a TLS session ticket. It keeps lingering, because a ticket that
        // meets a closed socket causes a reset, which could lose our last message.
        void close();

    private:
        friend class Pipe;
        void add(const std::shared_ptr<Pipe>& pipe);
        void let_linger(const std::shared_ptr<Link>& link);

        const Duration linger_time_;
        std::vector<std::weak_ptr<Pipe>> pipes_;  // some have expired
        bool is_closed_ = false;
        // Streams that the node is done with wait a moment for the peer's end, because closing
        // earlier could destroy the last bytes. Oldest first; some have ended.
        std::vector<std::weak_ptr<Link>> lingering_;
    };

    Pipe(asio::any_io_executor executor, std::shared_ptr<Link> link, std::shared_ptr<Group> group)
        : executor_(std::move(executor)), link_(std::move(link)), group_(std::move(group)) {}
    ~Pipe() = default;
    Pipe(const Pipe&) = delete;
    Pipe& operator=(const Pipe&) = delete;

    // Returns the object through which the node uses this stream. Its calls are posted to the
    // transport's thread.
    std::unique_ptr<TransportStream> handle();
    // Call exactly one of the next two functions, once: for an accepted stream, or to dial a new
    // one.
    void start_accepted(StreamPort port, Bytes first);
    void start_dialing(StreamPort port, const SocketAddress& to, Route route);

private:
    class Handle;

    static asio::awaitable<void> dial(std::shared_ptr<Pipe> self, StreamPort port, SocketAddress to,
                                      Route route);
    static asio::awaitable<void> read_all(std::shared_ptr<Pipe> self, StreamPort port, Bytes bytes);
    static asio::awaitable<void> write_all(std::shared_ptr<Pipe> self);
    void set_paused(bool is_paused);
    void start_writing();
    void linger();

    const asio::any_io_executor executor_;
    const std::shared_ptr<Link> link_;
    const std::shared_ptr<Group> group_;
    std::optional<StreamPort> port_;
    std::deque<Bytes> unsent_;
    bool is_one_way_ = false;  // we have dialed, and the peer has sent nothing
    bool is_paused_ = false;
    // read_all() has returned because the node paused the stream.
    bool has_stopped_reading_ = false;
    bool is_writing_ = false;
    bool is_finishing_ = false;
    bool is_lingering_ = false;
};

}  // namespace memberlist::transports
