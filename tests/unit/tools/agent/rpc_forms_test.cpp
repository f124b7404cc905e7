// What other people's clients send to Serf's RPC, and what they need in its answers.
#include "agent/rpc/rpc_session.hpp"
#include "serf/testing.hpp"
#include "support/catch.hpp"

namespace memberlist::agent {

namespace {

using namespace std::string_literals;
using rpc::Value;

// A client that has shaken hands with a node in virtual time.
struct ForeignClient {
    ForeignClient() { REQUIRE(call("handshake", Value::array({1})).empty()); }

    serf::Serf create_node() {
        serf::Config config = serf::Config::lan();
        config.node.name = "us";
        config.node.log = nullptr;
        config.on_event = [this](const serf::Event& event) {
            if (const auto* user = std::get_if<serf::UserEvent>(&event)) events.push_back(*user);
        };
        return serf::create_in(network, std::move(config)).value();
    }
    // Returns the error of the answer, and keeps its header and body.
    std::string send(BytesView bytes) {
        is_open = session.receive(bytes);
        rpc::Reader reader(1'000'000);
        reader.add(output->take_waiting().value_or(Bytes()));
        REQUIRE(reader.next(header) == Errc::ok);
        if (reader.next(body) != Errc::ok) body = nullptr;
        return header.at("Error");
    }
    std::string call(const char* command, const Value& request) {
        return send(rpc::request(7, command, request));
    }
    // `request`: its bytes.
    std::string call_with(const char* command, const std::string& request) {
        Bytes bytes = rpc::request(7, command, nullptr);
        append(bytes, as_bytes(request));
        return send(bytes);
    }
    serf::UserEvent only_event() {
        network.run_for(std::chrono::seconds(10));
        REQUIRE(events.size() == 1);
        return events.front();
    }

