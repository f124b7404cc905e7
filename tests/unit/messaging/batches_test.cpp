// Which compression the batches of a connection get.
#include "messaging/batches.hpp"

#include "unit/messaging/bench.hpp"
#include "wire/big_endian.hpp"

namespace memberlist::messaging::batches_test {

using enum CompressionMethod;

Config keyed() {
    Config config = Bench::config();
    config.keyring = Keyring::create(Bytes(16, 1)).value();
    return config;
}

CompressionMethod method_between(const Config& dialer, const Config& receiver, std::size_t bytes = 60'000) {
    test::MessagingHost host;
    Context theirs(receiver, {}, host, Telemetry(Logger()));
    Messaging greeter(theirs, 1'000);
    greeter.inbox().on_frame({}, StreamId{1}, {}, {});
    greeter.flush({}, host);

    Context ours(dialer, {}, host, Telemetry(Logger()));
    std::deque<Outcome> outcomes;
    MessageQueue queue(outcomes);
    Batches batches(ours, queue);
    batches.on_greeting({}, decode_greeting(host.last_frame).value(), 1ms);
    queue.add(1, {.to = {}, .message = Bytes(bytes)});
    return batches.next({}, true).compression;
}

TEST_CASE("a connection has LZ4 only if both members read it") {
    Config other = keyed();
    CompressionMethod right = lzw;
    SECTION("both have a key") { right = lz4; }
    SECTION("one has none") { other.keyring = nullptr; }
    SECTION("one has none yet") { other.keyring = std::make_shared<Keyring>(); }
    SECTION("one also takes plaintext") { other.gossip_verify_incoming = false; }
    SECTION("one refuses LZ4") { other.accept_lz4 = false; }
    SECTION("one accepts it without a key") {
        other.keyring = nullptr;
        other.accept_lz4 = true;
        right = lz4;
    }
    CHECK(method_between(keyed(), other) == right);
    CHECK(method_between(other, keyed()) == right);
}

TEST_CASE("a chosen compression holds on a connection, and small messages get none") {
    Config config = keyed();
    CHECK(method_between(config, keyed(), 16'000) == none);
    config.compression = GENERATE(none, lz4);
    CHECK(method_between(config, keyed()) == config.compression);
    CHECK(method_between(config, Bench::config()) == config.compression);
}

TEST_CASE("a swift link ends the default compression, but not a chosen one") {
    Config config = keyed();
    config.compression = GENERATE(lzw, lz4);
    test::MessagingHost host;
    Context context(config, {}, host, Telemetry(Logger()));
    std::deque<Outcome> outcomes;
    MessageQueue queue(outcomes);
    Batches batches(context, queue);
    batches.on_greeting({}, {.token = 1, .boot_id = 1, .name = "b"}, 1ms);
    for (MessageId id = 1; id <= 2; ++id) {
        queue.add(id, {.to = {}, .message = Bytes(60'000)});
        const std::uint64_t token = wire::read_u64(BytesView(batches.next({}, false).head).subspan(8));
        batches.on_confirmation(TimePoint(100us), encode_frame(Confirmation{{token, 1}, Bytes{0}}), 30'000);
    }
    queue.add(3, {.to = {}, .message = Bytes(60'000)});
    CHECK(batches.next({}, false).compression == (config.compression == lz4 ? lz4 : none));
}

TEST_CASE("the announcement of LZ4 has the documented bytes") {
    CHECK(token_announcing_lz4(0x1122334455667789) == 0x1122334455664c34);
    CHECK_FALSE(announces_lz4({.token = 0x4c35, .boot_id = 1, .name = "a"}));
}

}  // namespace memberlist::messaging::batches_test
