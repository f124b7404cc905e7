// A large message is handled in slices. The result is always that of the undivided work.
#include "frame/arrived_bytes.hpp"
#include "frame_fixture.hpp"
#include "stream_vectors.hpp"
#include "support/catch.hpp"
#include "unit/wire/random_messages.hpp"
#include "wire/encode.hpp"

using namespace memberlist;
using namespace memberlist::test;

namespace {

constexpr std::size_t undivided = 100'000'000;

StreamRole other_side(StreamRole role) {
    return role == StreamRole::dialed ? StreamRole::accepted : StreamRole::dialed;
}

struct Outcome {
    Bytes message;  // encoded again
    Errc error{};
    std::string text;
    bool is_answered = false;
    friend bool operator==(const Outcome&, const Outcome&) = default;
};

// Feeds everything at once and then drives the reader until it is done. Counts the calls.
Outcome read(FrameConfig config, StreamRole role, BytesView stream, std::size_t slice_bytes,
             std::size_t* calls = nullptr) {
    config.slice_bytes = slice_bytes;
    Peer peer(config);
    auto reader = peer.stream_reader(role);
    auto message = reader.feed(stream);
    std::size_t count = 1;
    for (; message && !message->has_value() && reader.has_work(); ++count) {
        // Bytes behind the message change nothing.
        message =
            reader.feed(count % 2 == 0 ? stream.first(std::min<std::size_t>(stream.size(), 9)) : BytesView());
    }
    if (calls != nullptr) *calls = count;
    CHECK_FALSE(reader.has_work());
    Outcome outcome;
    if (!message) {
        const Error& error = message.error();
        outcome.error = static_cast<Errc>(error.code.value());
        outcome.text = error.detail;
        outcome.is_answered = reader.error_is_answered();
    } else if (message->has_value()) {
        wire::encode(**message, outcome.message);
    } else {
        outcome.error = static_cast<Errc>(reader.on_end().code.value());
    }
    return outcome;
}

Bytes user_message(std::size_t size) {
    Bytes message;
    wire::encode_user_stream(RandomMessages(size).raw(size), message);
    return message;
}

}  // namespace

TEST_CASE("every stream of Go is read and written in slices as in one step", "[frame][stream][slices]") {
    for (const auto& vector : stream_vectors()) {
        INFO(vector.name);
        const auto role = other_side(vector.role);
        constexpr std::size_t slice_sizes[] = {1, 3, 50};
        for (const std::size_t slice_bytes : slice_sizes) {
            CHECK(read(vector.config, role, vector.stream, slice_bytes).message == vector.message);

            auto config = vector.config;
            config.slice_bytes = slice_bytes;
            CHECK(to_hex(Peer(config).stream(vector.message, vector.role)) == to_hex(vector.stream));
        }
    }
}

TEST_CASE("a damaged stream fails in slices as in one step", "[frame][stream][slices][drop]") {
    RandomMessages random(11);
    for (const auto& vector : stream_vectors()) {
        INFO(vector.name);
        for (int round = 0; round < 100; ++round) {
            Bytes stream = vector.stream;
            stream[random.rng().below(stream.size())] = random.number<std::uint8_t>();
            const auto role = other_side(vector.role);
            REQUIRE(read(vector.config, role, stream, 1 + random.rng().below(20)) ==
                    read(vector.config, role, stream, undivided));
        }
    }
}

