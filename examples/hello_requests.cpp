// The tutorial's second step (docs/guide/first-cluster.md). The member of hello.cpp now answers a
// request, greets the members that it finds, and leaves on SIGTERM or Ctrl-C.
#include <memberlist/memberlist.hpp>

#include <fstream>
#include <iostream>

#include "signals.hpp"

using namespace memberlist;
using namespace std::chrono_literals;

// Writes a line in one piece, because several threads print.
void print(const std::string& line) { std::cout << line + '\n' << std::flush; }

Bytes read_key(const std::string& path) {
    std::string text;
    if (!(std::ifstream(path) >> text)) throw std::runtime_error("cannot read a key from " + path);
    return parse_key(text).value();
}

void print_event(const Event& event) {
    if (const auto* joined = std::get_if<NodeJoined>(&event))
        print(joined->node.name + " joined from " + joined->node.address.to_string());
    if (const auto* gone = std::get_if<NodeLeft>(&event))
        print(gone->node.name + (gone->graceful ? " left" : " failed"));
}

// --- answering ---
void answer_greeting(const TopicRequest& request) {
    const std::string greeting = "hello, " + std::string(as_text(request.payload));
    if (const Result<void> sent = request.reply(greeting); !sent)
        print("cannot reply: " + sent.error().message());
}

// --- asking ---
void greet_all(Memberlist& node) {
    const std::string own_name = node.local_node().name;
    for (const Node& member : node.members()) {
        const Result<Bytes> reply = node.request(member.name, "greet", own_name, 10s);
        if (reply) {
            print(member.name + " says: " + std::string(as_text(*reply)));
        } else {
            print(member.name + " gives no greeting: " + reply.error().message());
        }
    }
}

// --- the program ---
int main(int argc, char** argv) try {
    if (argc < 5) {
        std::cerr << "usage: hello_requests NAME IP:PORT LABEL KEY-FILE [SEED...]\n";
        return 2;
    }
    const SocketAddress address = SocketAddress::parse(argv[2]).value();
    Config config = Config::own_cluster(argv[3], read_key(argv[4]));
    config.name = argv[1];
    config.bind_host = address.ip.to_string();
    config.bind_port = address.port;
    config.seeds.assign(argv + 5, argv + argc);
    config.log_level = LogLevel::warn;
    config.on_event = print_event;

    // --- from start to stop ---
    config.on_request["greet"] = answer_greeting;

    const Signals signals;
    Memberlist node = Memberlist::create(config).value();
    node.wait_until_ready(30s).value();
    greet_all(node);
    signals.wait();
    if (const auto left = node.leave(20s); !left) std::cerr << left.error().message() << '\n';
    // --- errors ---
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
