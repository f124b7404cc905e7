// What programs written against commit ebb2364 rely on, and a compiler cannot check.
#include <thread>

#include "memberlist/memberlist.hpp"
#include "memberlist/testing.hpp"
#include "released/types.hpp"
#include "support/catch.hpp"

namespace memberlist::released {

namespace {

// Too long for a std::string to hold without allocating, so a sanitizer sees a dangling reference.
constexpr const char* anna_name = "anna, whose name is on the heap";

Config quiet(const std::string& name) {
    Config config;
    config.name = name;
    config.log = nullptr;
    return config;
}

struct Pair {
    explicit Pair(const Config& first = quiet(anna_name), const Config& second = quiet("bert"))
        : anna(network.create(first).value()), bert(network.create(second).value()) {}

    Strings seeds() const { return {bert.local_node().address.to_string()}; }
    void join() { REQUIRE(anna.join(seeds())); }

    // Calls `start` with an id and a completion, and returns the error that the completion gets.
    template <class Start>
    std::error_code run(const Start& start, bool cancels = false) {
        std::optional<std::error_code> result;
        const OpId id = anna.reserve();
        start(id, [&result](std::error_code error, const auto&...) { result = error; });
        if (cancels) anna.cancel(id);
        REQUIRE(network.run_until([&] { return result.has_value(); }, 1min));
        return result.value_or(Errc::timed_out);
    }

