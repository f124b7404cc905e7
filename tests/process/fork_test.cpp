// Nodes in the child of a fork, and in its parent.
#include "base/fork.hpp"

#include <pthread.h>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <future>
#include <thread>

#include "memberlist/asio.hpp"
#include "memberlist/transports.hpp"
#include "process/child.hpp"
#include "serf/consul.hpp"
#include "serf/consul_services.hpp"
#include "serf/consul_watch.hpp"
#include "serf/serf.hpp"
#include "unit/net/loopback_node.hpp"
#include "unit/serf/snapshot_folder.hpp"

namespace memberlist::test::fork_test {
namespace {

using namespace std::chrono_literals;

template <class T>
bool blames_fork(const Result<T>& result) {
    return !result && result.error().code == Errc::shutting_down &&
           result.error().detail.find("fork()") != std::string::npos;
}

Config answering(const std::string& name) {
    Config config = quick_config(name);
    config.secret_key = Bytes(32, 7);
    config.on_request["greet"] = [](const TopicRequest& request) { std::ignore = request.reply("hello"); };
    return config;
}

Config over_tcp(const std::string& name) {
    Config config = answering(name);
    config.transport = transports::make_transport(transports::Framing::dskit);
    return config;
}

// Counts the lines of the log that mention a fork.
LogSink counting_forks(std::atomic<int>& lines) {
    return [&lines](const LogRecord& record) {
        if (log_line(record).find("fork()") != std::string::npos) ++lines;
    };
}

// Collects the standard error of a child.
class ErrorOutput {
public:
    ErrorOutput() { CHILD_CHECK(file_ != nullptr && ::dup2(fileno(file_), STDERR_FILENO) >= 0); }

