// The client of the RPC, with our own agent. `interop: serf` runs it with Go's.
#include "serf/rpc_client.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <asio.hpp>
#include <atomic>
#include <thread>

#include <filesystem>
#include "agent/rpc/rpc_server.hpp"
#include "memberlist/encoding.hpp"
#include "serf/rpc/client_connection.hpp"
#include "serf/rpc/records.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"
#include "support/eventually.hpp"

namespace memberlist::agent {

namespace {

using memberlist::test::eventually;

// Stands still until the test moves it, so no query runs out of time. Nodes poll it.
struct StoppedClock final : Clock {
    TimePoint now() override { return time; }
    std::atomic<TimePoint> time{TimePoint(std::chrono::hours(1))};
};

struct Agent {
    // `network`: null for real sockets, and time that passes only if the test moves `clock`.
    explicit Agent(std::string key = {}, testing::Network* network = nullptr,
                   std::shared_ptr<Keyring> keyring = nullptr) {
        serf::Config config = serf::Config::local();
        config.node.name = "us";
        config.node.bind_host = "127.0.0.1";
        config.node.bind_port = 0;
        config.node.log = nullptr;
        config.node.keyring = std::move(keyring);
        if (network == nullptr) config.node.clock = clock;
        config.tags = {{"role", "web"}};
        config.on_event = [this](const serf::Event& event) { server->on_event(event); };
        auto created = network == nullptr ? serf::Serf::create(std::move(config))
                                          : serf::create_in(*network, std::move(config));
        serf.emplace(std::move(created).value());
        server->serve({{.list = serf->memberlist(), .keyring = nullptr, .serf = *serf, .log = &log},
                       std::move(key),
                       [] {}});
    }
    ~Agent() {
        serf->shutdown();
        server.reset();
    }
    serf::RpcClient client(const std::string& key = {}) const {
        return serf::RpcClient::connect("127.0.0.1:" + std::to_string(server->port()), key).value();
    }

