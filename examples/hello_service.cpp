// The tutorial's last step (docs/guide/production.md), and the program to copy for a service. The
// member of hello_requests.cpp now keeps asking the owners of keys, serves only once it has synced
// a table, and reads its file of encryption keys again on SIGHUP. No call fails while the members
// restart in turn.
#include <memberlist/memberlist.hpp>

#include <fstream>
#include <iostream>
#include <sstream>
#include <thread>

#include "signals.hpp"

using namespace memberlist;
using namespace std::chrono_literals;

// Writes a line in one piece, because several threads print.
void print(const std::string& line) { std::cout << line + '\n' << std::flush; }

void print_event(const Event& event) {
    if (const auto* joined = std::get_if<NodeJoined>(&event))
        print(joined->node.name + " joined from " + joined->node.address.to_string());
    if (const auto* gone = std::get_if<NodeLeft>(&event))
        print(gone->node.name + (gone->graceful ? " left" : " failed"));
}

// --- answering ---
std::string count_greeters(Memberlist& node) {
    return std::to_string(node.table("greeters").snapshot().size()) + " greeters";
}

void answer_greeting(Memberlist& node, const TopicRequest& request) {
    const std::string user(as_text(request.payload));
    const std::string greeting = "hello, " + user + ", from " + count_greeters(node);
    if (const Result<void> sent = request.reply(greeting); !sent)
        print("cannot reply: " + sent.error().message());
}

// --- calling ---
void make_calls(const std::stop_token& stop, Memberlist& node) {
    std::uint64_t answered = 0;
    for (std::uint64_t call = 0; !stop.stop_requested(); ++call) {
        const std::string user = "user-" + std::to_string(call % 100);
        const Result<Bytes> reply = node.request_owner(user, "greet", user, 10s);
        if (!reply) {
            print("call failed: " + reply.error().message());
        } else if (++answered % 1000 == 0) {
            print(std::to_string(answered) + " calls answered");
        }
        std::this_thread::sleep_for(1ms);
    }
}

// --- reading keys ---
Result<std::vector<Bytes>> read_keys(const std::string& path) {
    std::ostringstream text;
    if (!(text << std::ifstream(path).rdbuf()))
        return Error(Errc::invalid_key, "cannot read a key from " + path);
    return parse_keys(text.str());
}

void reload_keys(Memberlist& node, const std::string& path) {
    const Result<std::vector<Bytes>> keys = read_keys(path);
    const Result<void> replaced = keys ? node.keyring()->replace(*keys) : keys.error();
    print(replaced ? "keys reloaded" : "keys unchanged: " + replaced.error().message());
}

// --- joining ---
// Waits for as long as the join takes. Returns false if the program is told to stop meanwhile.
bool becomes_ready(Memberlist& node, const Signals& signals, const std::string& key_file) {
    while (!node.wait_until_ready(100ms)) {
        if (!signals.has_arrived()) continue;
        if (signals.wait() != SIGHUP) return false;
        reload_keys(node, key_file);
    }
    return true;
}

// --- the program ---
int main(int argc, char** argv) try {
    if (argc < 5) {
        std::cerr << "usage: hello_service NAME IP:PORT LABEL KEY-FILE [SEED...]\n";
        return 2;
    }
    const SocketAddress address = SocketAddress::parse(argv[2]).value();

    // --- starting with all keys ---
    const std::string label = argv[3];
    const std::string key_file = argv[4];
    const std::vector<Bytes> keys = read_keys(key_file).value();
    Config config = Config::own_cluster(label, keys.front());
    config.keyring = Keyring::create(keys.front(), keys).value();

    // --- other settings ---
    config.name = argv[1];
    config.bind_host = address.ip.to_string();
    config.bind_port = address.port;
    config.seeds.assign(argv + 5, argv + argc);
    config.log_level = LogLevel::warn;
    config.on_event = print_event;

    // --- from start to stop ---
    const Signals signals;
    Memberlist node = Memberlist::create(config).value();
    if (becomes_ready(node, signals, key_file)) {
        // Warm up: this member gets its share of the calls only once it has a handler.
        Table greeters = node.table("greeters");
        greeters.set("address", address.to_string()).value();
        greeters.sync(30s).value();
        print("synced " + count_greeters(node));
        node.on_request("greet", answer_greeting);
        print("ready");

        std::jthread caller(make_calls, std::ref(node));
        while (signals.wait() == SIGHUP) reload_keys(node, key_file);

        // Our own calls end first, because a node that has left can make none.
        caller.request_stop();
        caller.join();

        // Drain: without a handler, this member's keys pass to the others.
        node.on_request("greet", nullptr);
    }
    if (const auto left = node.leave(20s); !left) print("cannot leave: " + left.error().message());
    // --- errors ---
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