    bool blames_fork_once() const {
        std::string text(4'096, '\0');
        CHILD_CHECK(::pread(fileno(file_), text.data(), text.size(), 0) >= 0);
        return text.find("fork()") != std::string::npos && text.find("fork()") == text.rfind("fork()");
    }

private:
    std::FILE* const file_ = std::tmpfile();
};

// Handlers of forks, which a global of the program registers.
std::function<void()> in_program_before_fork;
std::function<void()> in_program_in_child;
[[maybe_unused]] const int program_watches_forks = ::pthread_atfork(
    [] {
        if (in_program_before_fork) in_program_before_fork();
    },
    nullptr,
    [] {
        if (in_program_in_child) in_program_in_child();
    });

// Repeats `work` on a thread while this object exists.
std::jthread keep_doing(const std::function<void()>& work) {
    return std::jthread([work](const std::stop_token& stop) {
        while (!stop.stop_requested()) work();
    });
}

TEST_CASE("an inherited node refuses every call with the reason, and the parent's goes on") {
    std::atomic<int> logged = 0;
    Config config = answering("a");
    config.log = counting_forks(logged);
    std::optional<Memberlist> node = Memberlist::create(config).value();
    Memberlist peer = Memberlist::create(answering("b")).value();
    REQUIRE(node->join(peer.bound_address().to_string()));
    Table table = node->table("t");
    REQUIRE(table.set("key", "value"));
    EventStream events = node->events();

    const Child child([&] {
        const ErrorOutput output;
        CHILD_CHECK(!node->is_ready() && output.blames_fork_once());
        CHILD_CHECK(blames_fork(node->leave(2s)));
        CHILD_CHECK(blames_fork(node->wait_until_ready()));
        CHILD_CHECK(blames_fork(node->request("b", "greet", "", 1h)));
        CHILD_CHECK(blames_fork(node->post("nobody", "topic", "text")));
        CHILD_CHECK(blames_fork(node->broadcast("topic", "text")));
        CHILD_CHECK(blames_fork(node->send_best_effort(peer.local_node(), {})));
        CHILD_CHECK(blames_fork(node->confirm_dead("b")));
        CHILD_CHECK(blames_fork(table.set("key", "other")));
        CHILD_CHECK(blames_fork(node->table("new").status()));
        while (events.try_next()) {
        }
        CHILD_CHECK(blames_fork(events.next()));
        std::error_code ended;
        node->start_leave(no_timeout, [&](std::error_code error) { ended = error; });
        CHILD_CHECK(ended == Errc::shutting_down);
        CHILD_CHECK(node->members().size() == 2 && table.snapshot().find("a", "key") == "value");
        CHILD_CHECK(output.blames_fork_once() && logged == 0);
        table.close();
        node.reset();
    });
    CHECK(child.succeeds());
    CHECK(node->is_ready());
    CHECK(peer.request("a", "greet", "", patience, SendMode::stream));
    CHECK(logged == 0);
}

TEST_CASE("an asynchronous call says why an inherited node refuses it") {
    std::atomic<int> logged = 0;
    Config config = quick_config("a");
    config.log = counting_forks(logged);
    Memberlist node = Memberlist::create(config).value();
    EventStream events = node.events();
    CHECK(Child([&] {
              const ErrorOutput output;
              node.start_rejoin(no_timeout, [](std::error_code, const JoinSummary&) {});
              CHILD_CHECK(output.blames_fork_once());
          }).succeeds());
    CHECK(Child([&] {
              while (events.try_next()) {
              }
              const ErrorOutput output;
              std::error_code ended;
              events.start_next([&](std::error_code error, const EventRecord&) { ended = error; });
              CHILD_CHECK(ended == Errc::shutting_down && output.blames_fork_once());
          }).succeeds());
}

TEST_CASE("a child does not keep the parent's port, and its own node works") {
    const auto config_of = GENERATE(&answering, &over_tcp);
    Memberlist node = Memberlist::create(config_of("a")).value();
    Config successor = config_of("successor");
    successor.bind_port = node.bound_address().port;
    Memberlist peer = Memberlist::create(config_of("b")).value();
    const Signal has_stopped;
    const Child child([&] {
        has_stopped.await();
        auto own = Memberlist::create(successor);
        CHILD_CHECK(own && own->join(peer.bound_address().to_string()));
        node.shutdown();  // must not close the descriptors that the new node has taken over
        CHILD_CHECK(own->request("b", "greet", "", patience));
        CHILD_CHECK(own->leave());
    });
    node.shutdown();
    has_stopped.give();
    CHECK(child.succeeds());
}

TEST_CASE("a child gives up on a port that its parent keeps") {
    const Memberlist node = Memberlist::create(quick_config("a")).value();
    Config rival = quick_config("rival");
    rival.bind_port = node.bound_address().port;
    CHECK(Child([&] {
              const auto own = Memberlist::create(rival);
              CHILD_CHECK(!own && own.error().code == Errc::bind_failed);
          }).succeeds());
}

TEST_CASE("a child keeps a descriptor whose number was once that of a node's socket") {
    Memberlist::create(quick_config("a")).value().shutdown();
    const std::array<Signal, 8> pipes;
    CHECK(Child([&] {
              for (const Signal& pipe : pipes) pipe.give();
          }).succeeds());
}

TEST_CASE("a node that has stopped without being joined can be destroyed in a child") {
    std::optional<Memberlist> node = Memberlist::create(quick_config("a")).value();
    EventStream events = node->events();
    node->defer([&](std::error_code) { node->shutdown(); });
    while (events.next()) {
    }
    CHECK(Child([&] { node.reset(); }).succeeds());
}

TEST_CASE("a fork waits for the holder of a Mutex") {
    Mutex mutex;
    bool is_half_done = false;
    const auto holder = keep_doing([&] {
        const std::lock_guard lock(mutex);
        is_half_done = true;
        std::this_thread::yield();
        is_half_done = false;
    });
    for (int i = 0; i < 50; ++i) {
        REQUIRE(Child([&] {
                    CHILD_CHECK(!is_half_done);
                    const std::lock_guard lock(mutex);
                }).succeeds());
    }
}

// Otherwise each would wait the second after which a fork passes the one before it.
TEST_CASE("a fork that has ended does not hold up the next") {
    CHECK(eventually([forks = 0]() mutable { return Child([] {}).succeeds() && ++forks == 150; }));
}

// Forks that overlap leave a node no time for its locks. Here, each waits a second for the holder.
TEST_CASE("the forks of several threads take turns") {
    Mutex mutex;
    const std::lock_guard lock(mutex);
    const auto began = std::chrono::steady_clock::now();
    std::array<std::future<bool>, 3> forks;
    for (auto& fork : forks) fork = std::async(std::launch::async, [] { return Child([] {}).succeeds(); });
    for (auto& fork : forks) CHECK(fork.get());
    CHECK(std::chrono::steady_clock::now() - began >= 2s);
}

TEST_CASE("a fork does not wait forever for the holder of a Mutex") {
    Mutex mutex;
    std::promise<void> holds;
    std::promise<void> has_forked;
    const std::jthread holder([&] {
        const std::lock_guard lock(mutex);
        holds.set_value();
        has_forked.get_future().wait();
    });
    holds.get_future().wait();
    CHECK(Child([] {}).succeeds());
    has_forked.set_value();
}

TEST_CASE("the program's handler in the child already finds the node left behind") {
    const Memberlist node = Memberlist::create(quick_config("a")).value();
    bool was_ready = true;
    in_program_in_child = [&] { was_ready = node.is_ready(); };
    CHECK(Child([&] { CHILD_CHECK(!was_ready); }).succeeds());
    in_program_in_child = nullptr;
}

TEST_CASE("the program's handler before a fork may wait for a thread that uses a node") {
    const Memberlist node = Memberlist::create(quick_config("a")).value();
    std::size_t members = 0;
    in_program_before_fork = [&] { std::thread([&] { members = node.members().size(); }).join(); };
    CHECK(Child([] {}).succeeds());
    in_program_before_fork = nullptr;
    CHECK(members == 1);
}

TEST_CASE("a Condition works in a child, although a thread of the parent waits for it") {
    Mutex mutex;
    std::optional<Condition> changed(std::in_place);
    int round = 0;
    int waiting_for = 0;
    const auto await_round = [&](int wanted) {
        std::unique_lock lock(mutex);
        waiting_for = wanted;
        changed->wait(lock, [&] { return round == wanted; });
    };
    const auto start_round = [&](int next) {
        const std::lock_guard lock(mutex);
        if (waiting_for != next) return false;
        round = next;
        changed->notify_one();
        return true;
    };
    const std::jthread waiter(await_round, 1);
    REQUIRE(eventually([&] {
        const std::lock_guard lock(mutex);
        return waiting_for == 1;
    }));
    CHECK(Child([&] { changed.reset(); }).succeeds());
    CHECK(Child([&] {
              std::jthread own(await_round, 2);
              CHILD_CHECK(eventually([&] { return start_round(2); }));
              own.join();
              changed.reset();
          }).succeeds());
    start_round(1);
}

TEST_CASE("no call hangs in the child of a busy process") {
    Config config = answering("a");
    config.keyring = std::make_shared<Keyring>();
    Memberlist node = Memberlist::create(config).value();
    Memberlist peer = Memberlist::create(answering("b")).value();
    REQUIRE(node.join(peer.bound_address().to_string()));
    Table table = node.table("t");
    const auto use = [&] {
        std::ignore = node.members();
        std::ignore = node.stats();
        std::ignore = table.set("key", "value");
        std::ignore = node.post("b", "topic", "text");
    };
    const auto reader = keep_doing(use);
    const auto key_reader = keep_doing([&] { std::ignore = config.keyring->keys(); });
    for (int i = 0; i < 50; ++i) {
        REQUIRE(Child([&] {
                    use();
                    CHILD_CHECK(config.keyring->keys().size() == 1);
                    node.shutdown();
                }).succeeds());
    }
    CHECK(peer.request("a", "greet", "", patience));
}

TEST_CASE("a child does not wait for a watcher or a reader that runs in the parent") {
    Memberlist node = Memberlist::create(quick_config("a")).value();
    Table table = node.table("t");
    EventStream events = node.events();
    const Signal has_entered;
    const Signal may_return;
    const auto block = [&](const auto&...) {
        has_entered.give();
        may_return.await();
    };
    SECTION("a watcher") {
        std::optional<TableWatch> watch = table.watch("key", block);
        REQUIRE(table.set("key", "value"));
        has_entered.await();
        CHECK(Child([&] { watch.reset(); }).succeeds());

        may_return.give();
    }
    SECTION("a reader") {
        REQUIRE(node.wait_until_ready());
        while (events.try_next()) {
        }
        events.start_next(block);
        node.start_set_metadata(Bytes(1), no_timeout, [](std::error_code) {});
        has_entered.await();
        CHECK(Child([&] {
                  bool has_ended = false;
                  events.start_next([&](std::error_code, const EventRecord&) { has_ended = true; });
                  CHILD_CHECK(has_ended);
              }).succeeds());
        may_return.give();
    }
    node.shutdown();
}

TEST_CASE("a node on the program's executor goes on in the child, as after daemon()") {
    Memberlist peer = Memberlist::create(answering("b")).value();
    const std::string seed = peer.bound_address().to_string();
    const Child starter([&] {
        asio::io_context context;
        Memberlist node = Memberlist::create_on(context.get_executor(), answering("a")).value();
        context.poll();
        const Child daemon([&] {
            const auto runner = std::async(std::launch::async, [&] { context.run(); });
            CHILD_CHECK(node.is_ready() && node.join(seed));
            CHILD_CHECK(node.request("b", "greet", "", patience, SendMode::packet));
            CHILD_CHECK(node.leave());
            node.shutdown();
        });
        CHILD_CHECK(daemon.succeeds());
    });
    CHECK(starter.succeeds());
}

TEST_CASE("a Serf node on the program's executor goes on writing its snapshot in the child") {
    const serf::SnapshotFolder folder;
    const Child starter([&] {
        asio::io_context context;
        serf::Config config = serf::Config::lan();
        config.node = quick_config("a");
        config.snapshot = folder.path();
        serf::Serf node = serf::Serf::create(config, [&](Config inner) {
                              return Memberlist::create_on(context.get_executor(), std::move(inner));
                          }).value();
        context.poll();
        const Child daemon([&] {
            const auto runner = std::async(std::launch::async, [&] { context.run(); });
            CHILD_CHECK(node.user_event("deploy", Bytes()));
            CHILD_CHECK(
                eventually([&] { return folder.read().find("event-clock: 1") != std::string::npos; }));
            node.shutdown();
        });
        CHILD_CHECK(daemon.succeeds());
    });
    CHECK(starter.succeeds());
}

TEST_CASE("a node on the program's executor goes on after the other process has destroyed its copy") {
    std::optional<asio::io_context> context(std::in_place);
    { const asio::steady_timer earlier(*context); }  // decides in which order the context ends
    std::optional<Memberlist> node = Memberlist::create_on(context->get_executor(), answering("a")).value();
    REQUIRE(Child([&] {
                node.reset();
                context.reset();
            }).succeeds());
    const std::jthread runner([&] { context->run(); });
    CHECK(Memberlist::create(answering("b")).value().join(node->bound_address().to_string()));
    node->shutdown();
}

TEST_CASE("a node on the program's executor stops if its transport's thread is gone") {
    std::atomic<int> logged = 0;
    asio::io_context context;
    Config config = over_tcp("a");
    config.log = counting_forks(logged);
    Memberlist node = Memberlist::create_on(context.get_executor(), config).value();
    const Memberlist peer = Memberlist::create(over_tcp("b")).value();
    CHECK(Child([&] {
              context.notify_fork(asio::execution_context::fork_child);
              const auto runner = std::async(std::launch::async, [&] { context.run(); });
              CHILD_CHECK(!node.join(peer.bound_address().to_string()));
              runner.wait();
              CHILD_CHECK(logged == 1 && node.broadcast("topic", "text").error().code == Errc::shutting_down);
          }).succeeds());
    node.shutdown();
    context.run();
}

TEST_CASE("an inherited Serf node and its threads for Consul refuse every call") {
    auto config =
        serf::consul_config({.node_id = "6ba7b810-9dad-11d1-80b4-00c04fd430c8", .build = "1.14.11"}).value();
    config.node = quick_config("a");
    std::optional<serf::Serf> node = serf::Serf::create(config).value();
    const serf::ConsulApi api{.address = node->memberlist().bound_address().to_string()};
    auto registration = serf::register_services(*node, {{.name = "web", .port = 80}}, api, nullptr).value();
    auto watch = serf::watch_service(*node, {.name = "db"}, api, nullptr).value();
    const Child child([&] {
        CHILD_CHECK(blames_fork(node->user_event("deploy", Bytes())));
        CHILD_CHECK(blames_fork(node->start_query("load", Bytes(), {}, [](const serf::QueryReply&) {})));
        CHILD_CHECK(blames_fork(node->leave()));
        int refused = 0;
        const auto count = [&](std::error_code error) { refused += error == Errc::shutting_down ? 1 : 0; };
        node->start_leave(count);
        node->start_remove_failed_node("b", false, count);
        CHILD_CHECK(refused == 2);
        CHILD_CHECK(blames_fork(registration->status()));
        CHILD_CHECK(blames_fork(registration->set_health("web", serf::ConsulHealth::passing)));
        CHILD_CHECK(blames_fork(registration->wait_until_synced(1h)));
        CHILD_CHECK(blames_fork(watch->instances()));
        CHILD_CHECK(blames_fork(watch->wait_until_known(1h)));
        CHILD_CHECK(blames_fork(serf::watch_service(*node, {.name = "db"}, api, nullptr)));
        CHILD_CHECK(blames_fork(serf::register_services(*node, {}, api, nullptr)));
        registration.reset();
        watch.reset();
        node.reset();
    });
    CHECK(child.succeeds());
    CHECK(node->user_event("deploy", Bytes()));
}

}  // namespace
}  // namespace memberlist::test::fork_test