    std::shared_ptr<StoppedClock> clock = std::make_shared<StoppedClock>();
    LogHistory log;
    std::unique_ptr<RpcServer> server = RpcServer::open("127.0.0.1:0", false, 64).value();
    std::optional<serf::Serf> serf;
};

// Another node, which has joined the agent.
serf::Serf create_other(testing::Network& network, std::shared_ptr<Keyring> keyring = nullptr) {
    serf::Config config = serf::Config::local();
    config.node.name = "other";
    config.node.log = nullptr;
    config.node.keyring = std::move(keyring);
    serf::Serf other = serf::create_in(network, std::move(config)).value();
    REQUIRE(other.join({"us"}));
    network.run_for(std::chrono::seconds(10));
    return other;
}

void set_option(const serf::rpc::Socket& socket, int level, int name, const auto& value) {
    REQUIRE(::setsockopt(socket.descriptor(), level, name, &value, sizeof value) == 0);
}

serf::rpc::Socket connect_with_small_buffers(std::uint16_t port) {
    serf::rpc::Socket client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    set_option(client, IPPROTO_TCP, TCP_MAXSEG, 536);  // both keep buffers small
    set_option(client, SOL_SOCKET, SO_RCVBUF, 1);
    const asio::ip::tcp::endpoint agent(asio::ip::address_v4::loopback(), port);
    REQUIRE(::connect(client.descriptor(), agent.data(), static_cast<socklen_t>(agent.size())) == 0);
    return client;
}

// A client that follows events of this kind, and reads none.
serf::rpc::Socket create_deaf_follower(std::uint16_t port, const char* kind) {
    serf::rpc::Socket follower = connect_with_small_buffers(port);
    Bytes requests = serf::rpc::request(1, "handshake", {{"Version", 1}});
    append(requests, serf::rpc::request(2, "stream", {{"Type", kind}}));
    REQUIRE(follower.send(requests));
    Bytes answers(2 * serf::rpc::message(1, "", nullptr).size());
    for (std::span rest(answers); !rest.empty();) {
        const ssize_t size = ::recv(follower.descriptor(), rest.data(), rest.size(), 0);
        REQUIRE(size > 0);
        rest = rest.subspan(static_cast<std::size_t>(size));
    }
    return follower;
}

// A client that sends requests without the key until the agent takes no more, and reads nothing.
serf::rpc::Socket create_deaf_stranger(std::uint16_t port) {
    serf::rpc::Socket stranger = connect_with_small_buffers(port);
    set_option(stranger, SOL_SOCKET, SO_SNDTIMEO, timeval{.tv_sec = 0, .tv_usec = 5'000});
    Bytes requests = serf::rpc::request(1, "handshake", {{"Version", 1}});
    for (int i = 0; i < 1'000; ++i) append(requests, serf::rpc::request(2, "members", nullptr));
    while (stranger.send(requests)) {
    }
    return stranger;
}

}  // namespace

TEST_CASE("a client of the RPC asks for members, tags, coordinates and information", "[tools][loopback]") {
    const Agent agent;
    serf::RpcClient client = agent.client();
    const auto members = client.members();
    REQUIRE(members);
    CHECK(*members == agent.serf->members());
    CHECK(client.members({.name = "x.*", .status = {}, .tags = {}})->empty());
    CHECK(client.members({.name = {}, .status = "alive", .tags = {{"role", "w.b"}}})->size() == 1);
    CHECK(client.members({.name = "(", .status = {}, .tags = {}}).error().code == Errc::remote_error);
    REQUIRE(client.change_tags({{"zone", "a"}}, {"role"}));
    CHECK(agent.serf->tags() == serf::Tags{{"zone", "a"}});
    CHECK(*client.coordinate("us") == agent.serf->coordinate("us"));
    CHECK(*client.coordinate("nobody") == std::nullopt);
    CHECK(client.info()->at("agent").at("name") == "us");
    CHECK(client.list_keys()->messages.at("us") == "Keyring is empty (encryption not enabled)");
    CHECK(client.run("stats")->starts_with('{'));
    CHECK(client.run("dance").error().message() == "there is no command 'dance'");
}

TEST_CASE("a client of the RPC follows events and queries, and may answer inside the callback",
          "[tools][loopback]") {
    const Agent agent;
    serf::RpcClient listener = agent.client();
    std::atomic<bool> is_listening{false};
    std::atomic<bool> is_answered{false};
    std::atomic<bool> has_ended{false};
    std::string answer;
    std::jthread other([&] {
        serf::RpcClient sender = agent.client();
        // The listener may not be ready for the first ones.
        eventually([&] { return is_listening || !sender.user_event("deploy", as_bytes("v1")); });
        const serf::QueryOptions options{.nodes = {}, .tags = {}, .timeout = std::chrono::seconds(1)};
        std::ignore = sender.query("load", as_bytes("now"), options, [&](const serf::QueryReply& reply) {
            if (reply.kind != serf::QueryReply::Kind::answer) return;
            answer = as_text(reply.payload);
            is_answered = true;
        });
        has_ended = true;
    });
    const auto followed = listener.follow_events("user,query:load", [&](const serf::Event& event) {
        if (const auto* query = std::get_if<serf::Query>(&event)) {
            CHECK(as_text(query->payload) == "now");
            CHECK(listener.respond(*query, as_bytes("0.7")));
            return false;
        }
        CHECK(std::get<serf::UserEvent>(event).name == "deploy");
        is_listening = true;
        return true;
    });
    CHECK(eventually([&] { return is_answered.load(); }));
    // A timer counts from when the node's thread starts it, which may be after the first jump.
    CHECK(eventually([&] {
        agent.clock->time = agent.clock->now() + std::chrono::seconds(2);
        return has_ended.load();
    }));
    other.join();
    CHECK(followed);
    CHECK(answer == "0.7");
    CHECK(listener.members());  // the connection is still of use
}

TEST_CASE("replies from nobody, which Go's agent may send at the end of a query, are left out",
          "[tools][loopback]") {
    using Kind = serf::QueryReply::Kind;
    asio::io_context io;
    asio::ip::tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});
    std::jthread agent([&] {
        asio::ip::tcp::socket client = acceptor.accept();
        serf::rpc::Reader requests(10'000);
        const auto next = [&] {
            serf::rpc::Value value;
            while (requests.next(value) != Errc::ok) {
                Bytes received(1'000);
                received.resize(client.read_some(asio::buffer(received)));
                requests.add(received);
            }
            return value;
        };
        for (;;) {
            const serf::rpc::Value header = next();
            next();  // the arguments
            const auto id = serf::rpc::number_of<std::uint64_t>(header, "Seq");
            asio::write(client, asio::buffer(serf::rpc::message(id, "", nullptr)));
            if (serf::rpc::text_of(header, "Command") != "query") continue;
            for (const serf::QueryReply& reply :
                 {serf::QueryReply{Kind::ack, "a", {}}, serf::QueryReply{Kind::ack, "", {}},
                  serf::QueryReply{Kind::answer, "", {}}, serf::QueryReply{Kind::end, "", {}}})
                asio::write(client, asio::buffer(serf::rpc::message(id, "", serf::rpc::to_value(reply))));
            return;
        }
    });
    auto client = serf::RpcClient::connect("127.0.0.1:" + std::to_string(acceptor.local_endpoint().port()));
    REQUIRE(client);
    std::vector<Kind> replies;
    CHECK(client->query("load", {}, {.nodes = {}, .tags = {}},
                        [&](const serf::QueryReply& reply) { replies.push_back(reply.kind); }));
    CHECK(replies == std::vector{Kind::ack, Kind::end});
}

#ifdef __linux__
TEST_CASE("idle clients of the RPC take no threads", "[tools][loopback]") {
    const auto threads = [] {
        return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
    };
    const Agent agent;
    const auto before = threads();
    std::vector<serf::RpcClient> idle;
    for (int i = 0; i < 50; ++i) idle.push_back(agent.client());
    CHECK(eventually([&] { return threads() <= before; }));
    for (serf::RpcClient& client : idle) CHECK(client.members());
}
#endif

TEST_CASE("idle clients of the RPC make room for new ones", "[tools][loopback]") {
    const Agent agent;
    std::vector<serf::RpcClient> idle;
    for (int i = 0; i < 70; ++i) idle.push_back(agent.client());
    CHECK(agent.client().members());
    CHECK(idle.front().members().error().code == Errc::stream_closed);
}

TEST_CASE("clients without the key that do not read their answers keep nobody out", "[tools][loopback]") {
    const Agent agent("secret");
    serf::RpcClient idle = agent.client("secret");
    std::vector<serf::rpc::Socket> strangers;
    for (int i = 0; i < 64; ++i) strangers.push_back(create_deaf_stranger(agent.server->port()));
    CHECK(agent.client("secret").members());
    CHECK(idle.members());
}

TEST_CASE("a client that follows events and does not read them makes room for a new one",
          "[tools][loopback]") {
    const Agent agent;
    const std::uint16_t port = agent.server->port();
    std::vector<serf::rpc::Socket> followers;
    for (int i = 0; i < 63; ++i) followers.push_back(create_deaf_follower(port, "user:other"));
    followers.push_back(create_deaf_follower(port, "user:deploy"));
    const serf::Event event = serf::UserEvent{.name = "deploy", .payload = Bytes(1'000'000, 'x')};
    CHECK(eventually([&] {  // until its buffers are full
        agent.server->on_event(event);
        return serf::RpcClient::connect("127.0.0.1:" + std::to_string(port)).has_value();
    }));
}

TEST_CASE("a client of the RPC follows the agent's log, from the lines of the past on", "[tools][loopback]") {
    Agent agent;
    const LogSink sink = agent.log.keep([](const LogRecord&) {});
    sink({LogLevel::debug, "quiet", {}});
    sink({LogLevel::warn, "past", {}});
    std::vector<std::string> lines;
    CHECK(agent.client().follow_log(LogLevel::info, [&](const std::string& line) {
        lines.push_back(line);
        if (lines.size() == 1) sink({LogLevel::info, "new", {}});
        return lines.size() < 2;
    }));
    REQUIRE(lines.size() == 2);
    CHECK(lines.front().ends_with("[WARN] memberlist: past"));
    CHECK(lines.back().ends_with("[INFO] memberlist: new"));
}

TEST_CASE("a client of the RPC sends a query without a handler, but follows nothing without one",
          "[tools][loopback]") {
    const Agent agent;
    serf::RpcClient client = agent.client();
    std::atomic<bool> has_succeeded{false};
    std::jthread asking(
        [&] { has_succeeded = client.query("q", {}, {.wants_acks = true}, nullptr).has_value(); });
    CHECK(eventually([&] {
        agent.clock->time = agent.clock->now() + std::chrono::seconds(1);
        return has_succeeded.load();
    }));
    asking.join();
    CHECK(client.follow_events("*", nullptr).error().code == Errc::invalid_argument);
    CHECK(client.follow_log(LogLevel::info, nullptr).error().code == Errc::invalid_argument);
}

TEST_CASE("a client of the RPC declares that a failed member has left, and removes it", "[tools][loopback]") {
    testing::Network network;
    const Agent agent({}, &network);
    serf::Serf other = create_other(network);
    other.shutdown();
    network.run_for(std::chrono::minutes(1));
    const auto status = [&] { return agent.serf->find_member("other")->status; };
    REQUIRE(status() == serf::MemberStatus::failed);
    serf::RpcClient client = agent.client();
    CHECK(client.remove_failed_node("other"));
    CHECK(status() == serf::MemberStatus::left);
    CHECK(client.remove_failed_node("other", true));
    CHECK_FALSE(agent.serf->find_member("other"));
}

TEST_CASE("a client of the RPC changes the cluster's key", "[tools][loopback]") {
    const Bytes old_key(16, 1);
    const Bytes new_key(32, 2);
    testing::Network network;
    const auto keyring = Keyring::create(old_key).value();
    const Agent agent({}, &network, keyring);
    const auto other_keyring = Keyring::create(old_key).value();
    const serf::Serf other = create_other(network, other_keyring);
    serf::RpcClient client = agent.client();
    CHECK(client.install_key(new_key)->is_complete());
    CHECK(other_keyring->keys() == std::vector{old_key, new_key});
    CHECK(client.use_key(new_key)->is_complete());
    CHECK(client.remove_key(old_key)->is_complete());
    for (const auto& ring : {keyring, other_keyring}) CHECK(ring->keys() == std::vector<Bytes>{new_key});
    CHECK(client.list_keys()->keys == std::map<std::string, std::size_t>{{to_base64(new_key), 2}});
}

TEST_CASE("a client of the RPC changes no key while a member is listed as failed", "[tools][loopback]") {
    testing::Network network;
    const auto keyring = Keyring::create(Bytes(16, 1)).value();
    const Agent agent({}, &network, keyring);
    create_other(network, Keyring::create(Bytes(16, 1)).value()).shutdown();
    network.run_for(std::chrono::minutes(1));
    serf::RpcClient client = agent.client();
    const auto refused = client.install_key(Bytes(16, 2));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().detail.ends_with("or are removed: other"));
    CHECK(keyring->keys().size() == 1);
    CHECK(client.list_keys()->is_complete());

    // Go's client does not look for failed members, and expects the agent to leave them out.
    const serf::rpc::Value request{{"Key", to_base64(Bytes(16, 2))}};
    CHECK(serf::rpc::ClientConnection::of(client).call("install-key", request, true).value().error.empty());
    CHECK(keyring->keys().size() == 2);
}

TEST_CASE("a change of keys through the RPC fails, and names who refused or was silent",
          "[tools][loopback]") {
    testing::Network network;
    const Agent agent({}, &network, Keyring::create(Bytes(16, 1)).value());
    serf::Serf other = create_other(network, Keyring::create(Bytes(16, 1)).value());
    other.shutdown();
    serf::RpcClient client = agent.client();
    const Error error = client.use_key(Bytes(16, 2)).error();
    CHECK(error.code == Errc::remote_error);
    CHECK(error.detail ==
          "use-key is incomplete: 0 of 2 members reported success; refused by us: requested key is "
          "not in the keyring; no answer from other");
    CHECK(client.members());
}

TEST_CASE("a client of the RPC needs an agent and the right key", "[tools][loopback]") {
    const Agent agent("secret");
    CHECK(agent.client("secret").members());
    CHECK(agent.client().members().error().message() == "Authentication required");
    const std::string address = "127.0.0.1:" + std::to_string(agent.server->port());
    CHECK(serf::RpcClient::connect(address, "wrong").error().message() == "Invalid authentication token");
    CHECK(serf::RpcClient::connect("127.0.0.1:1").error().code == Errc::no_response);
    CHECK(serf::RpcClient::connect("a:port").error().code == Errc::invalid_argument);
}

}  // namespace memberlist::agent
