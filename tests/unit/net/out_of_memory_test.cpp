// A node for which the system has no memory: what met the lack of memory is dropped, and the node
// goes on.
#include <future>

#include "support/failing_allocations.hpp"
#include "unit/net/loopback_node.hpp"
#include "unit/net/one_thread_room.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

std::uint64_t inputs_dropped(const Memberlist& list) {
    for (const DropCount& drop : list.stats().drops) {
        if (drop.reason == "limit_exceeded") return drop.count;
    }
    return 0;
}

// Part of the application. Has no memory for as long as the test says so.
struct PoorApplication final : PingDelegate {
    Bytes ack_payload() override {
        spend();
        return {};
    }
    void spend() const {
        if (is_poor) throw std::bad_alloc();
    }
    bool is_poor = false;
};

// A transport with memory for a number of calls, then for none, until it is rich again.
class PoorTransport final : public Transport {
public:
    PoorTransport(const std::shared_ptr<Switchboard>& board, const std::string& address)
        : inner_(board, address) {}

    Result<SocketAddress> start(const SocketAddress& wanted, NodePort node) override {
        return inner_.start(wanted, std::move(node));
    }
    std::error_code send_packet(const SocketAddress& to, BytesView packet) override {
        spend();
        return inner_.send_packet(to, packet);
    }
    std::unique_ptr<TransportStream> open_stream(const SocketAddress& to, StreamPort port) override {
        spend();
        auto stream = inner_.open_stream(to, std::move(port));
        return stream == nullptr ? nullptr : std::make_unique<Stream>(*this, std::move(stream));
    }
    void stop() override { inner_.stop(); }

    std::optional<int> calls_left;  // absent: any number

private:
    class Stream final : public TransportStream {
    public:
        Stream(PoorTransport& transport, std::unique_ptr<TransportStream> inner)
            : transport_(transport), inner_(std::move(inner)) {}
        void write(Bytes data) override {
            transport_.spend();
            inner_->write(std::move(data));
        }
        void finish() override {
            transport_.spend();
            inner_->finish();
        }

    private:
        PoorTransport& transport_;
        std::unique_ptr<TransportStream> inner_;
    };

    void spend() {
        if (calls_left && (*calls_left)-- <= 0) throw std::bad_alloc();
    }

    MemoryTransport inner_;
};

// How often, and how, an operation ended.
struct Ending {
    template <class... Args>
    Completion<Args...> take() {
        return [this](std::error_code code, const Args&...) {
            ++count;
            error = code;
        };
    }
    int count = 0;
    std::error_code error;
};

struct PoorPair {
    PoorPair() {
        Config config = Config::lan();
        config.name = "a";
        config.transport = transport;
        config.ping_delegate = application;
        config.on_event = [this](const Event&) {
            ++events;
            application->spend();
        };
        a.emplace(room.create(std::move(config)));
        b.emplace(room.create("b", "10.1.0.2:7946"));
    }

    bool ping(Memberlist& from, const Memberlist& to) {
        Ending ending;
        from.start_ping(to.local_node(), no_timeout, {}, ending.take<Duration>());
        room.run_until([&] { return ending.count > 0; }, 10s);
        return ending.count == 1 && !ending.error;
    }
    bool join() {
        Ending ending;
        a->start_join({"10.1.0.2:7946"}, 10s, ending.take<JoinSummary>());
        room.run_until([&] { return ending.count > 0; }, 20s);
        room.run_for(1s);
        return ending.count == 1 && !ending.error && a->member_count() == 2 && b->member_count() == 2;
    }

    OneThreadRoom room;
    std::shared_ptr<PoorTransport> transport = std::make_shared<PoorTransport>(room.board, "10.1.0.1:7946");
    std::shared_ptr<PoorApplication> application = std::make_shared<PoorApplication>();
    int events = 0;
    std::optional<Memberlist> a, b;
};

}  // namespace

TEST_CASE("a ping that cannot be answered for lack of memory is counted, and the next is answered", "[net]") {
    PoorPair pair;
    pair.application->is_poor = true;
    CHECK_FALSE(pair.ping(*pair.b, *pair.a));
    CHECK(inputs_dropped(*pair.a) > 0);
    pair.application->is_poor = false;
    CHECK(pair.ping(*pair.b, *pair.a));
}

TEST_CASE("a node survives an event callback that runs out of memory", "[net]") {
    PoorPair pair;
    pair.application->is_poor = true;
    const int before = pair.events;
    CHECK(pair.join());
    CHECK(pair.events > before);
    CHECK(inputs_dropped(*pair.a) > 0);
    pair.application->is_poor = false;
    CHECK(pair.ping(*pair.b, *pair.a));
}

TEST_CASE("a message that the transport has no memory for fails with the reason", "[net]") {
    PoorPair pair;
    REQUIRE(pair.join());
    for (const int calls : {0, 1, 2}) {  // until dialing, writing and finishing
        CAPTURE(calls);
        Ending ending;
        pair.transport->calls_left = calls;
        pair.a->start_send_reliable(pair.b->local_node(), to_bytes("x"), no_timeout, ending.take());
        pair.room.poll();
        CHECK(ending.count == 1);
        CHECK(ending.error == Errc::limit_exceeded);
        pair.transport->calls_left.reset();
    }
    CHECK(pair.ping(*pair.a, *pair.b));
}

// Runs `call` on the thread of the node.
template <class Call>
void run_on_thread_of(Memberlist& list, Call call) {
    std::promise<void> done;
    list.start_send("nobody", "topic", {}, SendMode::automatic, no_timeout, [&](std::error_code) {
        call();
        done.set_value();
    });
    done.get_future().get();
}

TEST_CASE("wherever memory runs out, operations end and the node goes on", "[net]") {
    constexpr std::chrono::milliseconds limit{200};
    std::size_t at = 1;
    for (bool is_through = false; !is_through && at < 1000; ++at) {
        CAPTURE(at);
        LoopbackNode a("a"), b("b");
        run_on_thread_of(a.list(), [at] { allocations_until_failure = at; });
        // Each may fail, but returns. On a busy machine, one may also time out before it gets to
        // the allocation, so only a round without any failure is the last.
        is_through = a->join({b.address()}, limit).has_value();
        is_through &= a->send_reliable(b->local_node(), as_bytes("x"), limit).has_value();
        is_through &= a->ping(b->local_node(), limit / 4).has_value();
        run_on_thread_of(a.list(), [&] { is_through &= std::exchange(allocations_until_failure, 0) > 0; });
        REQUIRE(eventually([&] { return b->ping(a->local_node(), limit).has_value(); }));
        REQUIRE(a->join({b.address()}, patience));
        REQUIRE(a->member_count() == 2);  // the list is complete, whatever event was lost
    }
    CHECK(at > 50);
}
