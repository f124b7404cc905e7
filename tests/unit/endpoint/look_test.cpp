// What a look says, and what it takes from the answer. The test plays the peer.
#include "endpoint/endpoint.hpp"
#include "support/catch.hpp"
#include "support/seeded_entropy.hpp"
#include "wire/decode.hpp"
#include "wire/encode.hpp"

using namespace memberlist;
using namespace memberlist::test;
using namespace std::chrono_literals;

namespace {

struct Listed {
    std::string name;
    std::string address;
};

// "n0" at 10.0.0.1:7946 joined "n1" at 10.0.0.2:7946, which then died. n0 looks for it.
class Seeker {
public:
    Seeker() : endpoint_(config(), Rng(1), entropy_, {}, warnings_log()) {
        step([&](auto& out) { endpoint_.start(now_, out); });
        step([&](auto& out) { endpoint_.begin(now_, OpId{1}, endpoint::Join{{"10.0.0.2:7946"}}, out); });
        connect();
        answer({{"n0", "10.0.0.1:7946"}, {"n1", "10.0.0.2:7946"}});
        Bytes dead;
        wire::encode(wire::Dead{.incarnation = 1, .node = "n1", .from = "n9"}, dead);
        step([&](auto& out) { endpoint_.on_datagram(now_, address_, dead, out); });
        dialed.clear();
        wait(16s);
    }

    void connect() {
        step([&](auto& out) { endpoint_.on_stream_connected(now_, dialed.back(), out); });
    }
    void answer(const std::vector<Listed>& members) {
        static const Bytes versions{1, 5, 2, 0, 0, 0};
        std::vector<SocketAddress> addresses;
        for (const Listed& member : members) addresses.push_back(*SocketAddress::parse(member.address));
        wire::PushPull state;
        for (std::size_t i = 0; i < members.size(); ++i) {
            state.nodes.push_back({.name = members[i].name,
                                   .address = addresses[i].ip.wire_bytes(),
                                   .port = addresses[i].port,
                                   .meta = {},
                                   .incarnation = 1,
                                   .state = static_cast<std::int64_t>(NodeState::alive),
                                   .versions = BytesView(versions)});
        }
        Bytes message;
        wire::encode(state, message);
        receive(message);
    }
    void receive(const Bytes& message) {
        step([&](auto& out) { endpoint_.on_stream_data(now_, dialed.back(), message, out); });
    }
    void refuse() { close(std::make_error_code(std::errc::connection_refused)); }
    void close(std::error_code error) {
        step([&](auto& out) { endpoint_.on_stream_closed(now_, dialed.back(), error, out); });
    }
    void wait(Duration duration) {
        const TimePoint end = now_ + duration;
        while (endpoint_.next_deadline() && *endpoint_.next_deadline() <= end) {
            now_ = *endpoint_.next_deadline();
            step([&](auto& out) { endpoint_.on_deadline(now_, out); });
        }
        now_ = end;
    }
    // Its last push/pull, valid until the next one.
    wire::PushPull said() const {
        return std::get<wire::PushPull>(*wire::decode_stream_message(written_, {}));
    }
    std::size_t members() const { return endpoint_.members().live_count(); }
    std::uint64_t drops() const { return endpoint_.state().drops.total(); }

    std::vector<StreamId> dialed;
    std::string warnings;

private:
    Logger warnings_log() {
        return {[this](const LogRecord& record) { warnings += render(record); }, LogLevel::warn};
    }
    static endpoint::EndpointConfig config() {
        endpoint::EndpointConfig config;
        config.local.name = "n0";
        config.local.address = *SocketAddress::parse("10.0.0.1:7946");
        config.frame.compression = wire::Compression::none;
        config.swim.probe_interval = 24h;
        config.swim.gossip_interval = config.swim.push_pull_interval = 0s;
        return config;
    }

    template <class Call>
    void step(Call call) {
        endpoint::Actions out;
        call(out);
        for (const endpoint::Action& action : out.list()) {
            if (const auto* dial = std::get_if<endpoint::Connect>(&action)) dialed.push_back(dial->id);
            if (const auto* write = std::get_if<endpoint::WriteStream>(&action)) written_ = write->data;
        }
    }

    const SocketAddress address_ = *SocketAddress::parse("10.0.0.2:7946");
    TimePoint now_{1000s};
    SeededEntropy entropy_{1};
    Bytes written_;
    endpoint::Endpoint endpoint_;
};

}  // namespace

TEST_CASE("a look sends no member records, and adopts none from a foreign node") {
    Seeker seeker;
    REQUIRE(seeker.dialed.size() == 1);
    seeker.connect();
    CHECK_FALSE(seeker.said().join);
    CHECK(seeker.said().nodes.empty());
    CHECK(seeker.said().user_state.empty());
    seeker.answer({{"n1", "10.0.0.2:7946"}, {"web", "10.0.0.3:7946"}});
    CHECK(seeker.members() == 1);
    CHECK(seeker.dialed.size() == 1);
    CHECK(seeker.drops() == 0);
    seeker.wait(16s);
    CHECK(seeker.dialed.size() == 2);  // the next look
}

TEST_CASE("a look at a member of our cluster is followed by a join") {
    Seeker seeker;
    REQUIRE(seeker.dialed.size() == 1);
    seeker.connect();
    seeker.answer({{"n1", "10.0.0.2:7946"}, {"n0", "10.0.0.1:7946"}, {"n7", "10.0.0.7:7946"}});
    CHECK(seeker.members() == 1);
    REQUIRE(seeker.dialed.size() == 2);
    seeker.connect();
    CHECK(seeker.said().join);
    CHECK_FALSE(seeker.said().nodes.empty());
    seeker.answer({{"n7", "10.0.0.7:7946"}});
    CHECK(seeker.members() == 2);
}

TEST_CASE("a look that fails is repeated later") {
    Seeker seeker;
    REQUIRE(seeker.dialed.size() == 1);
    SECTION("because nobody takes the call") { seeker.refuse(); }
    SECTION("because the peer is silent") { seeker.connect(); }
    SECTION("because the peer speaks of something else") {
        seeker.connect();
        Bytes ack;
        wire::encode(wire::Ack{.seq_no = 1, .payload = {}}, ack);
        seeker.receive(ack);
    }
    seeker.wait(46s);
    CHECK(seeker.dialed.size() >= 2);
    CHECK(seeker.members() == 1);
}

TEST_CASE("a peer that hangs up may have another key, but not one whose answer breaks off") {
    Seeker seeker;
    seeker.connect();
    const bool has_begun = GENERATE(false, true);
    if (has_begun) seeker.receive({static_cast<std::uint8_t>(wire::MessageType::push_pull)});
    seeker.close(GENERATE(std::error_code(), std::make_error_code(std::errc::connection_reset)));
    CHECK((seeker.warnings.find("do the key and the label match?") == std::string::npos) == has_begun);
}
