// send_reliable() on the caller's thread.
#include "net/direct_sender.hpp"

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/read.hpp>
#include <future>

#include "support/metrics_recorder.hpp"
#include "unit/net/loopback_node.hpp"
#include "unit/net/silent_listener.hpp"

namespace memberlist::test::direct_sender_test {
namespace {

using asio::ip::tcp;
using namespace std::chrono_literals;

Node at(const std::string& address) {
    Node node;
    node.address = SocketAddress::parse(address).value();
    return node;
}

// Its message is larger than the buffers of a connection that nobody reads.
struct Uncompressed {
    static Config config(Duration tcp_timeout) {
        Config all = quick_config("a");
        all.compression = CompressionMethod::none;
        all.tcp_timeout = tcp_timeout;
        return all;
    }
    explicit Uncompressed(Duration tcp_timeout = 1h)
        : node(Memberlist::create(config(tcp_timeout)).value()) {}
    Result<void> send(Duration timeout) {
        return node.send_reliable(at(deaf.address()), Bytes(19 << 20), timeout);
    }

    SilentListener deaf;
    Memberlist node;
};

TEST_CASE("send_reliable() works under a lock that a callback waits for, and is counted") {
    const auto key = GENERATE(Bytes(), Bytes(16, 1));
    const auto with_key = [&](const std::string& name) {
        Config config = quick_config(name);
        config.label = "ours";
        config.secret_key = key;
        return config;
    };
    LoopbackNode peer(with_key("peer"));
    const auto metrics = std::make_shared<MetricsRecorder>();
    Config config = with_key("a");
    config.metrics = metrics;
    std::mutex mutex;
    Memberlist node = Memberlist::create(config).value();
    std::unique_lock lock(mutex);
    node.defer([&](std::error_code) { const std::lock_guard wanted(mutex); });

    const std::string large(3 << 20, 'x');
    for (const std::string& text : {std::string("small"), large}) {
        CHECK(node.send_reliable(peer->local_node(), as_bytes(text)));
        CHECK(peer.events().wait_for_payload(text));
    }
    const Stats stats = node.stats();
    CHECK(stats.user_messages_sent == 2);
    CHECK(stats.streams_dialed == 2);
    CHECK(stats.encryptions == (key.empty() ? 0 : 2));

    lock.unlock();
    REQUIRE(node.wait_until_ready());
    CHECK(node.send_reliable(peer->local_node(), as_bytes("last")));
    node.shutdown();
    CHECK(metrics->counted("memberlist.user_messages_sent") == 3);
    CHECK(metrics->counted("memberlist.streams_dialed") == 3);
    CHECK(metrics->counted("memberlist.encryptions") == (key.empty() ? 0 : 3));
    CHECK(metrics->counted("memberlist.tcp.sent") > 0);
}

TEST_CASE("many threads call send_reliable() at once") {
    LoopbackNode peer("peer");
    LoopbackNode node("a");
    const auto send_some = [&] {
        int sent = 0;
        for (int i = 0; i < 25; ++i)
            sent += node->send_reliable(peer->local_node(), as_bytes("text")).has_value();
        return sent;
    };
    std::vector<std::future<int>> senders(8);
    for (auto& sender : senders) sender = std::async(std::launch::async, send_some);
    for (auto& sender : senders) CHECK(sender.get() == 25);
    CHECK(eventually([&] { return peer.events().count<UserMessage>() == 200; }));
}

TEST_CASE("send_reliable() ends at its timeout, or at that of the stream, and the next call works") {
    const bool has_own_timeout = GENERATE(true, false);
    Uncompressed sender(has_own_timeout ? Duration(1h) : 200ms);
    CHECK(sender.send(has_own_timeout ? Duration(200ms) : no_timeout).error().code == Errc::timed_out);
    LoopbackNode peer("peer");
    CHECK(eventually(
        [&] { return sender.node.send_reliable(peer->local_node(), as_bytes("next")).has_value(); }));
    CHECK(peer.events().wait_for_payload("next"));
}

TEST_CASE("a shutdown ends send_reliable(), even while the node waits for the sender's lock") {
    std::mutex mutex;
    Uncompressed sender;
    auto sent = std::async(std::launch::async, [&] {
        const std::lock_guard lock(mutex);
        sender.node.defer([&](std::error_code) { const std::lock_guard wanted(mutex); });
        return sender.send(no_timeout);
    });
    sender.deaf.wait_for_request();
    sender.node.shutdown();
    CHECK(sent.get().error().code == Errc::shutting_down);
    CHECK(sender.send(no_timeout).error().code == Errc::shutting_down);
    CHECK(sender.node.stats().streams_dialed == 1);
}

TEST_CASE("send_reliable() names what is wrong") {
    Config config = quick_config("a");
    config.require_node_names = true;
    Memberlist node = Memberlist::create(config).value();
    Node to = at(own_host() + ":1");
    CHECK(node.send_reliable(to, as_bytes("text")).error().code == Errc::invalid_argument);
    to.name = "nobody";
    CHECK(node.send_reliable(to, as_bytes("text"), -1s).error().code == Errc::invalid_argument);
    CHECK(node.send_reliable(to, Bytes((20 << 20) + 1)).error().code == Errc::message_too_large);
    CHECK(node.stats().user_messages_sent == 0);
    CHECK(node.send_reliable(to, as_bytes("text")).error().code == std::errc::connection_refused);
}

// Takes connections only when the test says so, and tells whether their sender has closed them.
struct SlowReceiver {
    Node node() const { return at("127.0.0.1:" + std::to_string(acceptor.local_endpoint().port())); }
    tcp::socket accept() {
        tcp::socket stream = acceptor.accept();
        stream.non_blocking(true);
        return stream;
    }
    static bool has_ended(tcp::socket& stream) {
        std::array<char, 1'024> bytes{};
        std::error_code error;
        asio::read(stream, asio::buffer(bytes), error);
        return error == asio::error::eof;
    }

