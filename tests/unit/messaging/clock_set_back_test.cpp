// Broadcasts take their numbers from the time of day, which may be set back.
#include "support/catch.hpp"
#include "support/messaging_host.hpp"

namespace memberlist::messaging::clock_set_back_test {

using namespace std::chrono_literals;

constexpr std::chrono::system_clock::time_point right_time(24h * 20'000);

struct Member {
    static Config named(const std::string& name) {
        Config config;
        config.name = name;
        return config;
    }
    static test::MessagingHost host_at(Duration lead) {
        test::MessagingHost ahead;
        ahead.clock = right_time + lead;
        return ahead;
    }
    Member(const std::string& name, Duration lead)
        : host(host_at(lead)), context(named(name), {}, host, Telemetry(Logger())) {
        node.on_joined({}, "other");
    }

    test::MessagingHost host;
    Context context;
    Messaging node{context, 1'000};
};

struct Pair {
    Pair(Duration senders_lead, Duration receivers_lead)
        : sender("a", senders_lead), receiver("b", receivers_lead) {}

    // Gossips a new broadcast for some rounds. Returns how many the receiver has handled meanwhile.
    std::size_t broadcast(int rounds) {
        const std::size_t before = receiver.host.messages;
        const TopicEnvelope envelope{.topic = "t", .sender = "a", .number = 1, .key = "key", .payload = {}};
        sender.node.broadcasts().add(now, encode_topic_envelope(envelope), {});
        sender.node.expire(now += 1s);
        for (int i = 0; i < rounds; ++i) sender.node.broadcasts().take(0, 1'000, 4, gossip);
        // The earlier copies come again, too.
        for (const Bytes& bytes : gossip) {
            UserMessage message{bytes, {}};
            receiver.node.receiver().on_message(now, message);
            receiver.node.deliver_next(now);
        }
        return receiver.host.messages - before;
    }

    TimePoint now{1s};
    Member sender;
    Member receiver;
    std::vector<Bytes> gossip;
};

TEST_CASE("broadcasts arrive once after the sender's clock, or all clocks, have been set back") {
    const Duration lead = GENERATE(Duration(23h), Duration(25h), Duration(24h * 3'000));
    const bool are_all_ahead = GENERATE(false, true);
    Pair pair(lead, are_all_ahead ? lead : 0h);
    REQUIRE(pair.broadcast(1) == (are_all_ahead || lead < 24h ? 1 : 0));
    pair.sender.host.clock = pair.receiver.host.clock = right_time;
    CHECK(pair.broadcast(8) == 1);
    CHECK(pair.broadcast(8) == 1);
}

}  // namespace memberlist::messaging::clock_set_back_test
