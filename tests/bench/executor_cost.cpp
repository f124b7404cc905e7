// The CPU time that a node spends on a ping and on a request, on its own thread and on an executor.
//
// A child process asks, one at a time, so the time of this process is that of the answering node.
// The two kinds of node take turns. The program uses only the public API, so it can
// measure an earlier release, too.
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <asio/io_context.hpp>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>
#include <thread>
#include <tuple>
#include <vector>

#include "memberlist/asio.hpp"

namespace {

using namespace memberlist;
using namespace std::chrono_literals;

constexpr int calls = 10'000;
constexpr int rounds = 7;

Config config_of(const std::string& name) {
    Config config = Config::lan();
    config.name = name;
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.log = nullptr;
    config.on_request["greet"] = [](const TopicRequest& request) { std::ignore = request.reply("hello"); };
    return config;
}

int ask(const std::string& kind, const std::string& address) {
    Memberlist node = Memberlist::create(config_of("asking")).value();
    node.join(address).value();
    const Node peer = node.find_node("answering").value();
    for (int i = 0; i < calls; ++i) {
        const bool is_answered = kind == "ping" ? node.ping(peer).has_value()
                                                : node.request(peer.name, "greet", "", 5s).has_value();
        if (!is_answered) return 1;
    }
    return 0;
}

double microseconds_per_call(const char* program, const char* kind, bool is_on_executor) {
    asio::io_context context(1);
    const Config config = config_of("answering");
    Memberlist node = is_on_executor ? Memberlist::create_on(context.get_executor(), config).value()
                                     : Memberlist::create(config).value();
    const std::jthread runner([&] { context.run(); });
    const std::string address = node.bound_address().to_string();
    const std::clock_t start = std::clock();
    const pid_t child = ::fork();
    if (child == 0) {
        ::execl(program, program, kind, address.c_str(), nullptr);
        std::_Exit(1);
    }
    int status = 1;
    if (child < 0 || ::waitpid(child, &status, 0) != child || status != 0) {
        std::puts("FAILED: a call was not answered");
        std::exit(1);
    }
    const double seconds = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
    node.shutdown();
    return seconds * 1e6 / calls;
}

void report(const char* kind, const char* function, std::vector<double> times) {
    std::ranges::sort(times);
    std::printf("%-8s %-12s %5.1f us (%.1f to %.1f)\n", kind, function, times[times.size() / 2],
                times.front(), times.back());
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception ends the program, which is a failure.
int main(int count, char** arguments) {
    if (count == 3) return ask(arguments[1], arguments[2]);
    for (const char* kind : {"ping", "request"}) {
        std::vector<double> on_thread;
        std::vector<double> on_executor;
        for (int round = 0; round < rounds; ++round) {
            on_thread.push_back(microseconds_per_call(arguments[0], kind, false));
            on_executor.push_back(microseconds_per_call(arguments[0], kind, true));
        }
        report(kind, "create()", on_thread);
        report(kind, "create_on()", on_executor);
    }
}
