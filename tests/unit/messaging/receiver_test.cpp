#include "unit/messaging/bench.hpp"

namespace memberlist::messaging {

TEST_CASE_METHOD(Bench, "a broadcast that comes in a batch is passed on whole", "[messaging]") {
    const Bytes broadcast = encode_topic_envelope(
        {.topic = "t", .sender = "b", .number = 1, .key = {}, .payload = as_bytes("news")});
    receive({{.number = 1, .age = {}, .envelope = broadcast}});
    std::vector<Bytes> gossip;
    node.broadcasts().take(0, 1'000, 4, gossip);
    CHECK(gossip == std::vector<Bytes>{broadcast});
}

}  // namespace memberlist::messaging
