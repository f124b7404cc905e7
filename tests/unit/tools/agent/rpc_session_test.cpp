// Serf's RPC with one client, without a socket. `interop: serf` runs Serf's own command line.
#include "agent/rpc/rpc_session.hpp"

#include <atomic>
#include <thread>

#include "agent/commands/join_error.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

namespace {

serf::Serf start_node(std::vector<std::string> seeds = {}) {
    serf::Config config = serf::Config::local();
    config.node.name = "us";
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;
    config.node.tcp_timeout = memberlist::test::patience;
    config.node.seeds = std::move(seeds);
    config.tags = {{"role", "web"}};
    return serf::Serf::create(std::move(config)).value();
}

struct Client {
    explicit Client(std::string key = {}, serf::Serf node = start_node())
        : serf(std::move(node)),
          agent{{.list = serf.memberlist(), .keyring = nullptr, .serf = serf, .log = &log},
                std::move(key),
                [this] { has_stopped = true; }} {}
    ~Client() { serf.shutdown(); }

    bool send(const std::string& command, const rpc::Value& body = nullptr) {
        return session.receive(header(command, body));
    }
    Bytes header(const std::string& command, const rpc::Value& body) {
        return rpc::request(++last_id, command, body);
    }
    // The next message: its header, and its body if there is one.
    std::pair<rpc::Value, rpc::Value> next() {
        std::pair<rpc::Value, rpc::Value> message;
        rpc::Reader reader(1'000'000);
        std::optional<Bytes> waiting;
        REQUIRE(memberlist::test::eventually([&] { return waiting || (waiting = output->take_waiting()); }));
        reader.add(*waiting);
        CHECK(reader.next(message.first) == Errc::ok);
        if (reader.next(message.second) != Errc::ok) message.second = nullptr;
        return message;
    }
    std::string error() { return next().first.at("Error"); }
    void shake_hands() {
        CHECK(send("handshake", {{"Version", 1}}));
        CHECK(error().empty());
    }

    serf::Serf serf;
    LogHistory log;
    bool has_stopped = false;
    RpcAgent agent;
    std::shared_ptr<ClientOutput> output = std::make_shared<ClientOutput>();
    RpcSession session{agent, output};
    std::uint64_t last_id = 0;
};

}  // namespace

TEST_CASE("a leave over the RPC succeeds as in Go, although an event has reached nobody",
          "[tools][loopback]") {
    Client client({}, start_node({"127.0.0.1:1"}));
    client.shake_hands();
    REQUIRE(client.serf.user_event("deploy", as_bytes("v1")));
    client.send("leave");
    CHECK(client.error().empty());
    CHECK(client.has_stopped);
    CHECK(client.serf.leave().error().code == Errc::timed_out);
}

TEST_CASE("the RPC wants a handshake first, and only one", "[tools][loopback]") {
    Client early;
    CHECK_FALSE(early.send("members"));
    CHECK(early.error() == "Handshake required");
    Client client;
    CHECK(client.send("handshake", {{"Version", 2}}));
    CHECK(client.error() == "Unsupported IPC version");
    client.shake_hands();
    CHECK(client.send("handshake", {{"Version", 1}}));
    CHECK(client.error() == "Handshake already performed");
    CHECK_FALSE(client.send("dance"));
    CHECK(client.error() == "Unsupported command");
}

TEST_CASE("the RPC wants its key before any other command", "[tools][loopback]") {
    Client client("secret");
    client.shake_hands();
    CHECK(client.send("event", {{"Name", "deploy"}, {"Payload", nullptr}, {"Coalesce", true}}));
    CHECK(client.error() == "Authentication required");
    CHECK(client.send("auth", {{"AuthKey", "wrong"}}));
    CHECK(client.error() == "Invalid authentication token");
    CHECK_FALSE(client.session.is_accepted());
    CHECK(client.send("auth", {{"AuthKey", "secret"}}));
    CHECK(client.error().empty());
    CHECK(client.session.is_accepted());
}

TEST_CASE("auth needs the handshake, and a stream needs the key", "[tools][loopback]") {
    Client early("secret");
    CHECK_FALSE(early.send("auth", {{"AuthKey", "secret"}}));
    CHECK(early.error() == "Handshake required");
    Client client("secret");
    client.shake_hands();
    CHECK(client.send("stream", {{"Type", "*"}}));
    CHECK(client.error() == "Authentication required");
}

