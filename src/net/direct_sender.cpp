#include "net/direct_sender.hpp"

#include <algorithm>
#include <new>
#include <set>

#include "base/assert.hpp"
#include "base/counters.hpp"
#include "base/deadline.hpp"
#include "endpoint/operation.hpp"
#include "frame/stream_writer.hpp"
#include "net/steady_now.hpp"
#include "os/raw_address.hpp"
#include "security/system_entropy.hpp"
#include "wire/encode.hpp"
#include "wire/label.hpp"

namespace memberlist::net {

namespace {

// A shutdown interrupts a waiting call at once, but some systems cannot interrupt a dial.
constexpr Duration longest_poll = std::chrono::milliseconds(250);

// How long a written socket waits for its receiver to close: usually, and if its place is needed.
constexpr Duration written_time_max = std::chrono::seconds(2);
constexpr Duration written_time_min = std::chrono::milliseconds(500);

}  // namespace

// A socket of the system, which the child of a fork does not keep open.
class DirectSender::OpenSocket {
public:
    // The last argument holds off forks until the socket is listed.
    explicit OpenSocket(const SocketAddress& to_, const NoForks& = {})
        : to(to_), family(os::address_family(to.ip)), handle(os::open_socket(family, SOCK_STREAM)) {
        if (handle == os::no_socket) throw std::system_error(os::last_socket_error());
        closed_in_children_.set(handle);
    }
    ~OpenSocket() {
        const NoForks no_forks;
        closed_in_children_.reset();
        os::close_socket(handle);
    }
    OpenSocket(const OpenSocket&) = delete;
    OpenSocket& operator=(const OpenSocket&) = delete;

    const SocketAddress to;
    const int family;
    const os::Socket handle;
    TimePoint written{};

private:
    ClosedInChildren closed_in_children_;
};

// One call of send(). Its destructor gives the sender the call's counts and socket.
class DirectSender::Call {
public:
    // `socket` is in the sender's `in_use_`.
    Call(DirectSender& sender, std::list<OpenSocket>::iterator socket, TimePoint end)
        : sender_(sender), socket_(socket), end_(end) {}
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    Result<Bytes> frame(BytesView payload);
    Result<void> dial();
    Result<void> write(BytesView framed);

private:
    Result<void> await_room(TimePoint due) const;
    Error interruption() const { return sender_.is_stopped_ ? Errc::shutting_down : Errc::timed_out; }
    // A shutdown breaks the connection, so it is the cause of any error.
    Error failure(std::error_code code) const { return sender_.is_stopped_ ? interruption() : code; }

