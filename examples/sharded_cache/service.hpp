// The cache as a service: an HTTP server, and keys that SIGHUP replaces. serve.cpp and
// serve_async.cpp run it, and docs/guide/hash-ring.md shows how to use it.
#pragma once

#include <httplib.h>
#include <memberlist/status.hpp>

#include <fstream>
#include <iostream>
#include <thread>

#include "cache.hpp"

class Service {
public:
    Service(int argc, char** argv) : keys_file_(argv[4]), cache_(config_from({argv + 1, argv + argc})) {
        route();
        if (!server_.bind_to_port("0.0.0.0", std::stoi(argv[3])))
            throw std::runtime_error("HTTP port in use");
        http_ = std::jthread([this] { server_.listen_after_bind(); });
        while (!server_.is_running()) std::this_thread::yield();  // or stop() has no effect
    }
    ~Service() { stop_serving(); }

    // Finishes the open HTTP requests. Call it before the leave, after which they would fail.
    void stop_serving() {
        if (!http_.joinable()) return;
        server_.stop();
        http_.join();
    }

    // Keeps the old keys if the file is not valid.
    void reread_keys() {
        const auto read = read_keys();
        std::cerr << keys_file_ << ": " << (read ? "read again" : read.error().message()) << '\n';
    }
    memberlist::Memberlist& node() { return cache_.node(); }

private:
    // One key per line. The first one encrypts.
    memberlist::Result<void> read_keys() {
        std::ifstream file(keys_file_);
        const auto keys = memberlist::parse_keys(std::string(std::istreambuf_iterator<char>(file), {}));
        return keys ? keyring_->replace(*keys) : keys.error();
    }

    memberlist::Config config_from(const std::vector<std::string>& arguments) {
        read_keys().value();
        auto config = memberlist::Config::own_cluster("cache", {});  // the keys are in the keyring
        config.name = arguments[0];
        const auto bind = memberlist::SocketAddress::parse(arguments[1]).value();
        config.bind_host = bind.ip.to_string();
        config.bind_port = bind.port;
        config.seeds.assign(arguments.begin() + 4, arguments.end());  // joined in the background
        config.keyring = keyring_;
        return config;
    }

    void route() {
        server_.Get("/metrics", [this](const httplib::Request&, httplib::Response& reply) {
            reply.set_content(memberlist::prometheus_text(node()), "text/plain");
        });
        server_.Get("/(.+)", [this](const httplib::Request& request, httplib::Response& reply) {
            const auto value = cache_.get(request.matches[1]);
            const std::string text =
                value ? std::string(memberlist::as_text(*value)) : value.error().message();
            reply.status = !value ? 503 : text.empty() ? 404 : 200;
            reply.set_content(text.empty() ? "no such key" : text, "text/plain");
        });
        server_.Put("/(.+)", [this](const httplib::Request& request, httplib::Response& reply) {
            const auto stored = cache_.put(request.matches[1], request.body);
            reply.status = stored ? 204 : 503;
            if (!stored) reply.set_content(stored.error().message(), "text/plain");
        });
    }

    const std::string keys_file_;
    const std::shared_ptr<memberlist::Keyring> keyring_ = std::make_shared<memberlist::Keyring>();
    Cache cache_;
    httplib::Server server_;
    std::jthread http_;
};
