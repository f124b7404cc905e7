// An Executor passes between the library's Asio and the program's, which this file uses.
#include <asio/io_context.hpp>
#include <asio/ip/udp.hpp>
#include <asio/steady_timer.hpp>
#include <asio/strand.hpp>
#include <future>
#include <thread>

#include "memberlist/asio.hpp"
#include "support/eventually.hpp"
#include "unit/net/loopback_node.hpp"
#include "unit/net/scripted_transport.hpp"

namespace memberlist::test::own_executor_test {
namespace {

using namespace std::chrono_literals;

// A node, and the executor of its thread.
struct OwnThread {
    OwnThread() {
        std::promise<std::thread::id> found;
        node.defer([&](std::error_code) { found.set_value(std::this_thread::get_id()); });
        id = found.get_future().get();
    }
    Config config() const {
        Config config = quick_config("a");
        config.transport = transport;
        return config;
    }

    std::shared_ptr<ScriptedTransport> transport = std::make_shared<ScriptedTransport>();
    Memberlist node = Memberlist::create(config()).value();
    Executor executor = transport->port.value().own_executor().value();
    std::thread::id id;
};

TEST_CASE("an Executor returns the executor that it was given", "[net]") {
    asio::io_context context;
    const Executor executor = context.get_executor();
    CHECK(executor.value() == asio::any_io_executor(context.get_executor()));
    CHECK(executor.value().target<asio::io_context::executor_type>() != nullptr);
}

TEST_CASE("the executors of one node's thread are equal, and differ from another's", "[net]") {
    const OwnThread one;
    const OwnThread other;
    const Executor again = one.transport->port.value().own_executor().value();
    CHECK(one.executor.value() == again.value());
    CHECK(&one.executor.value() == &again.value());
    CHECK(one.executor.value() != other.executor.value());
}

TEST_CASE("the program's timers and sockets complete on the node's own thread", "[net]") {
    const OwnThread own;
    std::promise<std::thread::id> rang;
    asio::steady_timer timer(asio::make_strand(own.executor.value()), 1ms);
    timer.async_wait([&](std::error_code) { rang.set_value(std::this_thread::get_id()); });
    CHECK(rang.get_future().get() == own.id);

    std::promise<std::thread::id> arrived;
    asio::ip::udp::socket socket(own.executor.value(), {asio::ip::address_v4::loopback(), 0});
    socket.send_to(asio::buffer("x"), socket.local_endpoint());
    socket.async_wait(asio::socket_base::wait_read,
                      [&](std::error_code) { arrived.set_value(std::this_thread::get_id()); });
    CHECK(arrived.get_future().get() == own.id);
}

TEST_CASE("a node's own thread stays until the program's operations on it have ended", "[net]") {
    OwnThread own;
    EventStream events = own.node.events();
    std::atomic<bool> has_completed = false;
    asio::steady_timer timer(own.executor.value(), 1h);
    timer.async_wait([&](std::error_code) { has_completed = true; });
    own.node.defer([&](std::error_code) { own.node.shutdown(); });
    while (events.next()) {
    }
    asio::post(own.executor.value(), [&] { timer.cancel(); });
    own.node.shutdown();
    CHECK(has_completed);
}

TEST_CASE("an executor that no longer tracks work does not keep the node's own thread", "[net]") {
    OwnThread own;
    const auto work = asio::execution::outstanding_work;
    const asio::any_io_executor untracked =
        asio::prefer(asio::prefer(own.executor.value(), work.tracked), work.untracked);
    own.node.shutdown();
    CHECK(untracked == own.executor.value());
}

TEST_CASE("a second node can run on the thread of the first", "[net]") {
    const OwnThread own;
    LoopbackNode peer("peer");
    Memberlist guest = Memberlist::create_on(own.executor, quick_config("guest")).value();
    CHECK(guest.join(peer.address()));
    std::promise<std::thread::id> found;
    guest.defer([&](std::error_code) { found.set_value(std::this_thread::get_id()); });
    CHECK(found.get_future().get() == own.id);
}

TEST_CASE("one poll of the program's context stops a node and frees its port", "[net]") {
    asio::io_context context;
    Config config = quick_config("a");
    Memberlist node = Memberlist::create_on(context.get_executor(), config).value();
    context.poll();
    node.shutdown();
    context.poll();
    CHECK(context.stopped());
    config.bind_port = node.bound_address().port;
    CHECK(Memberlist::create(config));
}

}  // namespace
}  // namespace memberlist::test::own_executor_test
