#include "api/open_request.hpp"

#include <algorithm>
#include <new>
#include <tuple>

#include "api/running_node.hpp"

namespace memberlist::api {

namespace {

// After an oversized reply, the handler has this long to send a smaller one.
constexpr Duration second_reply_time = std::chrono::milliseconds(100);

Error answered_already() { return {Errc::invalid_argument, "the request has been answered already"}; }

}  // namespace

OpenRequest::~OpenRequest() { give_up(); }

void OpenRequest::give_up() try {
    if (is_answered_) return;
    const char* const refusal = refusal_;
    std::ignore = refusal != nullptr ? fail(refusal) : end(messaging::StatusCode::dropped, {});
} catch (const std::bad_alloc&) {  // Without memory for an answer, the caller times out.
}

Result<void> OpenRequest::reply(BytesView answer) {
    const auto node = node_.lock();
    if (node == nullptr) return Errc::shutting_down;
    Messenger& messenger = node->messenger();
    auto prepared = messenger.prepare(
        {sender_.name, topic_, answer, mode_, no_timeout, {messaging::CallPart::reply, id_.call}, &sender_});
    if (!prepared) {
        on_reply_refused(*node, prepared.error());
        return prepared.error();
    }
    if (is_answered_.exchange(true)) return answered_already();
    messenger.submit([&messenger, id = id_, reply = std::move(*prepared)](TimePoint now) mutable {
        messenger.core().responder().answer(now, id, std::move(reply));
    });
    return {};
}

std::optional<Duration> OpenRequest::time_left() const {
    if (!deadline_) return std::nullopt;
    const auto node = node_.lock();
    return node == nullptr ? Duration::zero() : std::max(*deadline_ - node->engine().now(), Duration::zero());
}

void OpenRequest::on_reply_refused(RunningNode& node, const Error& why) {
    if (why.code == Errc::limit_exceeded) refusal_ = "the reply was not sent, because too many messages wait";
    if (why.code != Errc::message_too_large) return;
    refusal_ = "the reply is too large";
    node.begin({}, endpoint::Timer{second_reply_time},
               [weak = weak_from_this()](std::error_code, const endpoint::Finish&) {
                   if (const auto self = weak.lock()) self->give_up();
               });
}

Result<void> OpenRequest::end(messaging::StatusCode status, std::string_view text) {
    const auto node = node_.lock();
    if (node == nullptr) return Errc::shutting_down;
    if (auto running = node->check_running(); !running) return running;
    if (is_answered_.exchange(true)) return answered_already();
    Messenger& messenger = node->messenger();
    messenger.submit([&messenger, id = id_, status,
                      cut = std::string(text.substr(0, messaging::failure_text_bytes_max))](TimePoint now) {
        messenger.core().responder().fail(now, id, status, cut);
    });
    return {};
}

}  // namespace memberlist::api