TEST_CASE("requests may arrive in any pieces, and others than requests end the connection",
          "[tools][loopback]") {
    Client client;
    client.shake_hands();
    for (const std::uint8_t byte :
         client.header("members-filtered", {{"Name", "u."}, {"Tags", {{"role", "w|x"}}}}))
        CHECK(client.session.receive({&byte, 1}));
    const auto [header, body] = client.next();
    CHECK(header == rpc::Value{{"Error", ""}, {"Seq", 2}});
    REQUIRE(body.at("Members").size() == 1);
    CHECK(body["Members"][0].at("Tags") == rpc::Value{{"role", "web"}});
    CHECK(body["Members"][0].at("Addr") == rpc::Value::binary({127, 0, 0, 1}));

    CHECK_FALSE(Client().session.receive(as_bytes("GET / HTTP/1.1\r\n\r\n")));
    CHECK_FALSE(Client().session.receive(Bytes(100'000, 0x91)));  // as deep as it is long
    CHECK_FALSE(client.send("event", {{"Name", 7}}));
    Bytes endless{0xdb, 0xff, 0xff, 0xff, 0xff};  // a text of 4 GiB
    endless.resize(20'000);
    CHECK_FALSE(Client().session.receive(endless));
}

TEST_CASE("a stream reports the events that its client wants, until it is stopped", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    CHECK(client.send("stream", {{"Type", "user:deploy,query"}}));
    CHECK(client.error().empty());
    const serf::UserEvent deploy{.name = "deploy", .payload = to_bytes("v1"), .time = 7};
    client.session.on_event(serf::UserEvent{.name = "other", .payload = {}});
    client.session.on_event(deploy);
    const auto [header, body] = client.next();
    CHECK(header.at("Seq") == 2);
    CHECK(body == rpc::Value{{"Coalesce", true},
                             {"Event", "user"},
                             {"LTime", 7},
                             {"Name", "deploy"},
                             {"Payload", rpc::binary(as_bytes("v1"))}});
    CHECK(client.send("respond", {{"ID", 1}, {"Payload", nullptr}}));
    CHECK(client.error() == "No pending queries matching ID");
    CHECK(client.send("stop", {{"Stop", 2}}));
    CHECK(client.error().empty());
    client.session.on_event(deploy);
    client.output->close();
    CHECK_FALSE(client.output->take_waiting());
}

TEST_CASE("a client that does not read loses records, but never the end of a query", "[tools]") {
    ClientOutput output;
    for (int i = 0; i < 600; ++i) output.record({1});
    output.record({2}, true);
    CHECK(output.dropped() == 88);
    output.answer({3});
    CHECK(output.take_waiting() == Bytes{3});
    for (int i = 0; i < 512; ++i) CHECK(output.take_waiting() == Bytes{1});
    CHECK(output.take_waiting() == Bytes{2});
}

TEST_CASE("answers that wait take a limited number of bytes, and then the client is given up", "[tools]") {
    constexpr std::size_t mebibyte = 1024 * 1024;
    ClientOutput output(std::chrono::milliseconds(0));
    output.answer(Bytes(2 * mebibyte));  // a single one may be larger
    CHECK(output.take_waiting()->size() == 2 * mebibyte);
    output.answer(Bytes(mebibyte - 1));
    output.answer({1});
    CHECK_FALSE(output.is_closed());
    CHECK_FALSE(output.answer({2}));
    CHECK(output.is_closed());
}

TEST_CASE("a client that has hung up is not blamed for unread answers", "[tools]") {
    ClientOutput output(std::chrono::milliseconds(0));
    CHECK(output.answer({1}));
    output.close();
    CHECK(output.answer({2}));
}

TEST_CASE("a client that does not read its answers does not hold up events", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    CHECK(client.send("stream", {{"Type", "*"}}));
    client.last_id = 1;  // as before, so that it is refused
    const Bytes again = client.header("stream", {{"Type", "*"}});
    std::atomic<int> answered{0};
    std::jthread reader([&] {
        while (client.session.receive(again)) ++answered;
    });
    constexpr int answers_max = 15;  // and the first one
    while (answered < answers_max) std::this_thread::yield();
    for (int i = 0; i < 100; ++i) client.session.on_event(serf::UserEvent{.name = "deploy", .payload = {}});
    client.output->close();
}

TEST_CASE("streams and queries that are not allowed are refused in Serf's words", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    const auto error_of = [&](const char* command, const rpc::Value& body) {
        CHECK(client.send(command, body));
        return client.error();
    };
    CHECK(error_of("stream", {{"Type", "party"}}) == "Invalid event filter");
    for (int i = 0; i < 4'096; ++i) REQUIRE(error_of("stream", {{"Type", "*"}}).empty());
    CHECK(error_of("stream", {{"Type", "*"}}) ==
          "Too many streams: the filters of one connection may have at most 4096 entries");
    client.last_id -= 2;  // the next request has the number of the last stream
    CHECK(error_of("stream", {{"Type", "*"}}) == "Stream with given sequence exists");
    CHECK(error_of("query", {{"Name", "_serf_conflict"}}) == "Queries cannot contain the '_serf_' prefix");
}

TEST_CASE("a client has a limited number of open queries, which end with it", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    const rpc::Value query{{"Name", "load"}, {"Timeout", 3'600'000'000'000}};
    int open = -1;
    std::string error;
    for (; error.empty() && open < 100'000; ++open) {
        REQUIRE(client.send("query", query));
        error = client.error();
    }
    CHECK(open >= 1'024);
    CHECK_THAT(error, Catch::Contains("queries"));
    CHECK_FALSE(client.session.is_idle());
    client.session.end();
    CHECK(client.send("query", query));
    CHECK(client.error().empty());
}

TEST_CASE("what is too long is refused in Serf's words", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    const auto error_of = [&](const std::string& command, std::size_t bytes) {
        CHECK(client.send(command, {{"Name", "big"}, {"Payload", rpc::binary(Bytes(bytes, 'x'))}}));
        return client.error();
    };
    CHECK(error_of("event", 510) == "user event exceeds configured limit of 512 bytes before encoding");
    CHECK(error_of("event", 505) ==
          "encoded user event exceeds configured limit of 512 bytes after encoding");
    CHECK(error_of("event", 400).empty());
    CHECK(error_of("query", 1'024) == "query exceeds limit of 1024 bytes");
}

TEST_CASE("changes that others do not hear of in time are reported in Serf's words", "[tools]") {
    testing::Network network;
    const auto create = [&](const std::string& name) {
        serf::Config config = serf::Config::lan();
        config.node.name = name;
        config.node.log = nullptr;
        config.broadcast_timeout = std::chrono::milliseconds(1);  // less than gossip takes
        return serf::create_in(network, std::move(config)).value();
    };
    const serf::Serf other = create("other");
    Client client({}, create("us"));
    REQUIRE(client.serf.join({"other"}));
    network.run_for(std::chrono::seconds(10));
    client.shake_hands();
    CHECK(client.send("force-leave", {{"Node", "other"}}));
    CHECK(client.error() == "timed out broadcasting node removal");
    CHECK(client.send("tags", {{"Tags", {{"zone", "a"}}}}));
    CHECK(client.error() == "timeout waiting for update broadcast");
}

TEST_CASE("a key that is not base64 is refused with the position that Go names", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    const auto position = [&](const std::string& key) {
        CHECK(client.send("install-key", {{"Key", key}}));
        const std::string error = client.error();
        constexpr std::string_view text = "illegal base64 data at input byte ";
        REQUIRE(error.starts_with(text));
        return error.substr(text.size());
    };
    CHECK(position(std::string(22, 'A')) == "20");  // without padding
    CHECK(position("AAAAxx=") == "7");
    CHECK(position("AAAAA*AA") == "5");
    CHECK(position("AA==AAAA") == "4");
}

TEST_CASE("a join that fails is reported in Serf's words", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    const auto join = [&](const std::vector<std::string>& seeds) {
        CHECK(client.send("join", {{"Existing", seeds}, {"Replay", false}}));
        const auto [header, body] = client.next();
        CHECK(body == rpc::Value{{"Num", 0}});
        return header.at("Error").get<std::string>();
    };
    const std::string refused =
        "\n\t* failed to join 127.0.0.1:1: dial tcp 127.0.0.1:1: connect: connection refused";
    CHECK(join({"127.0.0.1:1"}) == "1 error occurred:" + refused + "\n\n");
    CHECK(join({"127.0.0.1:1", "a/127.0.0.1:1"}) == "2 errors occurred:" + refused + refused + "\n\n");

    const SocketAddress address = SocketAddress::parse("10.0.0.1:7946").value();
    const SeedsTried tried{
        .summary = {.joined = 0,
                    .seeds = {{.seed = "nobody.example:7946",
                               .tried = {},
                               .joined = {},
                               .failures = {{.address = {}, .error = {Errc::resolve_failed, "our words"}}}},
                              {.seed = "a:7946",
                               .tried = {},
                               .joined = {},
                               .failures = {{.address = address, .error = Errc::timed_out},
                                            {.address = address, .error = Errc::stream_closed},
                                            {.address = address,
                                             .error = {Errc::own_address, "it is us"}}}}}},
        .error = Errc::join_failed};
    CHECK(join_error({"nobody.example", "a"}, tried) ==
          "4 errors occurred:"
          "\n\t* failed to resolve nobody.example: lookup nobody.example: no such host"
          "\n\t* failed to join 10.0.0.1:7946: dial tcp 10.0.0.1:7946: i/o timeout"
          "\n\t* failed to join 10.0.0.1:7946: EOF"
          "\n\t* failed to join 10.0.0.1:7946: it is us\n\n");
}

TEST_CASE("a monitor first gets the lines of the past", "[tools][loopback]") {
    Client client;
    client.shake_hands();
    const LogSink sink = client.log.keep([](const LogRecord&) {});
    sink({LogLevel::debug, "quiet", {}});
    sink({LogLevel::warn, "loud", {}});
    CHECK(client.send("monitor", {{"LogLevel", "LOUD"}}));
    CHECK(client.error() == "Unknown log level: LOUD");
    CHECK(client.send("monitor", {{"LogLevel", "info"}}));
    CHECK(client.error().empty());
    CHECK(client.next().second.at("Log").get<std::string>().ends_with("[WARN] memberlist: loud"));
    CHECK(client.send("monitor", {{"LogLevel", "info"}}));
    CHECK(client.error() == "Monitor already exists");
}

}  // namespace memberlist::agent
