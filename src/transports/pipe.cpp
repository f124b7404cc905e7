#include "transports/pipe.hpp"

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/post.hpp>
#include <utility>

namespace memberlist::transports {

class Pipe::Handle final : public TransportStream {
public:
    explicit Handle(std::shared_ptr<Pipe> pipe) : pipe_(std::move(pipe)) {}
    ~Handle() override {
        is_broken_ = false;
        post(std::move(pipe_), [](Pipe& pipe) {
            if (!pipe.is_lingering_) pipe.link_->close();
        });
    }
    Handle(const Handle&) = delete;
    Handle& operator=(const Handle&) = delete;

    void write(Bytes data) override {
        post(pipe_, [bytes = std::move(data)](Pipe& pipe) mutable {
            pipe.unsent_.push_back(std::move(bytes));
            pipe.start_writing();
        });
    }
    void set_paused_by_node(bool is_paused) override {
        post(pipe_, [is_paused](Pipe& pipe) { pipe.set_paused(is_paused); });
    }
    void finish() override {
        post(pipe_, [](Pipe& pipe) {
            pipe.is_finishing_ = true;
            pipe.start_writing();
        });
    }

private:
    // Posts `task` to the transport's thread. After a lack of memory, nothing more is sent, and the
    // stream runs into its deadline.
    template <class Task>
    void post(std::shared_ptr<Pipe> pipe, Task task) {
        try {
            const asio::any_io_executor executor = pipe->executor_;
            if (!is_broken_)
                asio::post(executor,
                           [kept = std::move(pipe), run = std::move(task)]() mutable { run(*kept); });
        } catch (const std::bad_alloc&) {
            is_broken_ = true;
        }
    }

    std::shared_ptr<Pipe> pipe_;
    bool is_broken_ = false;
};

void Pipe::Group::add(const std::shared_ptr<Pipe>& pipe) {
    if (is_closed_) return pipe->link_->close();
    std::erase_if(pipes_, [](const std::weak_ptr<Pipe>& any) { return any.expired(); });
    pipes_.push_back(pipe);
}

// Keeps a finished connection open for a moment. If too many linger, closes the oldest, because it
// is the most likely to have received its TLS session ticket already.
void Pipe::Group::let_linger(const std::shared_ptr<Link>& link) {
    constexpr std::size_t lingering_max = 256;
    std::erase_if(lingering_, [](const std::weak_ptr<Link>& any) { return any.expired(); });
    if (lingering_.size() == lingering_max) {
        if (const auto oldest = lingering_.front().lock()) oldest->close();
        lingering_.erase(lingering_.begin());
    }
    lingering_.push_back(link);
    link->expire_after(linger_time_);
}

void Pipe::Group::close() {
    is_closed_ = true;
    for (const auto& any : pipes_) {
        const auto pipe = any.lock();
        if (!pipe) continue;
        const bool may_get_ticket = pipe->is_lingering_ && pipe->is_one_way_ && pipe->link_->has_tls();
        may_get_ticket ? pipe->link_->end_writing() : pipe->link_->close();
    }
}

std::unique_ptr<TransportStream> Pipe::handle() { return std::make_unique<Handle>(shared_from_this()); }

void Pipe::start_accepted(StreamPort port, Bytes first) {
    group_->add(shared_from_this());
    port_ = port;
    asio::co_spawn(executor_, read_all(shared_from_this(), std::move(port), std::move(first)),
                   asio::detached);
}

void Pipe::start_dialing(StreamPort port, const SocketAddress& to, Route route) {
    group_->add(shared_from_this());
    is_one_way_ = true;
    port_ = port;
    asio::co_spawn(executor_, dial(shared_from_this(), std::move(port), to, std::move(route)),
                   asio::detached);
}

asio::awaitable<void> Pipe::dial(std::shared_ptr<Pipe> self, StreamPort port, SocketAddress to, Route route) {
    const std::error_code error = co_await self->link_->dial_stream(to, std::move(route));
    if (error) co_return port.closed(error);
    port.connected();
    Bytes nothing_yet;
    co_await read_all(std::move(self), std::move(port), std::move(nothing_yet));
}

asio::awaitable<void> Pipe::read_all(std::shared_ptr<Pipe> self, StreamPort port, Bytes bytes) {
    std::error_code error;
    while (!error) {
        if (!bytes.empty()) self->is_one_way_ = false;
        if (!self->is_lingering_ && !port.received(bytes)) co_return self->link_->close();
        self->has_stopped_reading_ = self->is_paused_;
        if (self->is_paused_) co_return;
        // Double the size of each read. With small reads, a busy node would not receive a large
        // message before the stream's deadline.
        constexpr std::size_t piece_bytes_max = 64 * 1024;
        const std::size_t next_piece = std::min(2 * bytes.size(), piece_bytes_max);
        bytes.clear();
        bytes.reserve(next_piece);
        error = co_await self->link_->read(bytes);
    }
    error == Errc::stream_closed ? port.ended() : port.closed(error);
}

void Pipe::set_paused(bool is_paused) {
    is_paused_ = is_paused;
    if (!is_paused && std::exchange(has_stopped_reading_, false) && port_)
        asio::co_spawn(executor_, read_all(shared_from_this(), *port_, {}), asio::detached);
}

void Pipe::start_writing() {
    if (is_writing_) return;
    is_writing_ = true;
    asio::co_spawn(executor_, write_all(shared_from_this()), asio::detached);
}

asio::awaitable<void> Pipe::write_all(std::shared_ptr<Pipe> self) {
    std::error_code error;
    while (!error && !self->unsent_.empty()) {
        error = co_await self->link_->write(self->unsent_.front());
        self->unsent_.pop_front();
    }
    self->is_writing_ = false;
    if (!error && self->is_finishing_) self->linger();
    if (self->port_ && (error || self->is_finishing_)) self->port_->closed(error);
}

void Pipe::linger() {
    if (is_lingering_) return;
    // After a one-way message, let the receiver close first. Otherwise our side would enter
    // TIME_WAIT each time, and use up our ports.
    if (!is_one_way_) link_->end_writing();
    group_->let_linger(link_);
    is_lingering_ = true;
}

}  // namespace memberlist::transports
