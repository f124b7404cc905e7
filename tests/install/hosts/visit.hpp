// What all hosts do: join the Go cluster of hosts.sh, exchange a request and leave. It compiles
// without exceptions. Every failure ends the program; the timeouts only end a test that hangs.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <string>
#include <tuple>

#include "memberlist/memberlist.hpp"

namespace host {

inline constexpr std::chrono::minutes patience{2};

// On this topic, the Go node sends us a request on the topic in the payload, and returns our reply.
inline constexpr const char* go_node = "go-1";
inline constexpr const char* go_topic = "ask-back";
inline constexpr const char* own_topic = "echo";

inline void require(bool holds, const char* claim) {
    if (holds) return;
    std::fprintf(stderr, "not true: %s\n", claim);
    std::_Exit(1);
}

inline void require_reply(const memberlist::Bytes& reply) {
    require(memberlist::as_text(reply) == "from go-1", "the Go node returns our reply");
}

inline std::string from_environment(const char* name) {
    const char* const value = std::getenv(name);
    require(value != nullptr, "hosts.sh has set the environment");
    return value;
}

inline std::vector<std::string> seeds() { return {from_environment("HOST_SEED")}; }

// hosts.sh expects to see the nodes from number 1 on leave.
inline memberlist::Config config_of_node(int number) {
    auto config = memberlist::Config::production();
    config.name = from_environment("HOST_NAME") + '-' + std::to_string(number);
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.secret_key = memberlist::parse_key(from_environment("HOST_KEY")).value();
    config.on_request[own_topic] = [](const memberlist::TopicRequest& request) {
        std::ignore = request.reply(request.payload);
    };
    return config;
}

inline void join_and_ask(memberlist::Memberlist& node) {
    node.join(seeds(), patience).value();
    require_reply(node.request(go_node, go_topic, own_topic, patience).value());
}

inline void visit(memberlist::Config config) {
    auto node = memberlist::Memberlist::create(std::move(config)).value();
    join_and_ask(node);
    node.leave(patience).value();
}

}  // namespace host
