#include "net/direct_sender.hpp"

#include <algorithm>
#include <asio/generic/stream_protocol.hpp>
#include <asio/io_context.hpp>
#include <asio/write.hpp>
#include <limits>
#include <new>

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

// So many contexts are kept for later calls. Each has three descriptors, and opening them costs as
// much as sending a small message.
constexpr std::size_t spare_contexts_max = 4;

// How long a written socket waits for its receiver to close: usually, and if its place is needed.
constexpr Duration written_time_max = std::chrono::seconds(2);
constexpr Duration written_time_min = std::chrono::milliseconds(500);

}  // namespace

// The event loop in which one caller waits.
class DirectSender::Context : public asio::io_context {
public:
    Context() : io_context(1) {}
};

// A socket of the system, which the child of a fork does not keep open.
class DirectSender::OpenSocket {
public:
    // The last argument holds off forks until the socket is listed.
    explicit OpenSocket(int family_, const NoForks& = {})
        : family(family_), handle(os::open_socket(family, SOCK_STREAM)) {
        if (handle == os::no_socket) throw std::system_error(os::last_socket_error());
        closed_in_children_.set(handle);
    }
    ~OpenSocket() {
        const NoForks no_forks;
        if (handle != os::no_socket) os::close_socket(release());
    }
    OpenSocket(const OpenSocket&) = delete;
    OpenSocket& operator=(const OpenSocket&) = delete;

    os::Socket release() {
        closed_in_children_.reset();
        return std::exchange(handle, os::no_socket);
    }

    const int family;
    os::Socket handle;
    TimePoint written{};

private:
    ClosedInChildren closed_in_children_;
};

// One call of send(). Its destructor gives the sender the call's counts, context and socket.
class DirectSender::Call {
public:
    // `context` is in the sender's `in_use_`.
    Call(DirectSender& sender, std::list<Context>::iterator context, TimePoint end)
        : sender_(sender), context_(context), end_(end) {}
    ~Call();
    Call(const Call&) = delete;
    Call& operator=(const Call&) = delete;

    Result<Bytes> frame(BytesView payload);
    // Throws std::system_error if the process has no descriptor left.
    Result<void> deliver(const SocketAddress& to, BytesView framed);

private:
    using Stream = asio::generic::stream_protocol::socket;

    Result<void> dial_and_write(Stream& stream, const os::RawAddress& to, BytesView framed);
    Error interruption() const { return context_->stopped() ? Errc::shutting_down : Errc::timed_out; }

    DirectSender& sender_;
    const std::list<Context>::iterator context_;
    const TimePoint end_;
    Counts counts_{.messages = 1};
    std::list<OpenSocket> socket_;  // at most one; a list, so that handing it on cannot fail
    // If so, the context has no handler left that refers to this call, and the socket may linger.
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
        if (context_->stopped() || steady_now() >= end_) return interruption();
    }
}

Result<void> DirectSender::Call::deliver(const SocketAddress& to, BytesView framed) {
    ++counts_.dials;
    OpenSocket& socket = socket_.emplace_back(os::address_family(to.ip));
    const auto raw = os::to_raw(to, socket.family);
    MEMBERLIST_ASSERT(raw.has_value());
    // Asio only borrows the socket. If it cannot give it back, as on old versions of Windows, it
    // closes the socket itself.
    const auto take_back = [&](Stream* lent) {
        std::error_code failed;
        lent->release(failed);
        if (!failed) return;
        socket.release();
        socket_.clear();
    };
    Stream stream(*context_, {socket.family, IPPROTO_TCP}, socket.handle);
    const std::unique_ptr<Stream, decltype(take_back)> at_end(&stream, take_back);
    return dial_and_write(stream, *raw, framed);
}

Result<void> DirectSender::Call::dial_and_write(Stream& stream, const os::RawAddress& to, BytesView framed) {
    const Duration timeout = sender_.config_.streams.timeout;
    TimePoint due = std::min(end_, steady_now() + timeout);
    std::optional<std::error_code> outcome;
    const auto on_connect = [&](std::error_code error) {
        if (error) {
            outcome = error;
            return;
        }
        due = std::min(end_, steady_now() + 2 * timeout);
        // Go's metric of sent bytes leaves out the label header.
        counts_.bytes = framed.size() - wire::label_overhead(sender_.config_.frame.label);
        os::set_option(stream.native_handle(), IPPROTO_TCP, TCP_NODELAY, 1);
        // By default, Asio would make one call of the system for each 64 KiB.
        const auto all_at_once = [](std::error_code failed, std::size_t) {
            return failed ? 0 : std::numeric_limits<std::size_t>::max();
        };
        asio::async_write(stream, asio::const_buffer(framed.data(), framed.size()), all_at_once,
                          [&](std::error_code failed, std::size_t) { outcome = failed; });
    };
    stream.async_connect({&to.storage, static_cast<std::size_t>(to.size), IPPROTO_TCP}, on_connect);
    while (!outcome) {
        if (context_->run_one_for(due - steady_now()) == 0) return interruption();
    }
    if (*outcome) return Error(os::socket_error(outcome->value()));
    is_written_ = true;
    return {};
}

DirectSender::Call::~Call() {
    if (!is_written_) socket_.clear();
    for (OpenSocket& socket : socket_) socket.written = steady_now();
    std::unique_lock lock(sender_.mutex_);
    for (const auto count : {&Counts::messages, &Counts::dials, &Counts::encryptions, &Counts::bytes})
        sender_.total_.*count += counts_.*count;
    sender_.written_.splice(sender_.written_.end(), socket_);
    if (sender_.written_.size() > sender_.written_max_) sender_.written_.pop_front();
    if (is_written_ && sender_.spare_.size() < spare_contexts_max) {
        sender_.spare_.splice(sender_.spare_.begin(), sender_.in_use_, context_);
    } else {
        sender_.in_use_.erase(context_);
    }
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
    wait_for_receivers(lock, began + (end - began) / 2);
    if (is_stopped_) return Errc::shutting_down;
    if (auto checked = endpoint::check_timeout(timeout); !checked) return checked;
    if (auto checked = endpoint::SendReliable::check(config_, to, payload.size()); !checked) return checked;
    if (spare_.empty()) spare_.emplace_back();
    in_use_.splice(in_use_.begin(), spare_, spare_.begin());
    in_use_.front().restart();
    const auto context = in_use_.begin();
    lock.unlock();

    Call call(*this, context, end);
    Result<Bytes> framed = call.frame(payload);
    if (!framed) return framed.error();
    Result<void> delivered = call.deliver(to.address, *framed);
    config_.frame.buffers.give_back(*framed);
    return delivered;
} catch (const std::system_error& error) {
    return Error(os::socket_error(error.code().value()));
} catch (const std::bad_alloc&) {
    return Errc::limit_exceeded;
}

// Waits until there is a place for one more written socket, or the oldest has had its time. A
// caller that outran its receiver would otherwise close most sockets first, and use up the host's
// ports.
void DirectSender::wait_for_receivers(std::unique_lock<Mutex>& lock, TimePoint end) {
    const auto is_full = [this] {
        return !written_.empty() && written_.size() + in_use_.size() >= written_max_;
    };
    while (is_full()) {
        close_finished();
        if (!is_full() || steady_now() >= std::min(end, written_.front().written + written_time_min)) return;
        if (changed_.wait_for(lock, std::chrono::milliseconds(1), [this] { return is_stopped_; })) return;
    }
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
    for (Context& context : in_use_) context.stop();
    changed_.wait(lock, [this] { return in_use_.empty(); });
    spare_.clear();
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
