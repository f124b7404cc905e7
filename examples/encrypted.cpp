// A cluster with a key: only nodes that have the key get in.
#include <memberlist/memberlist.hpp>

#include <iostream>

using namespace std::chrono_literals;
using namespace memberlist;

// Starts a node on loopback. A key has 16, 24 or 32 bytes, for AES-128, -192 or -256.
Result<Memberlist> start(std::string name, std::string_view key) {
    Config config = Config::local();
    config.name = std::move(name);
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.tcp_timeout = 1min;  // enough even for a busy machine
    config.secret_key = to_bytes(key);
    config.log_level = LogLevel::error;
    return Memberlist::create(config);
}

int main() try {
    // Take yours from a vault or from `openssl rand`.
    const std::string_view key = "0123456789abcdef0123456789abcdef";
    const Memberlist alice = start("alice", key).value();
    const std::string seed = alice.bound_address().to_string();

    Memberlist bob = start("bob", key).value();
    bob.join(seed, 1min).value();
    std::cout << "bob is in: " << bob.member_count() << " members\n";

    Memberlist mallory = start("mallory", "a guess, 16 long").value();
    const Result<JoinSummary> joined = mallory.join(seed, 1min);
    if (joined) throw std::runtime_error("mallory got in");
    std::cout << "mallory is not: " << joined.error().message() << '\n';

    // A key of any other length is rejected before a socket is opened.
    const Result<Memberlist> eve = start("eve", "too short");
    if (eve) throw std::runtime_error("eve has started");
    std::cout << "neither is eve: " << eve.error().message() << '\n';
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
