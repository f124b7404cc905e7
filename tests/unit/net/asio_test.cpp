// memberlist/asio.hpp with callbacks, futures and coroutines, and with the caller's executors and
// cancellation.
#include "memberlist/asio.hpp"
#include "support/as_result.hpp"

#include <asio/awaitable.hpp>
#include <asio/bind_cancellation_slot.hpp>
#include <asio/bind_executor.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/experimental/awaitable_operators.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/use_future.hpp>
#include <future>
#include <thread>

#include "unit/net/loopback_node.hpp"
#include "unit/net/silent_listener.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

// Runs a coroutine to completion on this thread and rethrows its exception.
void run(asio::awaitable<void> scenario) {
    asio::io_context context;
    std::exception_ptr thrown;
    bool is_over = false;
    asio::co_spawn(context, std::move(scenario), [&](std::exception_ptr error) {
        thrown = std::move(error);
        is_over = true;
    });
    context.run_for(patience);
    if (thrown) std::rethrow_exception(thrown);
    REQUIRE(is_over);
}

asio::awaitable<void> live_and_leave(LoopbackNode& a, LoopbackNode& b) {
    const std::thread::id home = std::this_thread::get_id();
    EventStream events = a->events();
    const std::vector<std::string> seeds{a.address()};
    const JoinSummary joined = co_await async_join(b.list(), seeds, patience, asio::use_awaitable);
    CHECK(joined.joined == 1);
    CHECK(std::this_thread::get_id() == home);
    EventRecord record = co_await async_next(events, asio::use_awaitable);
    while (!std::holds_alternative<NodeJoined>(record.event))
        record = co_await async_next(events, asio::use_awaitable);
    const Duration round_trip =
        co_await async_ping(a.list(), b->local_node(), no_timeout, {}, asio::use_awaitable);
    CHECK(round_trip > Duration::zero());
    co_await async_send_reliable(b.list(), a->local_node(), to_bytes("hello"), patience, asio::use_awaitable);
    const auto is_hello = [](const Event& event) {
        const auto* message = std::get_if<UserMessage>(&event);
        return message != nullptr && as_text(message->payload) == "hello";
    };
    while (!is_hello(record.event)) record = co_await async_next(events, asio::use_awaitable);
    const auto heard = std::make_shared<std::promise<std::string>>();
    a->on_message("greetings",
                  [heard](const TopicMessage& message) { heard->set_value(message.sender.name); });
    co_await async_send(b.list(), "a", "greetings", to_bytes("hello"), SendMode::automatic, no_timeout,
                        asio::use_awaitable);
    std::future<std::string> sender = heard->get_future();
    REQUIRE(sender.wait_for(patience) == std::future_status::ready);
    CHECK(sender.get() == "b");
    co_await async_update_metadata(b.list(), patience, asio::use_awaitable);
    co_await async_leave(b.list(), patience, asio::use_awaitable);
    while (!std::holds_alternative<NodeLeft>(record.event))
        record = co_await async_next(events, asio::use_awaitable);
    CHECK(std::get<NodeLeft>(record.event).graceful);
    const JoinSummary back = co_await async_rejoin(b.list(), patience, asio::use_awaitable);
    CHECK(back.joined == 1);
    CHECK(std::this_thread::get_id() == home);
}

asio::awaitable<void> fail(LoopbackNode& a) {
    Node nobody = a->local_node();
    nobody.address.port = 1;
    nobody.name = "nobody";
    const auto [error, round_trip] = co_await async_ping(a.list(), nobody, 1ms, {}, as_result);
    CHECK((error == Errc::timed_out || error == Errc::no_response));
    CHECK(round_trip == Duration::zero());
    CHECK_THROWS_AS(co_await async_ping(a.list(), nobody, 1ms, {}, asio::use_awaitable), std::system_error);
}

asio::awaitable<void> give_up(LoopbackNode& a, std::string silent) {
    using namespace asio::experimental::awaitable_operators;
    asio::steady_timer timer(co_await asio::this_coro::executor, 50ms);
    const std::vector<std::string> seeds{silent};
    const auto first = co_await (async_join(a.list(), seeds, no_timeout, asio::use_awaitable) ||
                                 timer.async_wait(asio::use_awaitable));
    CHECK(first.index() == 1);
    EventStream events = a->events();
    timer.expires_after(50ms);
    const auto second =
        co_await (async_next(events, asio::use_awaitable) || timer.async_wait(asio::use_awaitable));
    CHECK(second.index() == 1);
}

