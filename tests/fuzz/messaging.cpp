// The frames of a connection, and the envelopes in them. Input: a frame, or a preface.
#include <algorithm>

#include "fuzz_target.hpp"
#include "support/messaging_host.hpp"

namespace memberlist::fuzz {
namespace {

using namespace messaging;

// Makes `frame` an answer to `last`. A batch inverts the token that it returns.
Bytes answering(const Bytes& last, BytesView frame, bool is_batch = false) {
    Bytes answer = to_bytes(frame);
    for (std::size_t i = 0; i < std::min<std::size_t>(8, answer.size()); ++i)
        answer[i] = static_cast<std::uint8_t>(is_batch ? ~last[8 + i] : last[8 + i]);
    return answer;
}

void check_node(BytesView frame, const std::optional<Batch>& batch) {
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
        node.flush(now, host);  // A confirmation may have waited for an answer.
        node.advance(now);
    };

    // The same batch twice is delivered once.
    const StreamId accepted{100};
    node.inbox().on_frame(now, accepted, {}, {});
    take_turn();
    node.inbox().on_frame(now, accepted, {}, answering(host.last_frame, frame, true));
    take_turn();
    const std::size_t handled = host.messages + host.requests.size();
    const bool is_valid =
        batch && std::ranges::all_of(batch->records, [](const Record& any) { return any.bytes_before == 0; });
    FUZZ_CHECK(is_valid == (host.closed == 0));
    node.inbox().on_frame(now, accepted, {}, answering(host.last_frame, frame, true));
    take_turn();
    FUZZ_CHECK(host.messages + host.requests.size() == handled);

    // Whatever confirms a message, its operation ends once.
    Node peer;
    peer.name = "b";
    node.send(now, {.to = peer, .message = {1}, .mode = SendMode::stream, .operation = OpId{1}});
    take_turn();
    node.outbox().on_frame(now, StreamId{host.streams}, {});
    node.outbox().on_frame(now, StreamId{host.streams}, encode_frame(Greeting{1, marked_boot_id(1), "b"}));
    take_turn();
    node.outbox().on_frame(now, StreamId{host.streams}, answering(host.last_frame, frame));
    take_turn();
    for (const RequestId id : host.requests) node.responder().fail(now, id, StatusCode::dropped);
    node.stop();
    FUZZ_CHECK(host.finished.size() == 1 && node.responder().open_count() == 0);
}

}  // namespace

void fuzz_one(BytesView input) {
    if (const auto greeting = decode_greeting(input)) FUZZ_CHECK(are_equal(encode_frame(*greeting), input));
    if (const auto preface = decode_preface(input)) FUZZ_CHECK(are_equal(encode_preface(*preface), input));
    if (const auto confirmed = decode_confirmation(input))
        FUZZ_CHECK(are_equal(encode_frame(*confirmed), input));
    const std::uint64_t token = decode_confirmation(input).value_or(Confirmation{}).tokens.returned;
    const auto batch = decode_batch(input, ~token);
    if (batch) FUZZ_CHECK(are_equal(encode_frame(*batch), input));
    check_node(input, batch);
}

}  // namespace memberlist::fuzz