    testing::Network network;
    Memberlist anna;
    Memberlist bert;
};

}  // namespace

TEST_CASE("the start_ functions that take the id first do their work", "[ebb2364]") {
    Pair p;
    const Node bert = p.bert.local_node();
    Strings received;
    p.bert.on_message("topic",
                      [&](const TopicMessage& message) { received.emplace_back(as_text(message.payload)); });
    EventStream events = p.bert.events();

    CHECK_FALSE(p.run([&](OpId id, auto done) { p.anna.start_join(id, p.seeds(), done); }));
    CHECK(p.bert.is_alive(anna_name));
    CHECK_FALSE(p.run([&](OpId id, auto done) { p.anna.start_ping(id, bert, done); }));
    CHECK_FALSE(p.run([&](OpId id, auto done) {
        p.anna.start_send(id, "bert", "topic", as_bytes("one"), SendMode::stream, 1s, done);
    }));
    CHECK_FALSE(
        p.run([&](OpId id, auto done) { p.anna.start_send_reliable(id, bert, to_bytes("two"), done); }));
    p.network.run_for(1s);
    while (const auto record = events.try_next()) {
        if (const auto* message = std::get_if<UserMessage>(&record->event))
            received.emplace_back(as_text(message->payload));
    }
    CHECK(received == Strings{"one", "two"});

    const std::uint32_t before = p.anna.local_node().incarnation;
    CHECK_FALSE(p.run([&](OpId id, auto done) { p.anna.start_update_metadata(id, 10s, done); }));
    CHECK(p.anna.local_node().incarnation > before);
    CHECK_FALSE(p.run([&](OpId id, auto done) { p.anna.start_leave(id, 10s, done); }));
    CHECK(p.network.run_until([&] { return p.bert.member_count() == 1; }, 1s));
    CHECK_FALSE(p.run([&](OpId id, auto done) { p.anna.start_rejoin(id, 10s, done); }));
    CHECK(p.bert.is_alive(anna_name));
}

TEST_CASE("the start_ functions that take the id first heed the id and the timeout", "[ebb2364]") {
    const bool cancels = GENERATE(false, true);
    const Errc expected = cancels ? Errc::operation_canceled : Errc::timed_out;
    const Errc of_join = cancels ? Errc::operation_canceled : Errc::join_failed;
    Pair p;
    p.join();
    const Node bert = p.bert.local_node();
    const Duration timeout = 100us;  // less than a packet takes
    const auto ends = [&](const auto& start) { return p.run(start, cancels); };

    CHECK(ends([&](OpId id, auto done) { p.anna.start_join(id, p.seeds(), timeout, done); }) == of_join);
    CHECK(ends([&](OpId id, auto done) { p.anna.start_rejoin(id, timeout, done); }) == of_join);
    CHECK(ends([&](OpId id, auto done) { p.anna.start_ping(id, bert, timeout, done); }) == expected);
    CHECK(ends([&](OpId id, auto done) { p.anna.start_update_metadata(id, timeout, done); }) == expected);
    CHECK(ends([&](OpId id, auto done) { p.anna.start_send_reliable(id, bert, Bytes(1), timeout, done); }) ==
          expected);
    CHECK(ends([&](OpId id, auto done) {
              p.anna.start_send(id, "bert", "topic", Bytes(1), SendMode::stream, timeout, done);
          }) == expected);
    CHECK(ends([&](OpId id, auto done) { p.anna.start_leave(id, timeout, done); }) == expected);
}

TEST_CASE("a reference into Members lives as long as a copy of the list", "[ebb2364]") {
    Pair p;
    p.join();
    std::optional<Members> members = p.anna.snapshot();
    const Members copy = *members;
    const std::string& name = members->begin()->name;
    const Node* const second = &*std::next(members->begin());
    members.reset();
    REQUIRE(p.bert.leave(10s));
    REQUIRE(p.network.run_until([&] { return p.anna.member_count() == 1; }, 10s));

    CHECK(name == anna_name);
    CHECK(second->name == "bert");
    CHECK(&name == &copy.begin()->name);
    CHECK(second == &*std::next(copy.begin()));
}

TEST_CASE("the result of find() can be compared with nullptr", "[ebb2364]") {
    const Members members = Pair().anna.snapshot();
    CHECK((members.find(anna_name) != nullptr));
    CHECK((nullptr == members.find("nobody")));
}

TEST_CASE("the first member of a temporary list outlives it, as at de70a766", "[ebb2364]") {
    const Pair p;
    STATIC_REQUIRE(std::same_as<decltype(*p.anna.snapshot().begin()), Node>);
    const Node& first = *p.anna.snapshot().begin();
    CHECK(first.name == anna_name);
}

TEST_CASE("threads that read one list get the same references", "[threads]") {
    Pair p;
    p.join();
    for (int round = 0; round < 50; ++round) {
        const Members members = p.anna.snapshot();
        std::vector<std::vector<const Node*>> seen(4);
        std::vector<std::thread> readers;
        readers.reserve(seen.size());
        for (auto& mine : seen) {
            readers.emplace_back([&] {
                for (const Node& member : Members(members)) mine.push_back(&member);
            });
        }
        for (std::thread& reader : readers) reader.join();
        REQUIRE(seen == decltype(seen)(4, {&*members.begin(), &*std::next(members.begin())}));
        REQUIRE(seen[0][0]->name == anna_name);
    }
}

TEST_CASE("on_event can be chained like a std::function", "[ebb2364]") {
    Config config = quiet(anna_name);
    const std::function<void(const EventRecord&)> none = config.on_event;
    CHECK((config.on_event == nullptr && none == nullptr));

    std::string calls;
    std::function<void(const EventRecord&)> assigned;
    assigned = config.on_event;
    config.on_event = [&](const EventRecord& record) {
        if (assigned) assigned(record);
        calls += 'a';
    };
    config.on_event = [&calls, before = config.on_event](const EventRecord& record) {
        before(record);
        calls += 'b';
    };
    std::function<void(const EventRecord&)>& slot = config.on_event;
    slot = [&calls, before = slot](const EventRecord& record) {
        before(record);
        calls += 'c';
    };
    Pair p(config);
    p.join();
    CHECK(calls == "abcabc");  // its own join, and bert's
}

TEST_CASE("a callback that needs a handle gets it through another NodeCallback, as at de70a766",
          "[ebb2364]") {
    Strings names;
    const NodeCallback<Event> inner = [&](Memberlist& node, const Event&) {
        names.push_back(node.local_node().name);
    };
    Config config = quiet(anna_name);
    config.on_event = inner;
    Pair p(config);
    p.join();
    CHECK(names == Strings{anna_name, anna_name});
    CHECK_THROWS_AS(config.on_event(EventRecord()), std::bad_function_call);
}

TEST_CASE("with a probe_interval below probe_timeout, a probe ends with its interval", "[ebb2364]") {
    Config config = quiet(anna_name);
    config.probe_interval = 200ms;
    config.probe_timeout = GENERATE(Duration(500ms), Duration(1h));
    Pair p(config);
    p.join();
    p.network.run_for(10s);
    CHECK(p.anna.stats().probes >= 49);
    CHECK(p.anna.stats().probes_failed == 0);

    p.bert.shutdown();
    CHECK(p.network.run_until([&] { return !p.anna.is_alive("bert"); }, 401ms));
    CHECK(p.network.run_until([&] { return p.anna.member_count() == 1; }, 801ms));
}

}  // namespace memberlist::released
