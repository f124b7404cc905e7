#include "agent/events/event_feed.hpp"

#include "agent/commands/streams.hpp"
#include "support/catch.hpp"
#include "support/failing_allocations.hpp"
#include "virtual_client.hpp"

namespace memberlist::agent {

namespace {

struct History {
    explicit History(bool is_kept = true) {
        if (is_kept) feed.keep_history();
    }
    void report(const std::string& topic) {
        feed.on_message({.sender = {}, .topic = topic, .payload = to_bytes("x")});
    }
    std::string next(std::optional<std::uint64_t> after, const std::string& filter = "") {
        std::optional<EventFilter> wanted;
        if (!filter.empty()) wanted = parse_event_filter(filter).value();
        return messages_for(feed.follow(std::move(wanted), after))();
    }
    // Everything that a client gets that has seen `after`.
    std::string all(std::uint64_t after) {
        const NextMessages next = messages_for(feed.follow(std::nullopt, after));
        std::string text;
        for (std::string more; !(more = next()).empty();) text += more;
        return text;
    }
    // The id in the last message of `text`.
    static std::uint64_t last_id(const std::string& text) {
        return std::stoull(text.substr(text.rfind("id: ") + 4));
    }

    EventFeed feed;
};

using Catch::Contains;

}  // namespace

TEST_CASE("an event for a client that does not read is counted, but not formatted", "[tools]") {
    EventFeed feed;
    const auto follower = feed.follow(std::nullopt);
    const Event event = NodeJoined{};
    while (follower->messages.dropped() == 0) feed.on_event(event, 1);
    memberlist::test::Allocations none(1);
    CHECK(none.suffice_for([&] { feed.on_event(event, 1); }));
    CHECK(follower->messages.dropped() == 2);
}

TEST_CASE("a lack of memory costs one follower its connection, and the next is served", "[tools][loopback]") {
    History history;
    history.report("one");
    const std::string request = "GET / HTTP/1.1\r\nContent-Length: 1\r\n\r\nx";
    const std::size_t failures = memberlist::test::fail_each_allocation([&](auto& allocations) {
        test::VirtualServer server([&](const HttpRequest&) {
            return HttpResponse{.next = messages_for(history.feed.follow(std::nullopt, 0))};
        });
        serf::rpc::Socket first = server.connect();
        REQUIRE(first.send(as_bytes(request)));
        allocations.suffice_for([&] {
            server.web.poll();
            server.web.wake();
            server.web.poll();
        });
        first.close();
        server.run_for(std::chrono::milliseconds(250));
        CHECK_THAT(test::VirtualClient(server, request).read_all(), Contains(R"("topic":"one")"));
    });
    CHECK(failures > 5);
}

TEST_CASE("watchers hear of an event only while there are followers", "[tools]") {
    History history;
    int calls = 0;
    history.feed.watch([&] { ++calls; }, &calls);
    history.report("one");
    const auto follower = history.feed.follow(std::nullopt);
    history.report("two");
    history.feed.watch(nullptr, &calls);
    history.report("three");
    CHECK(calls == 1);
}

TEST_CASE("a client that names the last event that it has seen gets those that followed", "[tools]") {
    History history;
    history.report("one");
    const std::string first = history.next(0);
    CHECK_THAT(first, Contains(R"("topic":"one")"));
    history.report("two");
    history.report("three");
    const std::string rest = history.next(History::last_id(first));
    CHECK_THAT(rest, !Contains("one") && Contains("two") && Contains("three") && !Contains("dropped"));
    CHECK(history.next(History::last_id(rest)).empty());
    CHECK(history.next(std::nullopt).empty());
}

TEST_CASE("a client is told how many events are no longer held", "[tools]") {
    History history;
    history.report("one");
    const std::uint64_t seen = History::last_id(history.next(0));
    constexpr std::size_t held = 10'000;
    for (std::size_t i = 0; i < held + 7; ++i) history.report("more");
    CHECK_THAT(history.next(seen), Contains(R"("event":"dropped","count":7)"));
    History forgetful(false);
    forgetful.report("one");
    forgetful.report("two");
    CHECK_THAT(forgetful.next(0), Contains(R"("event":"dropped","count":2)"));
}

TEST_CASE("messages do not displace membership changes from the history", "[tools]") {
    History history;
    const auto change = [&](const std::string& name) {
        NodeJoined joined;
        joined.node.name = name;
        history.feed.on_event(joined, 1);
    };
    change("early");
    const std::uint64_t seen = History::last_id(history.next(0));
    change("next");
    constexpr std::size_t held = 10'000;
    for (std::size_t i = 0; i < held; ++i) history.report("old");
    change("late");
    for (std::size_t i = 0; i < held; ++i) history.report("new");

    const std::string all = history.all(0);
    CHECK_THAT(all, Contains("early") && Contains("next") && Contains("late") && !Contains("old"));
    CHECK(all.find("late") < all.find("new"));
    CHECK_THAT(all, Contains(R"("event":"dropped","count":10000)"));
    const std::string rest = history.all(seen);
    CHECK_THAT(rest, !Contains("early") && Contains("next") && Contains("late"));
    CHECK_THAT(rest, Contains(R"("event":"dropped","count":10000)"));
}

TEST_CASE("membership changes in the history are limited, too", "[tools]") {
    History history;
    constexpr std::size_t held = 10'000;
    for (std::size_t i = 0; i < held + 3; ++i) history.feed.on_event(NodeJoined{}, 1);
    CHECK_THAT(history.next(0), Contains(R"("event":"dropped","count":3)"));
    NodeJoined large;
    large.node.meta = to_bytes(std::string(512, 'x'));
    for (std::size_t i = 0; i < held; ++i) history.feed.on_event(large, 1);
    constexpr std::size_t limit = std::size_t{4} * 1024 * 1024;
    CHECK(history.all(0).size() < limit);
}

TEST_CASE("a flood of messages is not formatted, and clients are told how many they missed", "[tools]") {
    EventFeed feed(0);
    feed.keep_history();
    const auto told = [&] { return messages_for(feed.follow(std::nullopt, 0))(); };
    for (int i = 0; i < 3; ++i) feed.on_event(UserMessage{}, 1);
    CHECK_THAT(told(), !Contains("user"));
    feed.on_event(NodeJoined{}, 1);
    const std::string text = told();
    CHECK_THAT(text, Contains(R"("event":"dropped","count":3)") && Contains(R"("event":"join")"));
    CHECK(text.find("dropped") == text.rfind("dropped"));
}

TEST_CASE("a client that has seen events of an earlier run is told of the restart", "[tools]") {
    History history;
    history.report("one");
    const std::uint64_t seen = History::last_id(history.next(0));
    History next;
    next.report("two");
    CHECK_THAT(next.next(seen), Contains(R"("event":"restarted"})") && Contains("two"));
    CHECK_THAT(history.next(seen + 100), Contains(R"("event":"restarted")") && Contains("one"));
}

TEST_CASE("earlier events are filtered like new ones", "[tools]") {
    History history;
    history.feed.on_event(serf::UserEvent{.name = "deploy", .payload = {}}, 1);
    history.feed.on_event(serf::UserEvent{.name = "other", .payload = {}}, 1);
    CHECK_THAT(history.next(0, "user:deploy"), Contains("deploy") && !Contains("other"));
}

}  // namespace memberlist::agent
