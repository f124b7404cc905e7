// Which streams a busy node leaves unread.
#include "support/catch.hpp"
#include "support/endpoint_bench.hpp"
#include "wire/encode.hpp"

namespace memberlist::endpoint::back_pressure_test {
namespace {

using namespace std::chrono_literals;

struct Receiver : test::EndpointBench {
    Receiver() : EndpointBench(limited()) { wire::encode_user_stream(Bytes(400'000), message); }
    static EndpointConfig limited() {
        EndpointConfig config;
        config.streams.accepted_max = 16;
        config.streams.accepted_per_source_max = 8;
        config.streams.held_bytes_max = 1'000'000;
        return config;
    }
    StreamId begin(const std::string& ip, std::size_t bytes) {
        const StreamId id = accept(ip + ":1").value();
        receive(id, BytesView(message).first(bytes));
        return id;
    }
    Admission admission(std::string_view ip) const {
        return endpoint.admission(now, IpAddress::parse(ip).value());
    }

    Bytes message;
};

TEST_CASE("a newcomer waits while streams of its source progress, and replaces one once all trickle") {
    Receiver node;
    std::vector<StreamId> ids(8);
    for (StreamId& id : ids) id = node.begin("10.0.0.2", 100);
    CHECK(node.admission("10.0.0.2") == Admission::full);
    node.now += 2s;
    for (const StreamId id : ids) node.receive(id, Bytes(progress_bytes));
    CHECK(node.admission("10.0.0.2") == Admission::busy);
    CHECK(node.admission("10.0.0.3") == Admission::open);
    node.now += 2s;
    for (const StreamId id : ids) node.receive(id, Bytes(id == ids[5] ? 100 : progress_bytes));
    CHECK(node.admission("10.0.0.2") == Admission::busy);
    node.now += 2s;
    for (const StreamId id : ids) node.receive(id, Bytes(100));
    CHECK(node.admission("10.0.0.2") == Admission::open);
    CHECK(node.accept("10.0.0.2:1"));
    CHECK(node.aborted_streams() == std::vector{ids[0]});
}

TEST_CASE("a newcomer from another source replaces a stream that trickles") {
    Receiver node;
    std::vector<StreamId> ids;
    for (int i = 0; i < 16; ++i) ids.push_back(node.begin(i % 2 == 0 ? "10.0.0.2" : "10.0.0.3", 100));
    node.now += 2s;
    for (const StreamId id : ids) node.receive(id, Bytes(id == ids[5] ? 100 : progress_bytes));
    CHECK(node.admission("10.0.0.4") == Admission::open);
    CHECK(node.accept("10.0.0.4:1"));
    CHECK(node.aborted_streams() == std::vector{ids[5]});
}

TEST_CASE("the time in which callbacks hold up the node does not count against a stream") {
    Receiver node;
    for (int i = 0; i < 8; ++i) node.begin("10.0.0.2", progress_bytes);
    node.now += 1min;
    node.endpoint.on_held_up(1min);
    node.finish_work();
    CHECK(node.admission("10.0.0.2") == Admission::busy);
    node.now += 9s;
    node.finish_work();
    CHECK(node.aborted() == 0);
    node.now += 1s;
    node.finish_work();
    CHECK(node.aborted() == 8);
}

TEST_CASE("a newcomer waits for the push/pulls of its source that are being answered") {
    const bool is_one_network = GENERATE(false, true);
    const auto address = [&](int host) {
        return is_one_network ? "2001:db8::" + std::to_string(1 + host / 4) : "10.0.0.2";
    };
    Receiver node;
    node.message.clear();
    wire::encode(wire::PushPull{.join = true, .nodes = {}, .user_state = {}}, node.message);
    for (int i = 0; i < 8; ++i) {
        const StreamId id = node.accept({.ip = IpAddress::parse(address(i)).value(), .port = 1}).value();
        node.receive(id, node.message);
    }
    CHECK(node.asked<WriteStream>().size() == 8);
    node.now += 9s;
    CHECK(node.admission(address(8)) == Admission::busy);
    CHECK(node.aborted() == 0);
    node.now += 1s;
    node.finish_work();
    CHECK(node.admission(address(8)) == Admission::open);
}

TEST_CASE("the streams of a busy address get a moment to speak before a neighbor replaces one") {
    Receiver node;
    for (int i = 0; i < 8; ++i) REQUIRE(node.accept("[2001:db8::1]:1"));
    CHECK(node.admission("2001:db8::2") == Admission::busy);
    node.now += 250ms;
    CHECK(node.admission("2001:db8::2") == Admission::open);
    CHECK(node.admission("2001:db8::1") == Admission::full);
}

TEST_CASE("a newcomer waits if any host of its /64 network is busy, although the oldest stream is idle") {
    Receiver node;
    for (int i = 1; i <= 7; ++i) REQUIRE(node.accept("[2001:db8::" + std::to_string(i) + "]:1"));
    const StreamId last = node.accept("[2001:db8::8]:1").value();
    CHECK(node.admission("2001:db8::9") == Admission::full);
    node.receive(last, BytesView(node.message).first(progress_bytes));
    CHECK(node.admission("2001:db8::9") == Admission::busy);
}

TEST_CASE("busy sources leave places for others") {
    Receiver node;
    for (int i = 0; i < 12; ++i) node.begin(i % 2 == 0 ? "10.0.0.2" : "10.0.0.3", progress_bytes);
    CHECK(node.admission("10.0.0.2") == Admission::busy);
    CHECK(node.admission("10.0.0.4") == Admission::open);
}

TEST_CASE(
    "when bytes are scarce, a stream pauses behind an older one of its address, and does not time out") {
    Receiver node;
    const StreamId first = node.begin("10.0.0.2", 200'000);
    const StreamId second = node.begin("10.0.0.2", 200'000);
    CHECK(node.endpoint.may_read(node.now, second));
    const StreamId other = node.begin("10.0.0.3", 200'000);
    CHECK(node.endpoint.may_read(node.now, first));
    CHECK(node.endpoint.may_read(node.now, other));
    CHECK_FALSE(node.endpoint.may_read(node.now, second));
    node.now += 1min;
    node.finish_work();
    CHECK(node.aborted_streams() == std::vector{first, other});
    CHECK(node.endpoint.may_read(node.now, second));
}

}  // namespace
}  // namespace memberlist::endpoint::back_pressure_test
