// The Transport behind make_transport(): Inbound, Outbound and the pipes on a thread of their own.
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <atomic>
#include <functional>
#include <thread>
#include <utility>

#include "base/start_thread.hpp"
#include "transports/framing.hpp"
#include "transports/inbound.hpp"
#include "transports/outbound.hpp"
#include "transports/pipe.hpp"

namespace memberlist::transports {

namespace {

Result<void> check_limits(const TransportLimits& limits) {
    if (limits.connections > 0 && limits.connections_per_source > 0 && limits.held_bytes > 0 &&
        limits.timeout > Duration::zero())
        return {};
    return Error{Errc::invalid_argument, "all limits of the transport must be positive"};
}

// All that exists from start() to stop().
class RunningTransport {
public:
    RunningTransport(Channel channel, NodePort node) : node_(std::move(node)), channel_(std::move(channel)) {
        channel_.packet_bytes_max = node_.packet_bytes_max();
        channel_.on_drop = [this](const SocketAddress& peer, const Error& why) { node_.dropped(peer, why); };
    }
    ~RunningTransport() {
        io_.stop();
        if (thread_.joinable()) thread_.join();
    }
    RunningTransport(const RunningTransport&) = delete;
    RunningTransport& operator=(const RunningTransport&) = delete;

    Result<SocketAddress> start(const SocketAddress& wanted) {
        channel_.source = wanted.ip;
        outbound_ = std::make_shared<Outbound>(io_.get_executor(), channel_);
        auto inbound = Inbound::open(io_.get_executor(), wanted, channel_,
                                     {.on_packet = [this](const SocketAddress& from,
                                                          BytesView packet) { node_.received(from, packet); },
                                      .on_stream = std::bind_front(&RunningTransport::on_stream, this)});
        if (!inbound) return inbound.error();
        inbound_ = std::move(*inbound);
        thread_ = start_thread("transport", [this] { run(); });
        return inbound_->address();
    }

    std::error_code send_packet(const SocketAddress& to, BytesView packet) {
        if (std::cmp_greater(posted_bytes_.load(), channel_.limits.held_bytes))
            return std::make_error_code(std::errc::no_buffer_space);
        if (!advertised_) advertised_ = node_.advertised();
        auto frame = packet_frame(channel_.framing, advertised_.value_or(inbound_->address()), packet);
        if (!frame) return frame.error().code;
        const std::size_t size = frame->size();
        asio::post(io_, [this, to, bytes = std::move(*frame)]() mutable {
            posted_bytes_ -= static_cast<std::int64_t>(bytes.size());
            outbound_->send(to, std::move(bytes));
        });
        posted_bytes_ += static_cast<std::int64_t>(size);
        return {};
    }

    std::unique_ptr<TransportStream> open_stream(const SocketAddress& to, const StreamPort& port) {
        auto pipe = pipe_for(std::make_shared<Link>(io_.get_executor()));
        auto handle = pipe->handle();
        asio::post(io_, [this, to, port, dialed = std::move(pipe)] {
            dialed->start_dialing(port, to, {channel_.framing, channel_.tls});
        });
        return handle;
    }

private:
    std::shared_ptr<Pipe> pipe_for(std::shared_ptr<Link> link) {
        return std::make_shared<Pipe>(io_.get_executor(), std::move(link), lingering_);
    }

    void on_stream(const SocketAddress& from, std::shared_ptr<Link> link, Bytes first) {
        const auto pipe = pipe_for(std::move(link));
        pipe->start_accepted(node_.accepted(from, pipe->handle()), std::move(first));
    }

    void run() {
        while (!io_.stopped()) without_dying([&] { io_.run(); });
        // dskit logs a warning for a connection that ends early, so the last packets may finish.
        const auto end = std::chrono::steady_clock::now() + std::chrono::milliseconds(250);
        io_.restart();
        without_dying([&] {
            inbound_->close();
            while (std::chrono::steady_clock::now() < end && io_.poll_one() > 0) continue;
            while (!outbound_->is_idle() && io_.run_one_until(end) > 0) continue;
        });
    }

    // A lack of memory costs the connection that it hits.
    template <class Work>
    static void without_dying(Work work) {
        try {
            work();
        } catch (const std::bad_alloc&) {
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        }
    }

    NodePort node_;
    Channel channel_;
    std::optional<SocketAddress> advertised_;     // the node's thread only
    std::atomic<std::int64_t> posted_bytes_ = 0;  // of packets that Outbound has yet to see
    const std::shared_ptr<Pipe::Lingering> lingering_ = std::make_shared<Pipe::Lingering>();
    asio::io_context io_{1};
    std::shared_ptr<Inbound> inbound_;
    std::shared_ptr<Outbound> outbound_;
    std::thread thread_;
};

class TcpTransport final : public Transport {
public:
    explicit TcpTransport(Channel channel) : channel_(std::move(channel)) {}

    Result<SocketAddress> start(const SocketAddress& wanted, NodePort node) override {
        if (auto checked = check_limits(channel_.limits); !checked) return checked.error();
        if (auto framed = packet_frame(channel_.framing, wanted, {}); !framed) return framed.error();
        if (is_used_.exchange(true))
            return Error{Errc::invalid_argument, "each node needs a transport of its own"};
        Result<SocketAddress> bound = Errc::bind_failed;
        try {
            auto running = std::make_unique<RunningTransport>(channel_, std::move(node));
            bound = running->start(wanted);
            if (bound) running_ = std::move(running);
        } catch (const std::system_error& lack) {  // of descriptors or threads
            bound = Error{lack.code()};
        } catch (const std::bad_alloc&) {
            bound = Error{std::make_error_code(std::errc::not_enough_memory)};
        }
        is_used_ = bound.has_value();
        return bound;
    }

    std::error_code send_packet(const SocketAddress& to, BytesView packet) override {
        try {
            return running_->send_packet(to, packet);
        } catch (const std::bad_alloc&) {
            return std::make_error_code(std::errc::no_buffer_space);
        }
    }

    std::unique_ptr<TransportStream> open_stream(const SocketAddress& to, StreamPort port) override {
        try {
            return running_->open_stream(to, port);
        } catch (const std::bad_alloc&) {
            return nullptr;
        }
    }

    void stop() override { running_.reset(); }

private:
    const Channel channel_;
    std::atomic<bool> is_used_ = false;
    std::unique_ptr<RunningTransport> running_;
};

}  // namespace

std::shared_ptr<Transport> make_transport(Framing framing, std::shared_ptr<Tls> tls,
                                          const TransportLimits& limits) {
    return std::make_shared<TcpTransport>(
        Channel{.framing = framing, .tls = std::move(tls), .limits = limits});
}

}  // namespace memberlist::transports
