#include "doctor/member_pinger.hpp"

#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>

#include "base/overloaded.hpp"
#include "node_client/endpoints.hpp"
#include "node_client/ping_padding.hpp"
#include "node_client/source_names.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {

namespace {

using Answerer = PingLog::Answerer;

constexpr std::size_t accusations_max = 10'000;
constexpr std::size_t name_bytes_max = 512;  // No member has a longer name.

// The source of our pings. It has no address, so the answer goes to where the packet came from,
// which also works behind address translation. Go needs the name if it has RequireNodeNames.
constexpr wire::Source doctor{.address = {}, .port = 0, .name = doctor_source_name};

Bytes encode_ping(std::uint32_t seq_no, std::string_view node, const wire::Source& answer_to = doctor) {
    Bytes message;
    wire::encode(wire::Ping{seq_no, node, answer_to}, message);
    return message;
}

Bytes encode_indirect_ping(std::uint32_t seq_no, const SocketAddress& target, std::string_view node) {
    Bytes message;
    wire::encode(wire::IndirectPing{.seq_no = seq_no,
                                    .target = target.ip.wire_bytes(),
                                    .port = target.port,
                                    .node = node,
                                    .wants_nack = false,
                                    .source = doctor},
                 message);
    return message;
}

}  // namespace

Duration wait_after_attempt(std::uint32_t attempt, std::uint32_t attempts, Duration round_trip,
                            Duration timeout) {
    const Duration head_start = std::min(round_trip, timeout / 2);
    const Duration interval = (timeout - head_start) / attempts;
    return attempt == 0 ? head_start + interval : interval;
}

MemberPinger::MemberPinger(asio::io_context& io, const Settings& settings, const ObservedMember& member)
    : io_(io), settings_(settings), member_(member) {
    auto opened = PacketSocket::open(
        io, settings.frame, member.address,
        {.on_message = [this](const wire::PacketMessage& message, const SocketAddress&) { take(message); }},
        settings.route);
    if (!opened) return;
    socket_ = std::move(*opened);
    own_ = socket_->address();
}

asio::awaitable<bool> MemberPinger::ping(std::string_view node, OnLate on_late) {
    return ask({.message = [node](std::uint32_t seq_no) { return encode_ping(seq_no, node); },
                .on_late = std::move(on_late)});
}

asio::awaitable<bool> MemberPinger::ping_with(std::size_t packet_bytes, std::uint32_t attempts) {
    const auto message = [this, packet_bytes](std::uint32_t seq_no) {
        return pad_ping(encode_ping(seq_no, member_.name), packet_bytes, settings_.frame);
    };
    return ask({.message = message, .attempts = attempts});
}

asio::awaitable<bool> MemberPinger::reaches(const ObservedMember& target, std::uint32_t attempts,
                                            OnLate on_late) {
    return ask_to_ping(target.address, target.name, attempts, std::move(on_late));
}

asio::awaitable<bool> MemberPinger::ask_to_ping(const SocketAddress& target, std::string_view name,
                                                std::uint32_t attempts, OnLate on_late) {
    const auto message = [target, name](std::uint32_t seq_no) {
        return encode_indirect_ping(seq_no, target, name);
    };
    return ask({.message = message,
                .answerer = Answerer::member_and_other,
                .attempts = attempts,
                .on_late = std::move(on_late)});
}

asio::awaitable<std::optional<bool>> MemberPinger::hears(MemberPinger& sender) {
    const std::string name = "memberlist-doctor-" + std::to_string(++last_name_);
    bool has_pinged = false;
    expected_pings_[name] = [&](std::uint32_t expected) {
        has_pinged = true;
        if (!sender.socket_) return;
        const wire::Source answer_to{member_.address.ip.wire_bytes(), member_.address.port, doctor.name};
        const auto packet = sender.socket_->pack(encode_ping(expected, sender.member_.name, answer_to));
        if (packet) sender.socket_->send(*packet, sender.member_.address);
    };
    auto question = ask_to_ping(own_, name, PingLog::attempts_max, {});
    const bool is_heard = co_await std::move(question);
    expected_pings_.erase(name);
    if (!has_pinged) co_return std::nullopt;
    co_return is_heard;
}

