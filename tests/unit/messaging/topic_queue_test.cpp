#include "messaging/topic_queue.hpp"

#include "support/catch.hpp"

namespace memberlist::test::topic_queue_test {
namespace {

using messaging::TopicQueue;

void add(TopicQueue& queue, const std::string& text) { queue.add({}, text, as_bytes(text)); }

std::string packet(TopicQueue& queue, std::size_t room) {
    std::vector<Bytes> taken;
    queue.take(0, room, 8, taken);
    std::string text;
    for (const Bytes& message : taken) text += as_text(message);
    return text;
}

TEST_CASE("the least often sent broadcast on a topic goes first, then the oldest that fits") {
    TopicQueue queue(10);
    for (const char* text : {"a", "bbb", "c"}) add(queue, text);
    CHECK(packet(queue, 2) == "ac");
    add(queue, "d");
    CHECK(packet(queue, 100) == "bbbdac");
}

TEST_CASE("newer broadcasts end the spare repeats of an old one, but not those that are owed") {
    TopicQueue queue(1'000);
    add(queue, "a");
    for (std::uint64_t i = 0; i < TopicQueue::repeated_max; ++i) add(queue, "newer" + std::to_string(i));
    std::string sent;
    for (int i = 0; i < 100; ++i) sent += packet(queue, 1'000);
    CHECK(std::ranges::count(sent, 'a') == TopicQueue::owed_transmits);
    CHECK(queue.dropped() == 0);
}

TEST_CASE("a queue that is full of bytes drops spare repeats first, and counts only owed broadcasts") {
    TopicQueue queue(10);
    const Bytes large(TopicQueue::bytes_max / 2);
    queue.add({}, "a", large);
    for (std::uint32_t i = 0; i < TopicQueue::owed_transmits; ++i) packet(queue, large.size());
    queue.add({}, "b", large);
    CHECK(queue.dropped() == 0);
    queue.add({}, "c", large);
    CHECK(queue.dropped() == 1);
    CHECK(queue.size() == 1);
}

TEST_CASE("a broadcast that is done gives back the bytes of its name, too") {
    TopicQueue queue(10);
    const std::string name(TopicQueue::bytes_max / 2, 'n');
    for (int i = 0; i < 4; ++i) queue.add({}, name, as_bytes("replaced"));
    CHECK(queue.dropped() == 0);
    CHECK(queue.size() == 1);
}

}  // namespace
}  // namespace memberlist::test::topic_queue_test
