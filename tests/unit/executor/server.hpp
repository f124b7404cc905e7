// The context of a server that catches around run(). Only the test's thread runs it.
#pragma once

#include <asio/io_context.hpp>

#include "memberlist/asio.hpp"
#include "serf/serf.hpp"
#include "unit/net/loopback_node.hpp"

namespace memberlist::test {

using namespace std::chrono_literals;

struct Mishap {};

struct Server {
    Memberlist create(Config config) {
        return Memberlist::create_on(context.get_executor(), std::move(config)).value();
    }
    serf::Serf create(serf::Config config) {
        return serf::Serf::create(std::move(config), [this](Config node) { return create(std::move(node)); })
            .value();
    }

    // Runs what is ready.
    void poll() {
        context.restart();
        while (true) {
            try {
                context.poll();
                return;
            } catch (const Mishap&) {
                ++caught;
            }
        }
    }
    bool run_until(const std::function<bool()>& holds) {
        return eventually([&] {
            poll();
            return holds();
        });
    }

    asio::io_context context;
    int caught = 0;
};

inline Config echoing(const std::string& name) {
    Config config = quick_config(name);
    config.on_request["echo"] = [](const TopicRequest& request) {
        std::ignore = request.reply(request.payload);
    };
    return config;
}

inline serf::Config serf_config(const std::string& name) {
    serf::Config config = serf::Config::lan();
    config.node = quick_config(name);
    return config;
}

inline bool is_port_free(std::uint16_t port) {
    Config config = quick_config("successor");
    config.bind_port = port;
    return Memberlist::create(config).has_value();
}

}  // namespace memberlist::test
