// go_requests HOST:PORT: joins go-peers called go-1 and go-2, and exchanges requests both ways. The
// cluster's key is in MEMBERLIST_ENCRYPT, if it has one.
#include <cstdlib>
#include <iostream>
#include <tuple>

#include "memberlist/memberlist.hpp"

using namespace std::chrono_literals;
using namespace memberlist;

int main(int argc, char** argv) {
    if (argc != 2) return 2;
    Config config = Config::production();
    config.name = "cpp-1";
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    if (const char* const key = std::getenv("MEMBERLIST_ENCRYPT")) config.secret_key = parse_key(key).value();
    config.on_request["echo"] = [](const TopicRequest& request) {
        std::ignore = request.reply(request.payload);
    };
    config.on_request["large"] = [](const TopicRequest& request) {
        std::ignore = request.reply(Bytes(90'000, 'x'));
    };
    Memberlist node = Memberlist::create(config).value();
    node.join(argv[1], 1min).value();

    int failures = 0;
    const auto expect = [&](const char* topic, const std::string& payload, const std::string& expected,
                            SendMode mode = SendMode::automatic) {
        const auto reply = node.request("go-1", topic, payload, 2min, mode);
        const std::string got = reply ? std::string(as_text(*reply)) : reply.error().code.message();
        std::cout << (got == expected ? "ok      " : "FAILED  ") << topic << ": " << got.substr(0, 60)
                  << '\n';
        failures += got != expected;
    };
    const std::string large(90'000, 'x');
    expect("interop", "small", "small");
    expect("interop", "on a stream", "on a stream", SendMode::stream);
    expect("interop", large, large);
    expect("other", "", make_error_code(Errc::unhandled_topic).message());
    expect("ask-back", "echo", "from go-1");
    expect("ask-back", "large", large);
    expect("ask-back", "other", "no handler");
    // It answers once gossip has told it about us.
    for (int tries = 0; tries < 600 && !node.request("go-2", "interop", "", 200ms);) ++tries;
    node.leave(1min).value();
    return failures;
}