    std::vector<serf::UserEvent> events;
    testing::Network network;
    serf::Serf serf = create_node();
    RpcAgent agent{{.list = serf.memberlist(), .keyring = nullptr, .serf = serf}, {}, [] {}};
    std::shared_ptr<ClientOutput> output = std::make_shared<ClientOutput>();
    RpcSession session{agent, output};
    bool is_open = true;
    Value header;
    Value body;
};

}  // namespace

TEST_CASE("the RPC reads an event in every form that Go reads", "[tools]") {
    const auto packed = [](const Value& value) { return std::string(as_text(Value::to_msgpack(value))); };
    const Value deep = Value::parse(std::string(40, '[') + std::string(40, ']'));
    const std::vector<std::string> forms{
        packed({{"Name", "e"}, {"Payload", {120, 255}}, {"Coalesce", true}}),
        packed({{"Name", Value::array({101})}, {"Payload", "x\xff"}, {"Coalesce", 1}, {"New", deep}}),
        packed(Value::array({"e", "x\xff", 1})),
        packed(Value::array({"e", "x\xff", true, "a field of a later version"})),
        // Keys as bytes, and numbers in wide forms.
        "\x83\xc4\x04Name\xa1\x65\xc4\x07Payload\x92\xd0x\xcd\x00\xff\xc4\x08\x43oalesce\xc3"s,
        // Unknown fields with an extension, and with numbers as keys.
        "\x85\xa4Name\xa1\x65\xa7Payload\xa2x\xff\xa8\x43oalesce\x01\xa1X\xd4\x01\x02\xa1Y\x81\x01\x02"s,
    };
    for (const std::string& form : forms) {
        INFO(&form - forms.data());
        ForeignClient client;
        CHECK(client.call_with("event", form).empty());
        const serf::UserEvent event = client.only_event();
        CHECK(event.name == "e");
        CHECK(event.payload == Bytes{120, 255});
        CHECK(event.coalesce);
    }
}

TEST_CASE("the RPC reads 0 as false, and nil and empty containers as empty", "[tools]") {
    ForeignClient client;
    CHECK(client.call("event", {{"Name", "e"}, {"Payload", Value::object()}, {"Coalesce", 0}}).empty());
    CHECK_FALSE(client.only_event().coalesce);
    CHECK(client.call("tags", {{"Tags", Value::array()}, {"DeleteTags", Value::object()}}).empty());
    CHECK(client.call_with("members-filtered", "\xc0").empty());
    CHECK(client.body.at("Members").size() == 1);
}

TEST_CASE("requests as arrays have their fields in Go's order", "[tools]") {
    ForeignClient client;
    CHECK(client.call("tags", Value::array({{{"a", "1"}, {"b", "2"}}})).empty());
    CHECK(client.call("tags", Value::array({nullptr, Value::array({"b"})})).empty());
    CHECK(client.serf.tags() == serf::Tags{{"a", "1"}});
    CHECK(client.call("members-filtered", Value::array({{{"a", "1"}}, "alive", "us"})).empty());
    CHECK(client.body.at("Members").size() == 1);
    CHECK(client.call("query", Value::array({nullptr, nullptr, 0, 0, 0, "_serf_conflict"})) ==
          "Queries cannot contain the '_serf_' prefix");
}

TEST_CASE("a header may be an array, and keeps the fields that it lacks, as in Go", "[tools]") {
    ForeignClient client;
    CHECK(client.send(Value::to_msgpack(Value::array({"members", 8}))).empty());
    CHECK(client.header.at("Seq") == 8);
    CHECK(client.send(Value::to_msgpack({{"Seq", 9}})).empty());
    CHECK(client.header.at("Seq") == 9);
    CHECK(client.body.contains("Members"));
    CHECK(client.send(Value::to_msgpack({{"Command", "stats"}})).empty());
    CHECK(client.header.at("Seq") == 9);
    CHECK(client.send(Bytes{0xc0}) == "Unsupported command");
}

TEST_CASE("a field that Go refuses ends the connection, and the client is told which", "[tools]") {
    const auto error_of = [](const char* command, const Value& request) {
        ForeignClient client;
        std::string error = client.call(command, request);
        CHECK_FALSE(client.is_open);
        return error;
    };
    CHECK(error_of("event", {{"Payload", {1, 256}}}) == "Payload must be a text or bytes");
    CHECK(error_of("event", {{"Payload", {1, -1}}}) == "Payload must be a text or bytes");
    CHECK(error_of("event", {{"Coalesce", 2}}) == "Coalesce must be true, false, 0 or 1");
    CHECK(error_of("query", {{"RelayFactor", 256}}) == "RelayFactor must be a number from 0 to 255");
    CHECK_THAT(error_of("query", {{"Timeout", 1e30}}), Catch::StartsWith("Timeout must be a number"));
    CHECK_THAT(error_of("stop", {{"Stop", -1}}), Catch::StartsWith("Stop must be a number from 0"));
    CHECK(error_of("tags", {{"Tags", Value::array({"role=web"})}}) == "Tags must be a map of texts");
    CHECK(error_of("event", "deploy") == "a request must be a map with texts as keys");
}

TEST_CASE("a request may have 1 MiB once its client is accepted", "[tools]") {
    ForeignClient client;
    const Bytes request = rpc::request(8, "respond", {{"ID", 1}, {"Payload", std::vector<int>(65'000, 255)}});
    REQUIRE(client.session.receive(BytesView(request).first(request.size() - 1)));
    CHECK(client.send(BytesView(request).last(1)) == "No pending queries matching ID");
    CHECK(client.call_with("event", "\xdb\xff\xff\xff\xff" + std::string(std::size_t{1} << 20, 'x')) ==
          "a request may have at most 1048576 bytes and 64 levels");
    CHECK_FALSE(client.is_open);
}

TEST_CASE("stats has every field that Go has", "[tools]") {
    ForeignClient client;
    client.agent.node.handlers = [] {
        return std::vector{parse_event_handler("member-join,user:deploy=a").value(),
                           parse_event_handler("*=b").value()};
    };
    REQUIRE(client.call("stats", nullptr).empty());
    const Value& stats = client.body;
    for (const char* const name : {"os", "arch", "version"}) CHECK(stats.at("runtime").contains(name));
    for (const char* const name : {"max_procs", "goroutines", "cpu_count"})
        CHECK(std::stoi(stats.at("runtime").at(name).get<std::string>()) >= 1);
    for (const char* const name :
         {"members", "failed", "left", "health_score", "member_time", "event_time", "query_time",
          "intent_queue", "event_queue", "query_queue", "encrypted", "coordinate_resets"})
        CHECK(stats.at("serf").contains(name));
    CHECK(stats.at("tags") == Value::object());
    CHECK(stats.at("event_handlers") == Value{{"member-join:", "a"}, {"user:deploy", "a"}, {"*:", "b"}});
}

TEST_CASE("addresses have 16 bytes if the agent chooses its own, as in Go", "[tools]") {
    Config config;
    SECTION("it is bound to one") {
        config.bind_host = "10.0.0.1";
        CHECK(address_form_for(config) == rpc::AddressForm::announced);
    }
    SECTION("it is told which to advertise") {
        config.advertise = SocketAddress::parse("10.0.0.1:7946").value();
        CHECK(address_form_for(config) == rpc::AddressForm::announced);
    }
    SECTION("it chooses") {
        ForeignClient client;
        client.agent.addresses = address_form_for(config);
        const Value mapped = rpc::binary(client.serf.members().front().address.ip.mapped_bytes());
        for (const auto& [command, request] :
             {std::pair("members", Value()), std::pair("members-filtered", Value::object())}) {
            REQUIRE(client.call(command, request).empty());
            CHECK(client.body.at("Members").at(0).at("Addr") == mapped);
        }
        REQUIRE(client.call("stream", {{"Type", "*"}}).empty());
        client.session.on_event(
            serf::MemberEvent{.change = serf::MemberChange::join, .members = client.serf.members()});
        REQUIRE(client.send({}).empty());
        CHECK(client.body.at("Members").at(0).at("Addr") == mapped);
    }
}

TEST_CASE("a client may answer a query until its deadline, however many short ones follow", "[tools]") {
    using std::chrono::seconds;
    const auto query_until = [](seconds deadline, std::uint32_t id) {
        serf::Query query;
        query.deadline = TimePoint(deadline);
        query.id = id;
        return query;
    };
    SeenQueries seen;
    const std::uint64_t first = seen.add(TimePoint(), query_until(seconds(100'000), 77));
    for (int i = 0; i < 20'000; ++i) seen.add(TimePoint(seconds(i)), query_until(seconds(i + 1'000), 1));
    CHECK(seen.find(first).value_or(serf::Query()).id == 77);
    CHECK_FALSE(seen.find(first + 1));
    for (std::size_t i = 0; i < SeenQueries::open_max; ++i)
        seen.add(TimePoint(seconds(30'000)), query_until(seconds(30'001), 1));
    CHECK_FALSE(seen.find(first));
}

}  // namespace memberlist::agent