asio::awaitable<bool> MemberPinger::dials_back() {
    if (settings_.route.framing == transports::Framing::alertmanager) return accept_and_hang_up();
    return ping(member_.name);
}

// Tests whether an Alertmanager can dial us, and hangs up before the TLS handshake. Alertmanager
// would keep a connection whose handshake has succeeded, even after we have closed it.
asio::awaitable<bool> MemberPinger::accept_and_hang_up() {
    if (!socket_) co_return false;
    const auto acceptor = std::make_shared<asio::ip::tcp::acceptor>(
        io_, asio::ip::tcp::endpoint(tcp_endpoint(own_).address(), 0));
    const wire::Source answer_to{own_.ip.wire_bytes(), acceptor->local_endpoint().port(), doctor.name};
    const auto packet = socket_->pack(encode_ping(1, member_.name, answer_to));
    if (packet) socket_->send(*packet, member_.address);
    asio::steady_timer deadline(io_, settings_.timeout);
    deadline.async_wait([acceptor](std::error_code error) { acceptor->close(error); });
    asio::ip::tcp::socket accepted(io_);
    std::error_code error;
    co_await acceptor->async_accept(accepted, asio::redirect_error(asio::use_awaitable, error));
    co_return !error;
}

asio::awaitable<bool> MemberPinger::ask(Question question) {
    if (!socket_) co_return false;
    const std::uint32_t number = log_.open(question.answerer);
    Waiting waiting{asio::steady_timer(io_)};
    waiting_[number] = &waiting;
    // With another transport than UDP, each packet can stall the member
    // (node_client/packet_socket.hpp).
    const std::uint32_t attempts = settings_.route.framing ? 1 : question.attempts;
    const Duration round_trip = (question.answerer == Answerer::member ? 1 : 2) * log_.fastest_answer();
    for (std::uint32_t attempt = 0; attempt < attempts && !waiting.is_answered; ++attempt) {
        const std::uint32_t seq_no = log_.on_sent(number, std::chrono::steady_clock::now());
        // An error, for example that the packet is too large, counts as a lost packet.
        if (const auto packet = socket_->pack(question.message(seq_no)))
            socket_->send(*packet, member_.address);
        waiting.timer.expires_after(wait_after_attempt(attempt, attempts, round_trip, settings_.timeout));
        std::error_code canceled;
        co_await waiting.timer.async_wait(asio::redirect_error(asio::use_awaitable, canceled));
    }
    waiting_.erase(number);
    if (!waiting.is_answered && question.on_late) on_late_[number] = std::move(question.on_late);
    co_return waiting.is_answered;
}

void MemberPinger::take(const wire::PacketMessage& message) {
    std::visit(Overloaded{
                   [&](const wire::Ack& ack) { take_answer(ack.seq_no); },
                   [&](const wire::Ping& ping) {
                       const auto expected = expected_pings_.find(ping.node);
                       if (expected != expected_pings_.end()) expected->second(ping.seq_no);
                   },
                   [&](const wire::Suspect& suspect) {
                       note({std::string(suspect.from), std::string(suspect.node), suspect.incarnation});
                   },
                   [&](const wire::Dead& dead) {
                       note({std::string(dead.from), std::string(dead.node), dead.incarnation});
                   },
                   [](const auto&) {},
               },
               message);
}

void MemberPinger::take_answer(std::uint32_t seq_no) {
    const auto number = log_.on_answer(seq_no, std::chrono::steady_clock::now());
    if (!number) return;
    if (const auto waiting = waiting_.find(*number); waiting != waiting_.end()) {
        waiting->second->is_answered = true;
        waiting->second->timer.cancel();
    } else if (const auto on_late = on_late_.find(*number); on_late != on_late_.end()) {
        on_late->second();
    }
}

void MemberPinger::note(const Accusation& accusation) {
    if (accusation.from.size() > name_bytes_max || accusation.node.size() > name_bytes_max) return;
    if (settings_.accusations.size() < accusations_max) settings_.accusations.insert(accusation);
}

}  // namespace memberlist::tools
