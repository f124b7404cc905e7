#include "endpoint/streams/seed_look.hpp"

#include "endpoint/streams/push_pull_exchange.hpp"
#include "endpoint/streams/stream_handle.hpp"

namespace memberlist::endpoint {

Result<Next> SeedLook::open(StreamHandle& stream) {
    is_connected_ = true;
    joins_.on_connected(attempt_);
    stream.send_empty_state();
    return Next::listen;
}

Result<Next> SeedLook::on_message(StreamHandle&, const wire::StreamMessage& message) {
    if (auto checked = check_is_push_pull(message); !checked) return checked.error();
    check_.emplace(node_, "", attempt_.to);
    return Next::more;
}

Result<Next> SeedLook::resume(StreamHandle& stream, const wire::StreamMessage& message) {
    const auto verdict = check_->advance(std::get<wire::PushPull>(message));
    if (!verdict) return Next::more;
    joins_.on_look(attempt_, guard_.judge(stream.now(), attempt_.to, *verdict, *check_),
                   check_->lists_us_as_alive());
    return Next::finish;
}

void SeedLook::on_failure(StreamHandle& stream, const Error& error) {
    guard_.on_look_failed(attempt_.to);
    joins_.on_failure(attempt_, error,
                      is_connected_ ? explain_exchange_failure(error, stream.message_type())
                                    : explain_dial_failure(error, stream.peer()));
}

}  // namespace memberlist::endpoint
