// The cache as a service: an HTTP server, and keys that SIGHUP replaces. serve.cpp and
// serve_async.cpp run it, and examples/README.md shows how to use it.
#pragma once

#include <httplib.h>
#include <memberlist/status.hpp>

#include <charconv>
#include <fstream>
#include <iostream>
#include <sstream>
#include <thread>

#include "cache.hpp"

struct Options {
    std::string name;
    memberlist::SocketAddress address;
    std::uint16_t http_port = 0;
    std::string keys_file;
    std::vector<std::string> seeds;
};

inline std::uint16_t parse_port(const std::string& text) {
    std::uint16_t port = 0;
    const char* const end = text.data() + text.size();
    const std::from_chars_result parsed = std::from_chars(text.data(), end, port);
    if (parsed.ec != std::errc{} || parsed.ptr != end) throw std::runtime_error("not a port: " + text);
    return port;
}

inline Options parse_options(int argc, char** argv) {
    if (argc < 5)
        throw std::runtime_error("usage: " + std::string(argv[0]) +
                                 " NAME IP:PORT HTTP-PORT KEYS-FILE [SEED...]");
    return {.name = argv[1],
            .address = memberlist::SocketAddress::parse(argv[2]).value(),
            .http_port = parse_port(argv[3]),
            .keys_file = argv[4],
            .seeds = std::vector<std::string>(argv + 5, argv + argc)};
}

// The file has one key per line. The first one encrypts.
inline memberlist::Result<std::vector<memberlist::Bytes>> read_keys(const std::string& path) {
    std::ostringstream text;
    if (!(text << std::ifstream(path).rdbuf()))
        return memberlist::Error(memberlist::Errc::invalid_key, "cannot read " + path);
    return memberlist::parse_keys(text.str());
}

inline memberlist::Config make_config(const Options& options) {
    const std::vector<memberlist::Bytes> keys = read_keys(options.keys_file).value();
    memberlist::Config config = memberlist::Config::own_cluster("cache", keys.front());
    // During a rotation, the other members may encrypt with any key in the file.
    config.keyring = memberlist::Keyring::create(keys.front(), keys).value();
    config.name = options.name;
    config.bind_host = options.address.ip.to_string();
    config.bind_port = options.address.port;
    config.seeds = options.seeds;
    return config;
}

class Service {
public:
    explicit Service(const Options& options) : keys_file_(options.keys_file), cache_(make_config(options)) {
        server_.Get("/metrics", std::bind_front(&Service::get_metrics, this));
        server_.Get("/(.+)", std::bind_front(&Service::get_value, this));
        server_.Put("/(.+)", std::bind_front(&Service::put_value, this));
        if (!server_.bind_to_port("0.0.0.0", options.http_port))
            throw std::runtime_error("cannot listen on port " + std::to_string(options.http_port));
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
        const auto keys = read_keys(keys_file_);
        const memberlist::Result<void> replaced = keys ? node().keyring()->replace(*keys) : keys.error();
        std::cerr << keys_file_ << ": " << (replaced ? "read again" : replaced.error().message()) << '\n';
    }
    memberlist::Memberlist& node() { return cache_.node(); }

private:
    static void respond(httplib::Response& response, int status, const std::string& text) {
        response.status = status;
        response.set_content(text, "text/plain");
    }

    void get_metrics(const httplib::Request&, httplib::Response& response) {
        respond(response, 200, memberlist::prometheus_text(node()));
    }

    void get_value(const httplib::Request& request, httplib::Response& response) {
        const Cache::Reply value = cache_.get(request.matches[1]);
        if (!value) {
            respond(response, 503, value.error().message());
        } else if (value->empty()) {
            respond(response, 404, "no such key");
        } else {
            respond(response, 200, std::string(memberlist::as_text(*value)));
        }
    }

    void put_value(const httplib::Request& request, httplib::Response& response) {
        const Cache::Reply stored = cache_.put(request.matches[1], request.body);
        if (stored) {
            response.status = 204;
        } else {
            respond(response, 503, stored.error().message());
        }
    }

    const std::string keys_file_;
    Cache cache_;
    httplib::Server server_;
    std::jthread http_;
};
