// A member of your own cluster, as it runs in production: it joins, answers requests, and leaves on
// SIGTERM. Give all members the same seeds, and the same key from `memberlist-agent keygen`.
#include <pthread.h>
#include <signal.h>

#include <memberlist/memberlist.hpp>

#include <fstream>
#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

int main(int argc, char** argv) try {
    if (argc < 4) return std::cerr << "usage: hello NAME IP:PORT KEY-FILE SEED...\n", 2;
    Config base = Config::lan();
    base.name = argv[1];
    const SocketAddress bind = SocketAddress::parse(argv[2]).value();
    base.bind_host = bind.ip.to_string();
    base.bind_port = bind.port;
    std::string key;
    if (!(std::ifstream(argv[3]) >> key)) return std::cerr << "cannot read a key from " << argv[3] << '\n', 2;
    const std::vector<std::string> seeds(argv + 4, argv + argc);

    // Blocked before the first thread starts, so that only sigwait() receives them.
    sigset_t signals;
    sigemptyset(&signals);
    for (const int number : {SIGINT, SIGTERM}) sigaddset(&signals, number);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    const auto serve_until_sigterm = [&signals](Memberlist& node) {
        for (const Node& member : node.members()) {
            const Result<Bytes> reply = node.request(member.name, "greet", "", 30s);
            std::cout << member.name << ": " << (reply ? as_text(*reply) : reply.error().message()) << '\n';
        }
        std::cout << "ready at " << node.local_node().address.to_string() << std::endl;
        int number = 0;
        sigwait(&signals, &number);
    };

    // --- from start to stop ---
    Config config = Config::own_cluster("hello", parse_key(key).value(), base);  // base: our name
    config.seeds = seeds;
    config.on_request["greet"] = [](const TopicRequest& request) { std::ignore = request.reply("hello"); };
    Memberlist node = Memberlist::create(config).value();
    node.wait_until_ready(30s).value();
    serve_until_sigterm(node);  // your code
    node.leave(20s).value();
    // --- errors ---
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