asio::awaitable<void> order_tea(Memberlist shop) {
    const auto token = asio::use_awaitable;
    const std::string text = "tea";
    Bytes reply = co_await async_request(shop, "a", "echo", "tea", patience, token);
    CHECK(as_text(reply) == "tea");
    reply = co_await async_request(shop, "a", "echo", text, patience, SendMode::stream, token);
    CHECK(as_text(reply) == "tea");
    reply = co_await async_request_owner(shop, "key", "echo", reply, patience, token);
    CHECK(as_text(reply) == "tea");
    reply = co_await async_request(shop, "a", "echo", {}, patience, token);
    CHECK(reply.empty());
    co_await async_send(shop, "a", "news", "one", patience, token);
    co_await async_send(shop, "a", "news", text, SendMode::stream, patience, token);
}

asio::awaitable<void> learn_details(Memberlist shop) {
    const auto token = with_detail(asio::use_awaitable);
    const Result<Bytes> served = co_await async_request(shop, "a", "echo", "tea", patience, token);
    CHECK(as_text(served.value()) == "tea");
    const Result<Bytes> refused = co_await async_request_owner(shop, "key", "refuse", "tea", patience, token);
    CHECK(refused.error().code == Errc::remote_error);
    CHECK(refused.error().detail == "sold out");
    const Result<void> unsent = co_await async_send(shop, "nobody", "news", "tea", patience, token);
    CHECK(unsent.error().detail == "no member is called 'nobody'");
    const std::vector<std::string> seeds(1, "127.0.0.1:99999");
    const Result<JoinSummary> joined = co_await async_join(shop, seeds, patience, token);
    CHECK_THAT(joined.error().detail, Catch::Contains("99999"));
    const Node self = shop.local_node();
    const Result<Duration> pinged = co_await async_ping(shop, self, -1s, {}, token);
    CHECK_FALSE(pinged.error().detail.empty());
    const Table table = shop.table("t");
    const Result<void> synced = co_await async_sync(table, -1s, token);
    CHECK_FALSE(synced.error().detail.empty());
    const Result<void> left = co_await async_leave(shop, patience, token);
    CHECK(left);
    shop.shutdown();
    const EventStream ended = shop.events();
    const Result<EventRecord> next = co_await async_next(ended, token);
    CHECK(next.error().code == Errc::shutting_down);
}

}  // namespace

TEST_CASE("a coroutine joins, hears, pings, sends, updates, leaves and comes back", "[net]") {
    LoopbackNode a("a");
    LoopbackNode b("b");
    run(live_and_leave(a, b));
}

TEST_CASE("a coroutine can receive failures as error codes or as exceptions", "[net]") {
    LoopbackNode a("a");
    run(fail(a));
}

TEST_CASE("a coroutine can limit its waiting by also awaiting a timer", "[net]") {
    LoopbackNode a("a");
    SilentListener silent;
    run(give_up(a, silent.address()));
}

TEST_CASE("a future tells the result, or throws the error", "[net]") {
    LoopbackNode a("a");
    LoopbackNode b("b");
    CHECK(async_join(b.list(), {a.address()}, no_timeout, asio::use_future).get().joined == 1);
    CHECK_THROWS_AS(async_join(b.list(), {"[::1"}, no_timeout, asio::use_future).get(), std::system_error);
    async_leave(b.list(), patience, asio::use_future).get();
}

TEST_CASE("threads write, read and watch a table while it is replicated", "[net]") {
    LoopbackNode a("a");
    LoopbackNode b("b");
    REQUIRE(b.list().join({a.address()}));
    const auto write = [&](const std::string& prefix) {
        for (int i = 0; i < 300; ++i) {
            std::vector<TableChange> changes;
            const auto watch =
                a.list().table("t").watch([&](const TableChange& any) { changes.push_back(any); });
            a.list().table("t").set(prefix + std::to_string(i), "value").value();
            b.list().table("t").snapshot().entries(prefix);
        }
    };
    auto other = std::async(std::launch::async, write, "x");
    write("y");
    other.get();
    async_sync(b.list().table("t"), patience, asio::use_future).get();
    CHECK(b.list().table("t").snapshot().size() == 600);
}

