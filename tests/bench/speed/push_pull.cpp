// Exchanges of full states with 10,000 members.
#include <algorithm>

#include "bench/speed/rows.hpp"
#include "core/swim.hpp"
#include "endpoint/endpoint.hpp"
#include "frame/stream_reader.hpp"
#include "frame/stream_writer.hpp"
#include "security/system_entropy.hpp"
#include "wire/decode.hpp"

namespace memberlist::speed {

namespace {

constexpr std::size_t listed_members = 10'001;
constexpr TimePoint now{std::chrono::seconds(1'000)};

// A node's protocol, without its layers.
struct Table {
    Table() {
        swim.start(now, effects);
        effects.clear();
    }
    void merge(const wire::PushPull& remote) {
        core::TableMerge progress(false, StreamRole::accepted);
        for (;;) {
            const auto merged = swim.merge(now, from, remote, progress, effects);
            effects.clear();
            if (!merged) fail("cannot merge");
            if (*merged) return;
        }
    }
    Bytes encode() {
        core::LocalState state(false);
        while (!swim.encode(state)) {
        }
        return std::move(state.message);
    }

    static core::SwimConfig config() {
        core::SwimConfig config;
        config.probe_interval = config.gossip_interval = config.push_pull_interval =
            config.heal_interval = {};
        return config;
    }

    const SocketAddress from = *SocketAddress::parse("10.1.0.1:7946");
    const frame::FrameConfig layers;
    const frame::PacketBudget packets{layers};
    const endpoint::FrameGossipBudget budget{packets};
    core::Effects effects;
    core::Swim swim{
        config(), {.name = "n0", .address = *SocketAddress::parse("10.0.0.1:7946"), .versions = {}},
        Rng(1),   {},
        budget,   Telemetry(Logger{})};
};

struct Streams {
    explicit Streams(wire::Compression compression) { config.compression = compression; }
    void read(BytesView data) {
        frame::StreamReader reader(config, cipher, frame::StreamRole::dialed);
        constexpr std::size_t arrived = 65'536;
        while (!data.empty() || reader.has_work()) {
            const BytesView piece = data.first(std::min(arrived, data.size()));
            data = data.subspan(piece.size());
            const auto message = reader.feed(piece);
            if (!message) fail("cannot read a push/pull");
            if (*message) {
                if (std::get<wire::PushPull>(**message).nodes.size() != listed_members)
                    fail("members are missing");
                return;
            }
        }
        fail("a push/pull is incomplete");
    }

    security::SystemEntropy entropy;
    security::MessageCipher cipher{nullptr, entropy};
    frame::FrameConfig config;
};

}  // namespace

Rows push_pull_rows(const std::string& inputs) {
    const auto plain = std::make_shared<Bytes>(read_input(inputs, "pushpull-plain.bin"));
    const auto packed = std::make_shared<Bytes>(read_input(inputs, "pushpull-lzw.bin"));
    const auto decoded = wire::decode_stream_message(*plain, {});
    if (!decoded) fail("cannot decode a push/pull");
    const auto remote = std::make_shared<wire::PushPull>(std::get<wire::PushPull>(*decoded));
    const auto known = std::make_shared<Table>();
    known->merge(*remote);
    if (known->swim.state().members.size() != listed_members) fail("members are missing");
    const auto fresh = std::make_shared<std::unique_ptr<Table>>();
    const auto without = std::make_shared<Streams>(wire::Compression::none);
    const auto with = std::make_shared<Streams>(wire::Compression::lzw);
    return {
        repeated("push/pull, encode", 1, [=] { keep(known->encode().data()); }),
        repeated("push/pull, decode", 1, [=] { without->read(*plain); }),
        repeated("push/pull, merge known", 1, [=] { known->merge(*remote); }),
        {"push/pull, merge new", 1, [=] { *fresh = std::make_unique<Table>(); },
         [=] { (*fresh)->merge(*remote); }},
        repeated("push/pull, send with LZW", 1,
                 [=] {
                     frame::FramedMessage message(with->config, with->cipher, known->encode(),
                                                  frame::StreamRole::dialed);
                     for (;;) {
                         const auto done = message.advance();
                         if (!done) fail("cannot write a push/pull");
                         if (*done) break;
                     }
                     keep(message.take().data());
                 }),
        repeated("push/pull, read with LZW", 1, [=] { with->read(*packed); }),
    };
}

}  // namespace memberlist::speed