    DirectSender& sender_;
    const std::list<OpenSocket>::iterator socket_;
    const TimePoint end_;
    Counts counts_{.messages = 1};
    bool is_written_ = false;
};

// Works in slices, so that a timeout or a shutdown need not wait for a large message.
Result<Bytes> DirectSender::Call::frame(BytesView payload) {
    const frame::FrameConfig& config = sender_.config_.frame;
    security::SystemEntropy entropy;
    Counters counters;
    security::MessageCipher cipher(config.keyring, entropy, &counters);
    Bytes message = config.buffers.take(wire::user_stream_header_bytes_max + payload.size());
    wire::encode_user_stream(payload, message);
    frame::FramedMessage framed(config, cipher, std::move(message), StreamRole::dialed);
    framed.skip_futile_compression();
    while (true) {
        const Result<bool> is_complete = framed.advance();
        counts_.encryptions = counters.encryptions;
        if (!is_complete) return is_complete.error();
        if (*is_complete) return framed.take();
        if (sender_.is_stopped_ || steady_now() >= end_) return interruption();
    }
}

Result<void> DirectSender::Call::dial() {
    ++counts_.dials;
    const auto raw = os::to_raw(socket_->to, socket_->family);
    MEMBERLIST_ASSERT(raw.has_value());
    const TimePoint due = steady_now() + sender_.config_.streams.timeout;
    if (const auto error =
            os::start_connecting(socket_->handle, &raw->storage, static_cast<std::size_t>(raw->size)))
        return failure(error);
    if (auto connected = await_room(due); !connected) return connected;
    if (const auto error = os::connect_error(socket_->handle)) return failure(error);
    return {};
}

Result<void> DirectSender::Call::write(BytesView framed) {
    const TimePoint due = steady_now() + 2 * sender_.config_.streams.timeout;
    // Go's metric of sent bytes leaves out the label header.
    counts_.bytes = framed.size() - wire::label_overhead(sender_.config_.frame.label);
    os::set_option(socket_->handle, IPPROTO_TCP, TCP_NODELAY, 1);
    while (true) {
        const std::ptrdiff_t sent = os::send_some(socket_->handle, framed);
        if (sent >= 0) {
            framed = framed.subspan(static_cast<std::size_t>(sent));
        } else if (const auto error = os::last_socket_error(); error != std::errc::operation_would_block) {
            return failure(error);
        }
        is_written_ = framed.empty();
        if (is_written_) return {};
        if (auto ready = await_room(due); !ready) return ready;
    }
}

Result<void> DirectSender::Call::await_room(TimePoint due) const {
    for (pollfd state{socket_->handle, POLLOUT, 0};;) {
        const Duration left = std::min(due, end_) - steady_now();
        if (sender_.is_stopped_ || left <= Duration::zero()) return interruption();
        const auto time = std::chrono::ceil<std::chrono::milliseconds>(std::min(left, longest_poll));
        const int ready = os::await_sockets({&state, 1}, time);
        if (ready > 0) return {};
        if (const auto error = os::last_socket_error(); ready < 0 && error != std::errc::interrupted)
            return failure(error);
    }
}

DirectSender::Call::~Call() {
    std::unique_lock lock(sender_.mutex_);
    for (const auto count : {&Counts::messages, &Counts::dials, &Counts::encryptions, &Counts::bytes})
        sender_.total_.*count += counts_.*count;
    if (is_written_) {
        socket_->written = steady_now();
        sender_.written_.splice(sender_.written_.end(), sender_.in_use_, socket_);
    } else {
        sender_.in_use_.erase(socket_);
    }
    if (sender_.written_.size() > sender_.written_max_) sender_.written_.pop_front();
    sender_.changed_.notify_all();
    if (std::exchange(sender_.is_tidy_up_due_, true)) return;
    try {
        sender_.ask_for_tidy_up_();
    } catch (const std::bad_alloc&) {
        sender_.is_tidy_up_due_ = false;  // the next call asks again
    }
}

DirectSender::DirectSender(endpoint::EndpointConfig config, std::size_t written_max,
                           std::function<void()> ask_for_tidy_up)
    : config_(std::move(config)), written_max_(written_max), ask_for_tidy_up_(std::move(ask_for_tidy_up)) {
    polled_.reserve(written_max);
}

DirectSender::~DirectSender() = default;

Result<void> DirectSender::send(const Node& to, BytesView payload, Duration timeout) try {
    const TimePoint began = steady_now();
    const TimePoint end = deadline_after(began, timeout).value_or(TimePoint::max());
    std::unique_lock lock(mutex_);
    wait_for_receiver(lock, to.address, began + (end - began) / 2);
    if (is_stopped_) return Errc::shutting_down;
    if (auto checked = endpoint::check_timeout(timeout); !checked) return checked;
    if (auto checked = endpoint::SendReliable::check(config_, to, payload.size()); !checked) return checked;
    const auto socket = in_use_.emplace(in_use_.end(), to.address);
    lock.unlock();

    Call call(*this, socket, end);
    Result<Bytes> framed = call.frame(payload);
    if (!framed) return framed.error();
    Result<void> delivered = call.dial();
    if (delivered) delivered = call.write(*framed);
    config_.frame.buffers.give_back(*framed);
    return delivered;
} catch (const std::system_error& error) {
    return Error(os::socket_error(error.code().value()));
} catch (const std::bad_alloc&) {
    return Errc::limit_exceeded;
}

// Waits until there is a place for one more written socket, or the receiver's oldest has had its
// time. A caller that outran its receiver would otherwise close most sockets first, and use up the
// host's ports.
void DirectSender::wait_for_receiver(std::unique_lock<Mutex>& lock, const SocketAddress& to, TimePoint end) {
    const auto is_full = [this] { return written_.size() + in_use_.size() >= written_max_; };
    while (is_full()) {
        close_finished();
        const auto since = is_full() ? backlog_since(to) : std::nullopt;
        if (!since || steady_now() >= std::min(end, *since + written_time_min)) return;
        if (changed_.wait_for(lock, std::chrono::milliseconds(1), [this] { return is_stopped_.load(); }))
            return;
    }
}

// When the receiver's oldest socket was written, if it holds at least half of an even share of the
// places. A receiver with fewer has not caused the shortage, so its callers do not wait.
std::optional<TimePoint> DirectSender::backlog_since(const SocketAddress& to) const {
    std::set<SocketAddress> receivers;
    for (const OpenSocket& socket : written_) receivers.insert(socket.to);
    const auto held = static_cast<std::size_t>(std::ranges::count(written_, to, &OpenSocket::to));
    if (held == 0 || 2 * held * receivers.size() < written_max_) return std::nullopt;
    return std::ranges::find(written_, to, &OpenSocket::to)->written;
}

// Any byte finishes a socket, too, because a receiver sends something only to refuse the message.
void DirectSender::close_finished() {
    polled_.clear();
    for (const OpenSocket& socket : written_) polled_.push_back({socket.handle, POLLIN, 0});
    const bool has_news = !polled_.empty() && os::await_sockets(polled_, {}) > 0;
    const TimePoint now = steady_now();
    auto socket = written_.begin();
    for (const pollfd& state : polled_) {
        const bool is_finished =
            (has_news && state.revents != 0) || now - socket->written >= written_time_max;
        socket = is_finished ? written_.erase(socket) : std::next(socket);
    }
}

void DirectSender::stop() {
    std::unique_lock lock(mutex_);
    is_stopped_ = true;
    for (const OpenSocket& socket : in_use_) os::interrupt(socket.handle);
    changed_.wait(lock, [this] { return in_use_.empty(); });
    written_.clear();
}

void DirectSender::add_to(Stats& stats) const {
    const std::lock_guard lock(mutex_);
    stats.user_messages_sent += total_.messages;
    stats.streams_dialed += total_.dials;
    stats.encryptions += total_.encryptions;
}

bool DirectSender::tidy_up(const Metrics& metrics) {
    std::unique_lock lock(mutex_);
    close_finished();
    const bool has_sockets = !written_.empty();
    is_tidy_up_due_ = has_sockets;
    const Counts before = std::exchange(reported_, total_);
    const Counts now = total_;
    lock.unlock();

    const auto report = [&](std::string_view metric, std::uint64_t Counts::*count) {
        if (now.*count > before.*count) metrics.count(metric, now.*count - before.*count);
    };
    report(metric_of<&Stats::user_messages_sent>, &Counts::messages);
    report(metric_of<&Stats::streams_dialed>, &Counts::dials);
    report(metric_of<&Stats::encryptions>, &Counts::encryptions);
    report("memberlist.tcp.sent", &Counts::bytes);
    return has_sockets;
}

}  // namespace memberlist::net
