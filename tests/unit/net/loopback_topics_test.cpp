// Messages on topics between real nodes.
#include <future>
#include <random>

#include "messaging/topic_envelope.hpp"
#include "unit/net/hand_clock.hpp"
#include "unit/net/loopback_node.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

// Collects the messages that a handler receives, and waits for them.
class Inbox {
public:
    MessageHandler handler() {
        return [this](const TopicMessage& message) {
            const std::lock_guard lock(mutex_);
            messages_.push_back(message);
            changed_.notify_all();  // with the lock held, because a waiting test may destroy this
                                    // object
        };
    }
    TopicMessage wait_for(const std::string& payload) {
        std::unique_lock lock(mutex_);
        std::optional<TopicMessage> found;
        const auto has_come = [&] {
            for (const TopicMessage& message : messages_) {
                if (as_text(message.payload) == payload) found = message;
            }
            return found.has_value();
        };
        if (!changed_.wait_for(lock, patience, has_come)) FAIL("no message " << payload.substr(0, 20));
        return *found;
    }
    std::size_t count(const std::string& payload) {
        const std::lock_guard lock(mutex_);
        return static_cast<std::size_t>(
            std::count_if(messages_.begin(), messages_.end(),
                          [&](const auto& message) { return as_text(message.payload) == payload; }));
    }

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::vector<TopicMessage> messages_;
};

std::uint64_t drops(const Memberlist& list, std::string_view reason) {
    for (const DropCount& drop : list.stats().drops) {
        if (drop.reason == reason) return drop.count;
    }
    return 0;
}

}  // namespace

