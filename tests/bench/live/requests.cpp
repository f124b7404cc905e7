// live_requests: one side of encrypted requests or messages. interop/rpc-peer is Go's.
//
//   live_requests answer KEY BYTES HOST PORT      answers each request with BYTES random bytes
//   live_requests ask KEY BYTES HOST PORT OPEN    keeps OPEN requests to that responder open
//   live_requests receive KEY BYTES HOST PORT     counts user messages
//   live_requests send KEY BYTES HOST PORT BATCH  sends BATCH reliable ones for each line of input
//
// For each line on its standard input, it prints how many requests or messages have succeeded and
// how many have failed. It reads the first line when it is ready, and ends with its input.
#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <iostream>
#include <random>
#include <string>
#include <tuple>

#include "memberlist/memberlist.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;

constexpr const char* responder = "responder";
constexpr const char* topic = "get";
constexpr Duration timeout = 5s;
constexpr Duration request_timeout = 1s;
// Replies differ, so that not even a batch of them can be compressed.
constexpr std::size_t distinct_replies = 256;

struct Counts {
    std::atomic<std::uint64_t> succeeded = 0;
    std::atomic<std::uint64_t> failed = 0;
};

Bytes random_bytes(std::size_t size) {
    Bytes bytes(size);
    std::mt19937 random(std::random_device{}());
    std::generate(bytes.begin(), bytes.end(), [&] { return static_cast<std::uint8_t>(random()); });
    return bytes;
}

void answer(Memberlist& node, std::size_t reply_bytes) {
    node.on_request(topic, [replies = random_bytes(distinct_replies * reply_bytes), reply_bytes,
                            next = std::size_t{0}](const TopicRequest& request) mutable {
        next = (next + 1) % distinct_replies;
        // The caller counts a refused reply as a failure.
        std::ignore = request.reply(BytesView(replies).subspan(next * reply_bytes, reply_bytes));
    });
}

// Makes one request after the other, until the node shuts down.
void ask(Memberlist& node, std::size_t reply_bytes, Counts& counts) {
    node.start_request(responder, topic, "key", request_timeout, SendMode::automatic,
                       [&node, reply_bytes, &counts](std::error_code error, const Bytes& reply) {
                           if (error == Errc::shutting_down) return;
                           ++(!error && reply.size() == reply_bytes ? counts.succeeded : counts.failed);
                           ask(node, reply_bytes, counts);
                       });
}

void send_batch(Memberlist& node, BytesView payload, std::size_t batch, Counts& counts) {
    const auto receiver = node.find_node(responder);
    for (; batch > 0; --batch)
        ++(receiver && node.send_reliable(*receiver, payload, timeout) ? counts.succeeded : counts.failed);
}

int fail(std::string_view why) {
    std::cerr << "live_requests: " << why << '\n';
    return 1;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view task = argc > 1 ? argv[1] : "";
    const bool asks = (task == "ask" || task == "send") && argc == 7;
    if (!asks && ((task != "answer" && task != "receive") || argc != 6)) return fail("unknown arguments");
    const auto key = parse_key(argv[2]);
    if (!key) return fail(key.error().message());
    const std::size_t reply_bytes = std::strtoul(argv[3], nullptr, 10);

    Config config = Config::production();
    config.name = asks ? "caller" : responder;
    config.secret_key = *key;
    config.bind_host = argv[4];
    config.bind_port = static_cast<std::uint16_t>(asks ? 0 : std::strtoul(argv[5], nullptr, 10));
    Counts counts;
    if (task == "receive") {
        config.on_event = [&counts](const EventRecord& record) {
            if (std::holds_alternative<UserMessage>(record.event)) ++counts.succeeded;
        };
    }
    auto node = Memberlist::create(config);
    if (!node) return fail(node.error().message());
    if (asks) {
        const auto joined = node->join(config.bind_host + ':' + argv[5], timeout);
        if (!joined) return fail(joined.error().message());
    } else {
        answer(*node, reply_bytes);
    }
    const std::size_t count = asks ? std::strtoul(argv[6], nullptr, 10) : 0;
    if (task == "ask")
        for (std::size_t i = 0; i < count; ++i) ask(*node, reply_bytes, counts);
    const Bytes payload = random_bytes(reply_bytes);
    for (std::string line; std::getline(std::cin, line);) {
        if (task == "send") send_batch(*node, payload, count, counts);
        std::cout << counts.succeeded << ' ' << counts.failed << '\n' << std::flush;
    }
    node->shutdown();
}
