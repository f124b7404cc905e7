#include "endpoint/streams/stream_handle.hpp"

#include "endpoint/streams/driver.hpp"
#include "wire/encode.hpp"

namespace memberlist::endpoint {

bool StreamHandle::was_joined_since_dial() const { return driver_.table_.last_join() > id_; }

void StreamHandle::note_join() { driver_.table_.note_join(id_); }

void StreamHandle::send(FunctionRef<void(Bytes&)> encode) {
    if (session_.closed) return;
    Bytes message;
    encode(message);
    session_.outgoing.emplace(driver_.config_.frame, driver_.cipher_, session_.role, std::move(message));
}

void StreamHandle::send_empty_state() {
    send([](Bytes& out) { wire::encode_push_pull_header(false, 0, 0, out); });
}

void StreamHandle::send_local_state(bool join) {
    if (session_.closed) return;
    session_.outgoing.emplace(driver_.config_.frame, driver_.cipher_, session_.role, core::LocalState(join));
}

void StreamHandle::report_kept(BytesView message) {
    out_.push(KeptReport{.id = id_,
                         .is_accepted = session_.is_accepted(),
                         .from = session_.peer,
                         .buffer = session_.reader.take_ending_with(message),
                         .message_bytes = message.size(),
                         .written_bytes = session_.written_bytes});
}

void StreamHandle::renew_deadline() {
    driver_.table_.renew_deadline(id_, now_ + driver_.config_.streams.timeout);
}

}  // namespace memberlist::endpoint