TEST_CASE("the number of calls for a large message grows with its size", "[frame][stream][slices]") {
    auto config = sealed_config("blah");
    config.compression = wire::Compression::lzw;
    REQUIRE(config.keyring != nullptr);
    const Bytes message = user_message(300'000);
    const Bytes stream = Peer(config).stream(message, StreamRole::dialed);
    std::size_t calls = 0;
    CHECK(read(config, StreamRole::accepted, stream, 10'000, &calls).message == message);
    // Opening 40,000 bytes per call, expanding 10,000 bytes, and measuring up to 10,000 codes of
    // what exceeds 256 KiB.
    CHECK(calls >= 7 + 30 + 3);
    CHECK(calls <= 100);
    CHECK(read(config, StreamRole::accepted, stream, undivided, &calls).message == message);
    CHECK(calls == 1);
}

TEST_CASE("usual messages are read within one call", "[frame][stream][slices]") {
    auto config = sealed_config("blah");
    config.compression = wire::Compression::lzw;
    const Bytes message = user_message(200'000);
    const Bytes stream = Peer(config).stream(message, StreamRole::dialed);
    std::size_t calls = 0;
    CHECK(read(config, StreamRole::accepted, stream, FrameConfig().slice_bytes, &calls).message == message);
    CHECK(calls == 1);
}

TEST_CASE("packets and other streams pass while a large message is in progress", "[frame][stream][slices]") {
    auto config = sealed_config("blah");
    config.compression = wire::Compression::lzw;
    config.slice_bytes = 1'000;
    Peer peer(config);
    const Bytes message = user_message(30'000);
    const auto pass_others = [&] {
        REQUIRE(read_packet(peer, peer.packet({alive, alive})).messages.size() == 2);
        auto reader = peer.stream_reader(StreamRole::accepted);
        REQUIRE(reader.feed(peer.stream(user_stream, StreamRole::dialed)).value().has_value());
    };
    frame::FramedMessage framed(peer.config, peer.cipher, message, StreamRole::dialed);
    while (!framed.advance().value()) pass_others();
    const Bytes stream = framed.take();
    CHECK(stream == peer.stream(message, StreamRole::dialed));

    auto reader = peer.stream_reader(StreamRole::accepted);
    auto read = reader.feed(stream);
    std::size_t slices = 0;
    for (; reader.has_work(); ++slices) {
        pass_others();
        read = reader.feed({});
        REQUIRE(read);
    }
    CHECK(slices > 30);
    REQUIRE(read->has_value());
    Bytes encoded;
    wire::encode(**read, encoded);
    CHECK(encoded == message);
}

TEST_CASE("each key that is tried counts towards a slice", "[frame][stream][slices]") {
    const Bytes stream = Peer(sealed_config()).stream(user_message(3'000), StreamRole::dialed);
    auto config = sealed_config();
    config.keyring = Keyring::create(Bytes(16, 9), std::vector<Bytes>{golden_key(16)}).value();
    std::size_t calls = 0;
    CHECK(read(config, StreamRole::accepted, stream, 1'000, &calls).message == user_message(3'000));
    CHECK(calls == 2);
}

TEST_CASE("the bytes that a reader hands over end with the payload", "[frame][stream]") {
    Peer peer(sealed_config());
    Bytes message;
    wire::encode_user_stream(as_bytes("payload"), message);
    append(message, as_bytes(GENERATE(as<std::string>(), "", "trailing")));
    auto reader = peer.stream_reader(StreamRole::accepted);
    const auto user =
        std::get<wire::UserData>(reader.feed(peer.stream(message, StreamRole::dialed)).value().value());
    CHECK(as_text(reader.take_ending_with(user.payload)).ends_with("payload"));
}

TEST_CASE("a framed message may be moved between its slices", "[frame][stream][slices]") {
    auto config = sealed_config("blah");
    config.compression = wire::Compression::lzw;
    config.slice_bytes = 100;
    Peer peer(config);
    const Bytes message = user_message(3'000);
    std::vector<frame::FramedMessage> moved;
    moved.emplace_back(peer.config, peer.cipher, message, StreamRole::dialed);
    while (!moved.back().advance().value()) {
        auto next = std::move(moved.back());
        moved.clear();
        moved.push_back(std::move(next));
    }
    CHECK(moved.back().take() == peer.stream(message, StreamRole::dialed));
}

TEST_CASE("a reader has no work while bytes are missing, nor after its message or an error",
          "[frame][stream][slices]") {
    auto config = plain_config();
    config.slice_bytes = 1;
    Peer peer(config);
    const Bytes stream = compressed(user_stream);
    auto reader = peer.stream_reader(StreamRole::accepted);
    REQUIRE_FALSE(reader.feed(BytesView(stream).first(stream.size() - 1)).value());
    CHECK_FALSE(reader.has_work());
    REQUIRE_FALSE(reader.feed(BytesView(stream).last(1)).value());
    CHECK(reader.has_work());
    reader.give_back_memory();
    CHECK_FALSE(reader.has_work());
    CHECK_FALSE(reader.feed({}).value());
}

TEST_CASE("LZ4 is read only if it is accepted, which is the default for nodes that send it",
          "[frame][stream][packet]") {
    auto config = plain_config();
    config.compression = wire::Compression::lz4;
    const Bytes message = user_message(1'000);
    const Bytes stream = Peer(config).stream(message, StreamRole::dialed);
    const Bytes large_user = Bytes(500, 8);
    const Bytes packet = Peer(config).packet({large_user});
    REQUIRE(packet.size() < large_user.size());
    const auto check = [&](bool is_accepted) {
        const auto outcome = read(config, StreamRole::accepted, stream, undivided);
        Peer peer(config);
        const auto reading = read_packet(peer, packet);
        if (is_accepted) {
            CHECK(outcome.message == message);
            CHECK(reading.messages == std::vector{to_hex(large_user)});
            return;
        }
        constexpr auto text = "cannot decompress unknown algorithm 196: LZ4 is not accepted";
        CHECK(outcome.error == Errc::unknown_compression);
        CHECK(outcome.text == text);
        CHECK(outcome.is_answered);
        REQUIRE(reading.drops.size() == 1);
        CHECK(reading.drops[0].code == Errc::unknown_compression);
        CHECK(reading.drops[0].detail == text);
    };
    check(true);
    config.accept_lz4 = false;
    check(false);
    config.compression = wire::Compression::lzw;
    config.accept_lz4.reset();
    check(false);
    config.accept_lz4 = true;
    check(true);
}

TEST_CASE("arriving bytes stay in order, whatever their pieces", "[frame][stream][slices]") {
    RandomMessages random(12);
    const Bytes all = random.raw(5'000'000);
    constexpr std::size_t piece_sizes[] = {100'000, 3'000'000};
    for (const std::size_t piece_max : piece_sizes) {
        frame::ArrivedBytes arrived;
        for (BytesView rest = all; !rest.empty();) {
            const auto piece = rest.first(std::min(rest.size(), 1 + random.rng().below(piece_max)));
            arrived.append(piece);
            rest = rest.subspan(piece.size());
            REQUIRE(arrived.view().size() == all.size() - rest.size());
        }
        CHECK(as_text(arrived.view()) == as_text(all));
        arrived.clear();
        CHECK(arrived.view().empty());
    }
}
