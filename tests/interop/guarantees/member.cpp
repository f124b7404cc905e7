// The C++ member of the scenarios. members.py describes its arguments and commands, and
// interop/guarantee-peer is the same program in Go.
#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <iterator>
#include <mutex>
#include <random>
#include <sstream>
#include <thread>
#include <tuple>

#include "memberlist/memberlist.hpp"

using namespace std::chrono_literals;
using namespace memberlist;

namespace {

using Words = std::vector<std::string>;
constexpr Duration hang_timeout = 10min;

void print(const std::string& line) {
    static std::mutex mutex;
    const std::lock_guard lock(mutex);
    std::cout << line << '\n' << std::flush;
}

// The label, a blank, and bytes that cannot be compressed.
std::string payload(const std::string& label, const std::string& size) {
    std::string data(std::stoul(size), ' ');
    std::minstd_rand random(std::random_device{}());
    for (char& byte : data) byte = static_cast<char>(random());
    return data.replace(0, label.size() + 1, label + ' ');
}

std::string describe(const TopicMessage& message) {
    const std::string_view text = as_text(message.payload);
    return std::string(text.substr(0, text.find(' '))) + ' ' + std::to_string(text.size());
}

template <class T>
std::string outcome(const Result<T>& result) {
    if (result) return "ok";
    const auto code = static_cast<Errc>(result.error().code.value());
    return result.error().code == code ? std::string(errc_name(code)) : result.error().message();
}

Duration milliseconds_of(const std::string& text) { return std::chrono::milliseconds(std::stoll(text)); }

class Handler {
public:
    void on_request(const TopicRequest& request) {
        const std::lock_guard lock(mutex_);
        print("request " + describe(request));
        if (request.topic == "hold" && !is_released_)
            held_.push_back(request);
        else
            std::ignore = request.topic == "fail" ? request.fail("sold out") : request.reply(request.payload);
    }
    std::string release() {
        const std::lock_guard lock(mutex_);
        is_released_ = true;
        for (const TopicRequest& request : held_) std::ignore = request.reply(request.payload);
        return "ok";
    }

private:
    std::mutex mutex_;
    std::vector<TopicRequest> held_;
    bool is_released_ = false;
};

std::string run_on_table(Table table, const std::string& verb, const Words& args) {
    if (verb == "set") return outcome(table.set(args[0], args[1]));
    if (verb == "lease") return outcome(table.set_with_ttl(args[0], args[1], milliseconds_of(args[2])));
    if (verb == "erase") return outcome(table.erase(args[0]));
    if (verb == "sync") return outcome(table.sync(hang_timeout));
    if (verb != "entries") return "unknown command";
    std::string text;
    for (const TableEntry& entry : table.snapshot().entries())
        text += entry.member + '/' + entry.key + '=' + entry.value + ' ';
    return text;
}

std::string run(Memberlist& node, Handler& handler, const std::string& verb, const Words& args) {
    if (verb == "join") return outcome(node.join(args[0], hang_timeout));
    if (verb == "members") return std::to_string(node.member_count());
    if (verb == "send") return outcome(node.send(args[0], "news", payload(args[1], args[2])));
    if (verb == "post") return outcome(node.post(args[0], "news", payload(args[1], args[2])));
    if (verb == "broadcast")
        return outcome(node.broadcast("news", payload(args[0], args[1]), args.size() > 2 ? args[2] : ""));
    if (verb == "request") {
        const std::string sent = payload(args[2], args[3]);
        const auto reply = node.request(args[0], args[1], sent, milliseconds_of(args[4]));
        return reply && as_text(*reply) != sent ? "another reply" : outcome(reply);
    }
    if (verb == "release") return handler.release();
    if (verb == "leave") {
        const auto left = node.leave(hang_timeout);
        node.shutdown();
        return outcome(left);
    }
    return run_on_table(node.table("t", {.total_bytes = 8'192}), verb, args);
}

Config config_of(const Words& args, Handler& handler) {
    Config config = Config::lan();
    config.name = args[0];
    config.bind_host = args[1];
    config.bind_port = static_cast<std::uint16_t>(std::stoul(args[2]));
    config.advertise = SocketAddress::parse(args[1] + ':' + args[3]).value();
    config.suspicion_mult = static_cast<std::uint32_t>(std::stoul(args[4]));
    config.gossip_interval = 50ms;
    config.tcp_timeout = hang_timeout;
    if (args[5] == "sealed") {
        config.label = "blue";
        config.secret_key = Bytes(32, 'k');
    } else {
        config.compression = CompressionMethod::none;
    }
    config.on_message["news"] = [](const TopicMessage& message) { print("message " + describe(message)); };
    for (const char* const topic : {"echo", "fail", "hold"})
        config.on_request[topic] = [&handler](const TopicRequest& request) { handler.on_request(request); };
    return config;
}

}  // namespace

int main(int argc, char** argv) {
    if (argc != 7) return 2;
    std::cin.tie(nullptr);  // or each read would flush the output without its lock
    Handler handler;
    Memberlist node = Memberlist::create(config_of({argv + 1, argv + argc}, handler)).value();
    for (std::string line; std::getline(std::cin, line);) {
        std::istringstream in(line);
        const Words words(std::istream_iterator<std::string>(in), {});
        std::thread([&, words] {
            print(words[0] + ' ' + run(node, handler, words[1], {words.begin() + 2, words.end()}));
        }).detach();
    }
    std::_Exit(0);  // commands may still be waiting
}