TEST_CASE("a message on a topic arrives with its sender, small by packet and large by stream", "[net]") {
    LoopbackNode a("a");
    LoopbackNode b("b");
    REQUIRE(b->join({a.address()}));
    REQUIRE(a.events().wait_for_join("b"));
    Inbox inbox;
    a->on_message("chat", inbox.handler());
    const auto before = b->stats().streams_dialed;
    REQUIRE(b->post("a", "chat", as_bytes("hello")));
    const TopicMessage hello = inbox.wait_for("hello");
    CHECK(hello.sender.name == "b");
    CHECK(hello.sender.address == b->local_node().address);
    CHECK(hello.topic == "chat");
    CHECK(hello.evidence == SenderEvidence::address);
    CHECK_FALSE(hello.is_broadcast);
    const std::string large(5'000, 'L');
    REQUIRE(b->send("a", "chat", as_bytes(large)));
    CHECK(inbox.wait_for(large).sender.name == "b");
    CHECK(b->stats().streams_dialed > before);
    const std::string in_a_packet(5'000, 'P');  // larger than one network packet
    REQUIRE(b->send("a", "chat", as_bytes(in_a_packet), SendMode::packet));
    inbox.wait_for(in_a_packet);
    REQUIRE(b->send("a", "chat", as_bytes("by stream"), SendMode::stream, patience));
    inbox.wait_for("by stream");
    REQUIRE(a->send("a", "chat", as_bytes("to myself")));
    CHECK(inbox.wait_for("to myself").sender.name == "a");
    CHECK(a.events().count<UserMessage>() == 0);
}

TEST_CASE("an invalid topic message or broadcast is an error, and nothing is sent", "[net]") {
    LoopbackNode a("a");
    CHECK(a->send("nobody", "chat", {}).error().code == Errc::unknown_node);
    CHECK(a->send("a", "", {}).error().code == Errc::invalid_argument);
    CHECK(a->send("a", std::string(256, 't'), {}).error().code == Errc::invalid_argument);
    const Bytes huge(21 * 1024 * 1024);
    CHECK(a->send("a", "chat", huge).error().code == Errc::message_too_large);
    CHECK(a->send("a", "chat", Bytes(65'500), SendMode::packet).error().code == Errc::message_too_large);
    CHECK(a->broadcast("chat", Bytes(1'400)).error().code == Errc::message_too_large);
    CHECK(a->broadcast("chat", {}, std::string(256, 'k')).error().code == Errc::invalid_argument);
    const auto told = std::make_shared<std::promise<std::error_code>>();
    a->start_send("nobody", "chat", {}, SendMode::packet, 0s,
                  [told](std::error_code error) { told->set_value(error); });
    std::future<std::error_code> refused = told->get_future();
    REQUIRE(refused.wait_for(patience) == std::future_status::ready);
    CHECK(refused.get() == Errc::unknown_node);
    CHECK(a->stats().user_messages_received == 0);
    a->shutdown();
    CHECK(a->send("a", "chat", {}).error().code == Errc::shutting_down);
    CHECK(a->broadcast("chat", {}).error().code == Errc::shutting_down);
}

TEST_CASE("a broadcast of the largest accepted size reaches every other node once", "[net]") {
    constexpr std::size_t count = 12;
    std::vector<std::unique_ptr<LoopbackNode>> nodes;
    std::vector<std::unique_ptr<Inbox>> inboxes;
    for (std::size_t i = 0; i < count; ++i) {
        Config config = quick_config("n" + std::to_string(i));
        config.secret_key = Bytes(16, 7);
        config.label = "blue";
        config.retransmit_mult = 8;
        nodes.push_back(std::make_unique<LoopbackNode>(config));
        inboxes.push_back(std::make_unique<Inbox>());
        (*nodes.back())->on_message({}, inboxes.back()->handler());
        if (i > 0) REQUIRE((*nodes.back())->join({nodes.front()->address()}));
    }
    for (auto& node : nodes) {
        for (auto& other : nodes) REQUIRE(node->events().wait_for_join((*other)->local_node().name));
    }
    std::size_t size = 1'400;
    while (!(*nodes[3])->broadcast("news", Bytes(size, 'n'))) REQUIRE(--size > 1'200);
    for (std::size_t i = 0; i < count; ++i) {
        if (i == 3) continue;
        const TopicMessage heard = inboxes[i]->wait_for(std::string(size, 'n'));
        CHECK(heard.sender.name == "n3");
        CHECK(heard.is_broadcast);
        CHECK(heard.topic == "news");
    }
    // After everybody has received a second broadcast, no copies of the first are in flight.
    REQUIRE((*nodes[5])->broadcast("news", as_bytes("the end")));
    for (std::size_t i = 0; i < count; ++i) {
        if (i != 5) inboxes[i]->wait_for("the end");
        if (i != 3) CHECK(inboxes[i]->count(std::string(size, 'n')) == 1);
    }
    CHECK(inboxes[3]->count(std::string(size, 'n')) == 0);
}

TEST_CASE("outsiders, unknown topics and broken envelopes are dropped and counted", "[net]") {
    LoopbackNode a("a");
    LoopbackNode b("b");
    REQUIRE(b->join({a.address()}));
    REQUIRE(a.events().wait_for_join("b"));
    Inbox inbox;
    a->on_message("chat", inbox.handler());
    const auto send = [&](std::string_view sender, std::string_view topic, std::string_view text) {
        const Bytes payload = to_bytes(text);
        const messaging::TopicEnvelope envelope{
            .topic = topic, .sender = sender, .number = {}, .key = {}, .payload = payload};
        // in order
        REQUIRE(b->send_best_effort(a->local_node(), messaging::encode_topic_envelope(envelope)));
    };
    send("b", "gossip", "on a topic that nobody handles");
    REQUIRE(b->send_best_effort(a->local_node(), as_bytes("\x89MLT and no more")));
    send("b", "chat", "after all of them");
    inbox.wait_for("after all of them");
    a->on_message("chat", nullptr);
    send("b", "chat", "to nobody");
    REQUIRE(b->send_best_effort(a->local_node(), as_bytes("raw")));
    REQUIRE(a.events().wait_for_payload("raw"));
    // An event may overtake the queue of handlers. A sender's next message on a topic may not.
    a->on_message("last", inbox.handler());
    send("b", "last", "the end");
    inbox.wait_for("the end");
    CHECK(drops(a.list(), "malformed_message") == 1);
    CHECK(drops(a.list(), "unhandled_topic") == 2);
    CHECK(inbox.count("from an outsider") == 0);
    CHECK(a->stats().user_messages_received == 6);
}

TEST_CASE("an application's own broadcasts and ours share the packets", "[net]") {
    struct Chatty final : Delegate {
        std::vector<Bytes> broadcasts(std::size_t overhead, std::size_t limit) override {
            std::vector<Bytes> all;
            for (; limit > 300 + overhead; limit -= 300 + overhead) all.emplace_back(300, 'x');
            return all;
        }
    };
    Config config = quick_config("a");
    config.delegate = std::make_shared<Chatty>();
    LoopbackNode a(config);
    LoopbackNode b("b");
    Inbox inbox;
    b->on_message("news", inbox.handler());
    REQUIRE(b->join({a.address()}));
    REQUIRE(a.events().wait_for_join("b"));
    REQUIRE(a->broadcast("news", Bytes(1'000, 'n')));
    inbox.wait_for(std::string(1'000, 'n'));
    CHECK(b.events().wait_for_payload(std::string(300, 'x')));
}

TEST_CASE("a topic handler may hold its own node until shutdown releases it", "[net]") {
    auto witness = std::make_shared<int>(0);
    const std::weak_ptr<int> held = witness;
    {
        LoopbackNode a("a");
        a->on_message("chat", [list = a.list(), witness](const TopicMessage&) {});
        a->shutdown();
        a->on_message("chat", [list = a.list(), witness](const TopicMessage&) {});
        witness.reset();
        CHECK(held.expired());
    }
}

TEST_CASE("a member's last messages are handled before its leave, unless that takes too long", "[net]") {
    const bool is_slow = GENERATE(false, true);
    const auto clock = std::make_shared<HandClock>();
    std::string order;  // on the receiver's thread until its shutdown
    std::promise<void> has_all;
    const auto note = [&](char what) {
        order += what;
        if (order.size() == 6) has_all.set_value();
    };
    Config config = quick_config("receiver");
    config.clock = clock;
    config.on_event = [&](const Event& event) {
        if (std::holds_alternative<NodeLeft>(event)) note('L');
    };
    config.on_message["result"] = [&, handler_time = config.probe_timeout / 8](Memberlist& node,
                                                                               const TopicMessage&) {
        if (is_slow) clock->jump_to(clock->now() + handler_time);
        note(node.snapshot().find("worker") ? 'm' : 'x');
    };
    Memberlist receiver = Memberlist::create(config).value();
    Config silent = quick_config("worker");
    silent.gossip_interval = silent.push_pull_interval = patience;
    LoopbackNode worker(silent);
    REQUIRE(worker->join(receiver.bound_address().to_string()));

    // The receiver is busy until the messages and the leave wait in its socket.
    std::promise<void> is_busy;
    receiver.defer([&](std::error_code) {
        is_busy.set_value();
        worker.events().wait_for_kind<NodeLeft>([](const NodeLeft&) { return true; });
    });
    is_busy.get_future().wait();
    for (int i = 0; i < 5; ++i) REQUIRE(worker->post("receiver", "result", "x", SendMode::packet));
    worker->start_leave(no_timeout, [](std::error_code) {});
    CHECK(has_all.get_future().wait_for(patience) == std::future_status::ready);
    receiver.shutdown();
    CHECK(order == (is_slow ? "mmLxxx" : "mmmmmL"));
}

TEST_CASE("a leave that runs out of time during a handler still sends that handler's reply", "[net]") {
    const auto clock = std::make_shared<HandClock>();
    std::promise<std::error_code> second;
    Config config = quick_config("worker");
    config.clock = clock;
    config.on_request["job"] = [&](Memberlist& node, const TopicRequest& request) {
        const bool is_first = as_text(request.payload) == "first";
        if (is_first) node.start_leave(1s, [](std::error_code) {});
        clock->jump_to(clock->now() + (is_first ? 10ms : 600ms));
        std::ignore = request.reply("done");
    };
    Memberlist worker = Memberlist::create(config).value();
    Config of_caller = quick_config("caller");
    of_caller.clock = std::make_shared<HandClock>();
    Memberlist caller = Memberlist::create(of_caller).value();
    REQUIRE(caller.join({worker.bound_address().to_string()}));
    REQUIRE(eventually([&] { return worker.member_count() == 2; }));

    // One batch carries both requests, so the second waits when the first is handled.
    caller.defer([&](std::error_code) {
        caller.start_request("worker", "job", "first", 1h, SendMode::stream,
                             [](std::error_code, const Bytes&) {});
        caller.start_request("worker", "job", "second", 1h, SendMode::stream,
                             [&](std::error_code error, const Bytes&) { second.set_value(error); });
    });
    auto result = second.get_future();
    const bool has_ended = result.wait_for(patience) == std::future_status::ready;
    worker.shutdown();
    caller.shutdown();
    CHECK(has_ended);
    CHECK_FALSE(result.get());
}

TEST_CASE("a message that the system takes only in parts arrives intact", "[net]") {
    std::mt19937 random(1);
    std::string noise(8 << 20, '\0');
    for (char& byte : noise) byte = static_cast<char>(random());
    Inbox inbox;
    LoopbackNode a("a");
    LoopbackNode b("b");
    REQUIRE(b->join({a.address()}));
    REQUIRE(a.events().wait_for_join("b"));
    a->on_message("chat", inbox.handler());
    // A connection would cut it into pieces that the system takes whole.
    const Bytes message = messaging::encode_topic_envelope(
        {.topic = "chat", .sender = "b", .number = {}, .key = {}, .payload = as_bytes(noise)});
    REQUIRE(b->send_reliable(a->local_node(), message, patience));
    CHECK(inbox.wait_for(noise).sender.name == "b");
}