    asio::io_context context;
    tcp::acceptor acceptor{context, {asio::ip::address_v4::loopback(), 0}};
};

TEST_CASE("a node closes the socket of send_reliable() in the end, even if its receiver does not") {
    SlowReceiver receiver;
    LoopbackNode node("a");
    for (int i = 0; i < 2; ++i) {
        REQUIRE(node->send_reliable(receiver.node(), as_bytes("text")));
        tcp::socket stream = receiver.accept();
        CHECK(eventually([&] { return SlowReceiver::has_ended(stream); }));
    }
}

TEST_CASE("a written socket gives its place back as soon as its receiver has closed") {
    SlowReceiver receiver;
    net::DirectSender sender({}, 100, [] {});
    // The sender may look before the end has arrived, so it has several tries.
    CHECK(eventually([&] {
        REQUIRE(sender.send(receiver.node(), as_bytes("text"), no_timeout));
        receiver.accept();
        return !sender.tidy_up({});
    }));
}

TEST_CASE("the backlog of one receiver does not make calls to another one wait") {
    SlowReceiver stalled, healthy;
    net::DirectSender sender({}, 8, [] {});
    // The oldest socket is still young after a call that has not waited, unless the host is busy.
    CHECK(eventually([&] {
        const auto began = std::chrono::steady_clock::now();
        for (int i = 0; i < 8; ++i) REQUIRE(sender.send(stalled.node(), as_bytes("text"), no_timeout));
        REQUIRE(sender.send(healthy.node(), as_bytes("text"), no_timeout));
        const bool has_waited = std::chrono::steady_clock::now() - began >= 500ms;
        for (int i = 0; i < 8; ++i) stalled.accept();
        healthy.accept();
        REQUIRE(eventually([&] { return !sender.tidy_up({}); }));
        return !has_waited;
    }));
}

TEST_CASE("a sender that has outrun its receiver waits for a while, and then closes its oldest socket") {
    SlowReceiver receiver;
    int asked = 0;
    net::DirectSender sender({}, 3, [&] { ++asked; });
    const auto began = std::chrono::steady_clock::now();
    for (int i = 0; i < 4; ++i) REQUIRE(sender.send(receiver.node(), as_bytes("text"), no_timeout));
    CHECK(std::chrono::steady_clock::now() - began >= 500ms);
    CHECK(asked == 1);
    tcp::socket oldest = receiver.accept();
    CHECK(eventually([&] { return SlowReceiver::has_ended(oldest); }));

    for (int i = 0; i < 3; ++i) receiver.accept();
    CHECK(eventually([&] { return !sender.tidy_up({}); }));
    REQUIRE(sender.send(receiver.node(), as_bytes("text"), no_timeout));
    CHECK(asked == 2);
    sender.stop();
    tcp::socket last = receiver.accept();
    CHECK(eventually([&] { return SlowReceiver::has_ended(last); }));
}

}  // namespace
}  // namespace memberlist::test::direct_sender_test