// Destroyed by the node's own thread, nobody could wait for that thread, which may then still run
// when the program ends.
TEST_CASE("a node outlives its last handle until the pending handler runs", "[net]") {
    Config config = quick_config("a");
    auto held_by_node = std::make_shared<int>();
    config.on_event = [held_by_node](const Event&) {};
    const std::weak_ptr<int> node = held_by_node;
    held_by_node.reset();

    asio::io_context context;
    bool was_released_first = false;
    {
        auto list = Memberlist::create(std::move(config));
        REQUIRE(list);
        async_ping(*list, list->local_node(), no_timeout, {},
                   asio::bind_executor(
                       context, [&](std::error_code, Duration) { was_released_first = node.expired(); }));
        REQUIRE(list->ping(list->local_node()));  // by then, the first one has posted its handler
    }
    CHECK_FALSE(node.expired());
    context.run_for(patience);
    CHECK(was_released_first);
}

TEST_CASE("a callback runs on its executor after the call returns, and may be move-only", "[net]") {
    LoopbackNode a("a");
    asio::io_context context;
    std::thread::id where;
    async_ping(
        a.list(), a->local_node(), no_timeout, {},
        asio::bind_executor(context, [&, owned = std::make_unique<int>(7)](std::error_code error, Duration) {
            CHECK_FALSE(error);
            CHECK(*owned == 7);
            where = std::this_thread::get_id();
        }));
    context.run_for(patience);  // the pending operation counts as work
    CHECK(where == std::this_thread::get_id());
    a->shutdown();
    std::error_code told;
    async_ping(a.list(), a->local_node(), no_timeout, {},
               asio::bind_executor(context, [&](std::error_code error, Duration) { told = error; }));
    CHECK_FALSE(told);
    context.restart();
    context.run_for(patience);
    CHECK(told == Errc::shutting_down);
}

TEST_CASE("a canceled operation ends with a code that equals the standard one", "[net]") {
    LoopbackNode a("a");
    SilentListener silent;
    asio::io_context context;
    asio::cancellation_signal signal;
    std::error_code told;
    async_join(a.list(), {silent.address()}, no_timeout,
               asio::bind_executor(context,
                                   asio::bind_cancellation_slot(
                                       signal.slot(), [&](std::error_code error, const JoinSummary& summary) {
                                           told = error;
                                           CHECK(summary.seeds.size() == 1);
                                       })));
    asio::post(context, [&] { signal.emit(asio::cancellation_type::terminal); });
    context.run_for(patience);
    CHECK(told == Errc::operation_canceled);
    CHECK(told == std::errc::operation_canceled);
    CHECK_FALSE(signal.slot().has_handler());
}

TEST_CASE("an operation keeps its node until it is over", "[net]") {
    SilentListener silent;
    asio::io_context context;
    asio::cancellation_signal signal;
    std::error_code told;
    std::optional<Memberlist> list = *Memberlist::create(quick_config("a"));
    async_join(*list, {silent.address()}, no_timeout,
               asio::bind_executor(context, asio::bind_cancellation_slot(
                                                signal.slot(), [&](std::error_code error,
                                                                   const JoinSummary&) { told = error; })));
    list.reset();
    asio::post(context, [&] { signal.emit(asio::cancellation_type::total); });
    context.run_for(patience);
    CHECK(told == Errc::operation_canceled);
}

TEST_CASE("a coroutine passes text, leaves out the mode, and gets the detail of an error", "[net]") {
    std::vector<std::string> news;
    Config config = quick_config("a");
    config.on_request["echo"] = [](const TopicRequest& request) {
        std::ignore = request.reply(request.payload);
    };
    config.on_request["refuse"] = [](const TopicRequest& request) { std::ignore = request.fail("sold out"); };
    config.on_message["news"] = [&](const TopicMessage& message) {
        news.emplace_back(as_text(message.payload));
    };
    Memberlist shop = Memberlist::create(config).value();
    run(order_tea(shop));
    CHECK(async_request(shop, "a", "refuse", "", patience, with_detail(asio::use_future))
              .get()
              .error()
              .detail == "sold out");
    run(learn_details(shop));
    CHECK(news == std::vector<std::string>{"one", "tea"});
}
