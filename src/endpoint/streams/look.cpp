#include "endpoint/streams/look.hpp"

#include "endpoint/streams/push_pull_exchange.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> Look::open(StreamHandle& stream) {
    is_connected_ = true;
    stream.send_empty_state();
    return Next::listen;
}

Result<Next> Look::on_message(StreamHandle& stream, const wire::StreamMessage& message) {
    if (auto checked = check_is_push_pull(message); !checked) return checked.error();
    check_.emplace(swim_.state(), stream.name(), stream.peer());
    return Next::more;
}

Result<Next> Look::resume(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto verdict = check_->advance(std::get<wire::PushPull>(message));
    if (!verdict) return Next::more;
    swim_.on_look(stream.peer(), stream.name(), *verdict, effects_);
    return Next::finish;
}

void Look::on_failure(StreamHandle& stream, const Error& error) {
    swim_.state().log.debug("Failed to look who lives at {address}: {error}",
                            {{"address", stream.peer()}, {"error", error}});
    const bool is_refused =
        is_connected_ && error.code != Errc::timed_out && error.code != Errc::limit_exceeded;
    swim_.on_look(stream.peer(), stream.name(),
                  is_refused ? core::LookVerdict::refused : core::LookVerdict::no_answer, effects_);
}

}  // namespace memberlist::endpoint
