// The threads of a node, as the system shows them.
#include <pthread.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "memberlist/memberlist.hpp"
#include "support/catch.hpp"
#include "unit/net/loopback_node.hpp"

using namespace memberlist;

namespace {

struct Thread {
    std::string name;
    std::uint64_t blocked = 0;  // signals, the first one in the lowest bit
};

std::vector<Thread> threads() {
    std::vector<Thread> all;
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
        std::ifstream status(task.path() / "status");
        Thread thread;
        for (std::string line; std::getline(status, line);) {
            if (line.starts_with("Name:\t")) thread.name = line.substr(6);
            if (line.starts_with("SigBlk:\t")) thread.blocked = std::stoull(line.substr(8), nullptr, 16);
        }
        all.push_back(thread);
    }
    return all;
}

bool blocks(const Thread& thread, int signal) { return (thread.blocked >> (signal - 1) & 1U) != 0; }

}  // namespace

TEST_CASE("a node's thread has its name, and leaves signals to the application") {
    Config config = Config::local();
    config.name = "a-rather-long-name";
    config.bind_host = "127.0.0.1";
    config.bind_port = 0;
    config.log = nullptr;
    auto node = Memberlist::create(config);
    REQUIRE(node);
    REQUIRE(node->join({}));  // by then, the thread has started and named itself
    std::size_t found = 0;
    for (const Thread& thread : threads()) {
        if (thread.name != "ml-a-rather-lon") continue;
        ++found;
        CHECK(blocks(thread, SIGTERM));
        CHECK(blocks(thread, SIGPIPE));
        CHECK_FALSE(blocks(thread, SIGSEGV));
    }
    CHECK(found == 1);
}

TEST_CASE("a thread that looks up host names is called ml-resolver, and leaves signals to the application") {
    std::array<char, 16> name{};
    sigset_t blocked{};
    Config config = test::quick_config("a");
    config.resolver = [&](const std::string&) -> Result<std::vector<IpAddress>> {
        ::pthread_getname_np(::pthread_self(), name.data(), name.size());
        ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
        return Error{Errc::resolve_failed};
    };
    auto node = Memberlist::create(config);
    REQUIRE(node);
    CHECK_FALSE(node->join({"seeds.test"}));
    CHECK(std::string(name.data()) == "ml-resolver");
    CHECK(::sigismember(&blocked, SIGTERM) == 1);
    CHECK(::sigismember(&blocked, SIGSEGV) == 0);
}
