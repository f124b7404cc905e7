// The queue of broadcasts: filled by news about every member, then emptied packet by packet.
#include <cstdio>
#include <memory>
#include <optional>

#include "bench/speed/rows.hpp"
#include "core/state/broadcast_queue.hpp"

namespace memberlist::speed {

namespace {

constexpr std::size_t message_bytes = 105;

struct State {
    explicit State(std::size_t members) : limit(core::retransmit_limit(4, members)) {
        for (std::size_t i = 0; i < members; ++i) {
            char name[32];
            std::snprintf(name, sizeof name, "node-%05zu", i);
            names.emplace_back(name);
        }
    }
    void reset() { queue.emplace(core::BroadcastQueue::Limits{.messages = 1 << 20, .bytes = 1 << 30}); }
    void fill() {
        for (const std::string& name : names) queue->add(TimePoint(std::chrono::seconds(1)), name, message);
    }
    // As a gossip packet.
    void take() {
        core::PacketRoom room{.bytes = 1'400, .part_overhead = 2, .parts = 127};
        queue->take(room, limit, [](BytesView taken) { keep(taken.data()); });
        queue->end_packet();
    }

    const std::uint32_t limit;
    const Bytes message = Bytes(message_bytes, 'x');
    std::vector<std::string> names;
    std::optional<core::BroadcastQueue> queue;
};

void add(Rows& rows, std::size_t members, const std::string& what) {
    const auto state = std::make_shared<State>(members);
    rows.push_back(
        {"queue a broadcast, " + what, members, [state] { state->reset(); }, [state] { state->fill(); }});
    const std::uint64_t packets = members / 4;  // the queue stays full
    rows.push_back({"fill a packet, " + what, packets,
                    [state] {
                        state->reset();
                        state->fill();
                    },
                    [state, packets] {
                        for (std::uint64_t i = 0; i < packets; ++i) state->take();
                    }});
}

}  // namespace

Rows queue_rows() {
    Rows rows;
    add(rows, 1'000, "1,000 queued");
    add(rows, 100'000, "100,000 queued");
    return rows;
}

}  // namespace memberlist::speed
