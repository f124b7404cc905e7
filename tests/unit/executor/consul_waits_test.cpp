// Waiting for Consul never stops a node.
#include <asio/bind_cancellation_slot.hpp>
#include <asio/cancellation_signal.hpp>
#include <asio/strand.hpp>

#include "consul/async_waits.hpp"
#include "serf/asio.hpp"
#include "serf/consul.hpp"
#include "serf/consul_watch.hpp"
#include "unit/executor/server.hpp"
#include "unit/net/silent_listener.hpp"

namespace memberlist::test::consul_waits_test {
namespace {

// A client whose Consul never answers.
struct Client {
    serf::Config config() const {
        serf::Config config =
            serf::consul_config({.node_id = "8a6b5e2c-0b0e-4c58-9d9d-5d3f0e5a7c11", .build = "1.14.11"})
                .value();
        config.node = serf_config("a").node;
        return config;
    }
    void run_until(const std::function<bool()>& is_done) {
        server.context.restart();
        while (!is_done()) REQUIRE(server.context.run_one_for(1min) == 1);
    }

    const SilentListener consul;
    Server server;
    serf::Serf node = server.create(config());
    const serf::ConsulApi api{.address = consul.address()};
    std::unique_ptr<serf::ConsulRegistration> web =
        serf::register_services(node, {{.name = "web", .port = 80}}, api, nullptr).value();
    std::unique_ptr<serf::ConsulWatch> db = serf::watch_service(node, {.name = "db"}, api, nullptr).value();
};

TEST_CASE_METHOD(Client,
                 "a wait for Consul fails in a callback and on the node's context, where it may still poll") {
    std::vector<std::error_code> errors;
    const auto wait = [&](auto...) {
        for (const Duration timeout : {Duration(1h), Duration(0s)}) {
            errors.push_back(web->wait_until_synced(timeout).error().code);
            errors.push_back(db->wait_until_known(timeout).error().code);
        }
    };
    SECTION("a callback") { Memberlist(node.memberlist()).defer(wait); }
    SECTION("the context") { asio::post(server.context, wait); }
    server.poll();
    CHECK(errors == std::vector<std::error_code>{Errc::would_deadlock, Errc::would_deadlock, Errc::timed_out,
                                                 Errc::timed_out});
}

TEST_CASE_METHOD(Client, "a wait for Consul fails on the context of a node that runs on a busy strand") {
    const auto on_strand =
        std::bind_front(Memberlist::create_on, Executor(asio::make_strand(server.context)));
    serf::Serf other = serf::Serf::create(config(), on_strand).value();
    const auto watch = serf::watch_service(other, {.name = "db"}, api, nullptr).value();
    std::error_code error;
    asio::post(server.context, [&] {
        REQUIRE(other.user_event("work"));
        error = watch->wait_until_known(1s).error().code;
    });
    server.poll();
    CHECK(error == Errc::would_deadlock);
}

TEST_CASE_METHOD(Client, "a thread that does not run the node's context may wait for Consul") {
    CHECK(web->wait_until_synced(1ms).error().code == Errc::timed_out);
    CHECK(db->wait_until_known(1ms).error().code == Errc::timed_out);
}

TEST_CASE_METHOD(Client, "an async_ wait for Consul ends once, and says why") {
    const bool has_timeout = GENERATE(false, true);
    std::vector<Error> errors;
    std::array<asio::cancellation_signal, 2> signals;
    const auto token = [&](asio::cancellation_signal& signal) {
        return with_detail(asio::bind_cancellation_slot(
            signal.slot(), [&](const auto& result) { errors.push_back(result.error()); }));
    };
    const Duration timeout = has_timeout ? Duration(0s) : Duration::max();
    async_wait_until_synced(*web, timeout, token(signals[0]));
    async_wait_until_known(*db, timeout, token(signals[1]));
    Errc expected = Errc::timed_out;
    if (!has_timeout) {
        server.poll();
        CHECK(errors.empty());
        const int end = GENERATE(0, 1, 2);
        expected = end == 2 ? Errc::shutting_down : Errc::operation_canceled;
        for (asio::cancellation_signal& signal : signals) {
            if (end == 0) signal.emit(asio::cancellation_type::terminal);
        }
        if (end == 1) web.reset(), db.reset();
        if (end == 2) node.shutdown();
    }
    run_until([&] { return errors.size() == 2; });
    server.poll();
    REQUIRE(errors.size() == 2);
    for (const Error& error : errors) {
        CHECK(error.code == expected);
        if (has_timeout) CHECK_FALSE(error.detail.empty());
    }
}

TEST_CASE_METHOD(Client, "an async_ wait succeeds when its condition holds, at the start or later") {
    const auto waits = std::make_shared<consul::AsyncWaits>(node.memberlist());
    bool holds = GENERATE(false, true);
    std::optional<std::error_code> outcome;
    consul::AsyncWaits::start(
        waits, holds ? 0s : 1h, [&] { return holds; }, [&](std::error_code error) { outcome = error; },
        Memberlist(node.memberlist()).reserve());
    server.poll();
    waits->look();
    server.poll();
    REQUIRE(outcome.has_value() == holds);
    holds = true;
    waits->look();
    server.poll();
    CHECK((outcome && !*outcome));
}

TEST_CASE_METHOD(Client,
                 "only the last registration writes its end, and the node's context does not wait for that") {
    std::vector<std::string> node_log;
    serf::Config logging = config();
    logging.node.name = "b";
    logging.tags["id"].back() = '2';
    logging.node.seeds = {node.local_member().address.to_string()};
    logging.node.log_level = LogLevel::warn;
    logging.node.log = [&](const LogRecord& record) { node_log.push_back(render(record)); };
    serf::Serf other = server.create(logging);
    const serf::ConsulApi closed{.address = SilentListener().address()};
    std::atomic<int> lines = 0;
    const auto start = [&] {
        return serf::register_services(other, {{.name = "web", .port = 80, .health_ttl = 1h}}, closed,
                                       [&](const LogRecord&) { ++lines; })
            .value();
    };
    auto older = start();
    auto newer = start();
    run_until([&] { return lines == 2; });

    older.reset();
    CHECK(lines == 2);
    asio::post(server.context, [&] { newer.reset(); });
    const auto is_warning = [](const std::string& line) {
        return line.starts_with("a registration has ended");
    };
    run_until([&] { return lines > 2 || std::ranges::any_of(node_log, is_warning); });
    CHECK(lines == 2);
    other.shutdown();
    server.poll();
}

TEST_CASE("the async_ waits work with a mock") {
    struct Mock : serf::ConsulRegistration {
        Result<void> status() const override { return Errc::remote_error; }
    };
    asio::io_context context;
    std::error_code outcome;
    async_wait_until_synced(Mock(), 1s,
                            asio::bind_executor(context, [&](std::error_code error) { outcome = error; }));
    context.run();
    CHECK(outcome == Errc::remote_error);
}

}  // namespace
}  // namespace memberlist::test::consul_waits_test
