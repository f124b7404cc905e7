#include "doctor/stream_question.hpp"

#include <asio/redirect_error.hpp>
#include <asio/use_awaitable.hpp>

#include "node_client/alertmanager.hpp"
#include "wire/encode.hpp"

namespace memberlist::tools {

namespace {

// Stores the answer in `reply`, or returns false if it is not an answer to our question.
using TakeAnswer = bool (*)(const wire::StreamMessage& answer, StreamReply& reply);

// State shared by the waiting coroutine and the exchange's handlers, which may outlive the
// coroutine by a moment.
struct Pending {
    explicit Pending(asio::io_context& io) : done(io, asio::steady_timer::time_point::max()) {}

    void finish(StreamAnswer answer, std::string error = {}) {
        reply.answer = answer;
        reply.error = std::move(error);
        done.cancel();
    }

    asio::steady_timer done;
    bool is_connected = false;
    StreamReply reply;
};

std::optional<Listed> listed(const wire::PushNodeState& node) {
    const auto ip = IpAddress::from_bytes(node.address.bytes);
    const BytesView versions = node.versions.bytes;
    const bool is_known = node.state >= 0 && node.state <= static_cast<std::int64_t>(NodeState::left);
    if (!ip || !is_known || versions.size() < 6) return std::nullopt;
    return Listed{.address = {.ip = *ip, .port = node.port, .scope_id = 0},
                  .state = static_cast<NodeState>(node.state),
                  .incarnation = node.incarnation,
                  .versions = {versions[0], versions[1], versions[2], versions[3], versions[4], versions[5]}};
}

bool take_members(const wire::StreamMessage& answer, StreamReply& reply) {
    // An estimate of each member's bytes for field names, numbers and its address.
    constexpr std::size_t field_bytes = 100;
    const auto* const state = std::get_if<wire::PushPull>(&answer);
    if (state == nullptr) return false;
    reply.view.emplace();
    reply.is_alertmanager = is_alertmanager_state(state->user_state);
    if (auto rings = transports::read_rings(state->user_state, false)) {
        reply.rings = std::move(*rings);
    } else {
        reply.rings_error = rings.error().message();
    }
    reply.view_bytes = state->user_state.size();
    for (const wire::PushNodeState& node : state->nodes) {
        reply.view_bytes += field_bytes + node.name.size() + node.meta.bytes.size();
        if (const auto entry = listed(node)) reply.view->emplace(node.name, *entry);
    }
    return true;
}

bool take_ack(const wire::StreamMessage& answer, StreamReply&) {
    return std::holds_alternative<wire::Ack>(answer);
}

asio::awaitable<StreamReply> ask(asio::io_context& io, const frame::FrameConfig& config,
                                 std::vector<SocketAddress> addresses, Bytes message, TakeAnswer take,
                                 Duration timeout, transports::Route route) {
    const auto pending = std::make_shared<Pending>(io);
    StreamExchange::Handlers handlers;
    handlers.request = [pending, message](const SocketAddress&) {
        pending->is_connected = true;
        return message;
    };
    handlers.on_answer = [pending, take](const wire::StreamMessage& answer) {
        if (take(answer, pending->reply)) return pending->finish(StreamAnswer::understood);
        pending->finish(StreamAnswer::not_memberlist, "it sent the wrong kind of answer");
    };
    handlers.on_failure = [pending](const Error& why) {
        pending->reply.failure = why.code;
        pending->finish(stream_answer(why.code, pending->is_connected), why.message());
    };
    handlers.on_timeout = [pending] {
        pending->finish(stream_answer(Errc::timed_out, pending->is_connected), "no answer in time");
    };
    const auto exchange = std::make_shared<StreamExchange>(io, config, std::move(handlers), std::move(route));
    exchange->repeat_dials();
    exchange->start(std::move(addresses), timeout);
    std::error_code canceled;
    co_await pending->done.async_wait(asio::redirect_error(asio::use_awaitable, canceled));
    co_return std::move(pending->reply);
}

}  // namespace

asio::awaitable<StreamReply> ask_for_members(asio::io_context& io, const frame::FrameConfig& config,
                                             std::vector<SocketAddress> addresses, Duration timeout,
                                             const transports::Route& route) {
    Bytes message;
    wire::encode_push_pull_header(false, 0, 0, message);
    return ask(io, config, std::move(addresses), std::move(message), take_members, timeout, route);
}

asio::awaitable<StreamReply> ping_over_stream(asio::io_context& io, const frame::FrameConfig& config,
                                              SocketAddress address, Duration timeout,
                                              const transports::Route& route, std::string_view node) {
    Bytes message;
    wire::encode(wire::Ping{.seq_no = 1, .node = node, .source = {}}, message);
    return ask(io, config, {address}, std::move(message), take_ack, timeout, route);
}

}  // namespace memberlist::tools
