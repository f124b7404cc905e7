// The frames of a connection, and the envelopes in them. Input: a frame.
#include <algorithm>

#include "fuzz_target.hpp"
#include "support/messaging_host.hpp"

namespace memberlist::fuzz {
namespace {

using namespace messaging;

// Makes `frame` an answer to `last`.
Bytes answering(const Bytes& last, BytesView frame) {
    Bytes answer = to_bytes(frame);
    std::copy_n(last.begin() + 8, std::min<std::size_t>(8, answer.size()), answer.begin());
    return answer;
}

void check_node(BytesView frame) {
    static const Config config = [] {
        Config named;
        named.name = "a";
        return named;
    }();
    const TimePoint now(std::chrono::seconds(1));
    test::MessagingHost host;
    Context context(config, {}, host, Telemetry(Logger()));
    Messaging node(context, 1'000);
    const auto take_turn = [&] {
        while (node.deliver_next(now)) {
        }
        node.flush(now, host);
        node.advance(now);
    };

    // The same batch twice is delivered once.
    const StreamId accepted{100};
    node.inbox().on_frame(now, accepted, {}, {});
    take_turn();
    node.inbox().on_frame(now, accepted, {}, answering(host.last_frame, frame));
    take_turn();
    const std::size_t handled = host.messages + host.requests.size();
    FUZZ_CHECK(decode_batch(frame).has_value() == (host.closed == 0));
    node.inbox().on_frame(now, accepted, {}, answering(host.last_frame, frame));
    take_turn();
    FUZZ_CHECK(host.messages + host.requests.size() == handled);

    // Whatever confirms a message, its operation ends once.
    Node peer;
    peer.name = "b";
    node.send(now, {.to = peer, .message = {1}, .route = Route::stream, .operation = OpId{1}});
    take_turn();
    node.outbox().on_frame(now, StreamId{host.streams}, {});
    node.outbox().on_frame(now, StreamId{host.streams}, encode_frame(Greeting{1, 1, "b"}));
    take_turn();
    node.outbox().on_frame(now, StreamId{host.streams}, answering(host.last_frame, frame));
    take_turn();
    for (const RequestId id : host.requests) node.responder().fail(now, id, Verdict::dropped);
    node.stop();
    FUZZ_CHECK(host.finished.size() == 1 && node.responder().open_count() == 0);
}

}  // namespace

void fuzz_one(BytesView input) {
    if (const auto greeting = decode_greeting(input)) FUZZ_CHECK(are_equal(encode_frame(*greeting), input));
    if (const auto batch = decode_batch(input)) FUZZ_CHECK(are_equal(encode_frame(*batch), input));
    if (const auto confirmed = decode_confirmation(input))
        FUZZ_CHECK(are_equal(encode_frame(*confirmed), input));
    check_node(input);
}

}  // namespace memberlist::fuzz
