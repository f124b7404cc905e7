// The messaging of a node "a", whose member "b" a test plays.
#pragma once

#include "support/catch.hpp"
#include "support/messaging_host.hpp"

namespace memberlist::messaging {

using namespace std::chrono_literals;

struct Bench {
    static Config config(std::shared_ptr<Keyring> keyring = nullptr) {
        Config small;
        small.keyring = std::move(keyring);
        small.name = "a";
        small.limits.held_bytes = 1 << 20;
        return small;
    }
    static Bytes envelope(CallPart part = {}) {
        return encode_topic_envelope(
            {.topic = "t", .sender = "b", .number = {}, .key = {}, .payload = {}, .part = part});
    }
    void take_turn() {
        for (const TimePoint end = now + 2s; now < end && node.deliver_next(now);) now += handler_time;
        node.advance(now);
        node.flush(now, host);
        node.advance(now);
    }
    // Sends a batch on a new connection, and returns the status codes.
    Bytes receive(const std::vector<Record>& records, bool knows_token = true) {
        const StreamId id{++host.streams};
        node.inbox().on_frame(now, id, {}, {});
        take_turn();
        const Tokens tokens{knows_token ? decode_greeting(host.last_frame).value().token : 2, 1};
        node.inbox().on_frame(now, id, {}, encode_frame(Batch{tokens, 7, records}));
        take_turn();
        return to_bytes(decode_confirmation(host.last_frame).value().statuses);
    }
    static Node member(const std::string& name) {
        Node named;
        named.name = name;
        return named;
    }

    // These act on the newest stream.
    void greet(std::uint64_t boot_id = marked_boot_id(1)) {
        take_turn();
        node.outbox().on_frame(now, StreamId{host.streams}, {});
        node.outbox().on_frame(now, StreamId{host.streams}, encode_frame(Greeting{1, boot_id, "b"}));
        take_turn();
    }
    Batch batch() const { return decode_batch(host.last_frame, 1).value(); }
    void confirm(StatusCode status) {
        const Bytes statuses{static_cast<std::uint8_t>(status)};
        node.outbox().on_frame(now, StreamId{host.streams},
                               encode_frame(Confirmation{{batch().tokens.fresh, 1}, statuses}));
        take_turn();
    }
    void hang_up() {
        now += 300ms;
        take_turn();
        node.outbox().on_frame(now, StreamId{host.streams}, {});
        node.outbox().on_closed(now, StreamId{host.streams}, Errc::stream_closed);
        now += 300ms;
        take_turn();
    }
    void end_ping(Errc result) { node.outbox().on_one_shot_over(now, OpId{host.streams}, result); }
    void accept() {
        node.inbox().on_frame(now, StreamId{++host.streams}, {}, {});
        node.flush(now, host);
    }
    // Returns no status codes if no confirmation follows at once.
    Bytes receive_next(const std::vector<Record>& records) {
        const Tokens tokens{decode_confirmation(host.last_frame).value().tokens.fresh, 1};
        host.last_frame.clear();
        node.inbox().on_frame(now, StreamId{host.streams}, {}, encode_frame(Batch{tokens, 7, records}));
        return flush_verdicts();
    }
    Bytes flush_verdicts() {
        node.flush(now, host);
        return to_bytes(decode_confirmation(host.last_frame).value_or(Confirmation{}).statuses);
    }
    void send(Bytes bytes) {
        node.send(
            now,
            {.to = member("b"), .message = std::move(bytes), .mode = SendMode::stream, .operation = OpId{1}});
    }
    void receive_request(std::uint64_t call, std::optional<Duration> time_left, const char* addressee = "a") {
        UserMessage packet{envelope({CallPart::request, call}), {}};
        UserMessage preface{encode_preface({"b", addressee, packet.payload.size(), time_left}), {}};
        node.receiver().on_user_message(now, preface);
        node.receiver().on_user_message(now, packet);
    }
    Stats stats() const {
        Stats counted;
        context.counters.add_to(counted);
        return counted;
    }

    TimePoint now{1s};
    Duration handler_time{};
    test::MessagingHost host;
    const std::shared_ptr<Keyring> keys = std::make_shared<Keyring>();
    Context context{config(keys), {}, host, Telemetry(Logger())};
    Messaging node{context, 1'000};
    const Bytes message = envelope();
};

}  // namespace memberlist::messaging
