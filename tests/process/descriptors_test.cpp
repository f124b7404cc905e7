// How a node gets its sockets from the system. This file replaces the calls that create them.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>

#include "memberlist/transports.hpp"
#include "net/own_context.hpp"
#include "net/strand.hpp"
#include "process/child.hpp"
#include "unit/net/loopback_node.hpp"

namespace {

std::atomic<int> sockets_opened = 0;
std::atomic<int> sockets_accepted = 0;
std::atomic<int> inheritable_sockets = 0;
std::atomic<int> blocking_accepts = 0;
std::atomic<int> connections_to_abort = 0;
std::atomic<const std::function<void()>*> on_refused_bind = nullptr;

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): the system's names are reserved.
extern "C" int socket(int family, int type, int protocol) noexcept {
    ++sockets_opened;
    if ((type & SOCK_CLOEXEC) == 0) ++inheritable_sockets;
    return static_cast<int>(::syscall(SYS_socket, family, type, protocol));
}

extern "C" int bind(int socket, const sockaddr* address, socklen_t size) noexcept {
    const auto result = static_cast<int>(::syscall(SYS_bind, socket, address, size));
    if (result == 0) return 0;
    if (const auto* const call = on_refused_bind.exchange(nullptr)) (*call)();
    return result;
}

extern "C" int accept4(int listening, sockaddr* peer, socklen_t* size, int flags) {
    if ((flags & SOCK_CLOEXEC) == 0) ++inheritable_sockets;
    if ((::fcntl(listening, F_GETFL) & O_NONBLOCK) == 0) ++blocking_accepts;
    const auto accepted = static_cast<int>(::syscall(SYS_accept4, listening, peer, size, flags));
    if (accepted < 0) return accepted;
    ++sockets_accepted;
    if (connections_to_abort == 0) return accepted;
    // What BSD and macOS do if the peer has reset a connection that waits.
    --connections_to_abort;
    ::close(accepted);
    errno = ECONNABORTED;
    return -1;
}

extern "C" int accept(int listening, sockaddr* peer, socklen_t* size) {
    return accept4(listening, peer, size, 0);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

namespace memberlist::test::descriptors_test {
namespace {

Config over_sockets(const std::string& name) {
    Config config = quick_config(name);
    config.push_pull_interval = Duration::zero();
    return config;
}

Config over_transport(const std::string& name) {
    Config config = over_sockets(name);
    config.transport = transports::make_transport(transports::Framing::dskit);
    return config;
}

int open_sockets() {
    int count = 0;
    for (int descriptor = 0; descriptor < 1'024; ++descriptor) {
        struct stat status {};
        if (::fstat(descriptor, &status) == 0 && S_ISSOCK(status.st_mode)) ++count;
    }
    return count;
}

TEST_CASE("every socket is created with close-on-exec") {
    const auto config_of = GENERATE(&over_sockets, &over_transport);
    sockets_opened = sockets_accepted = inheritable_sockets = 0;
    LoopbackNode a(config_of("a"));
    LoopbackNode b(config_of("b"));
    REQUIRE(a->join(b.address()));
    CHECK(sockets_opened >= 3);
    CHECK(sockets_accepted >= 1);
    CHECK(inheritable_sockets == 0);
}

TEST_CASE("a connection that is aborted while it waits neither blocks a node nor is an error") {
    const auto config_of = GENERATE(&over_sockets, &over_transport);
    std::atomic<int> complaints = 0;
    Config config = config_of("a");
    config.log = [&](const LogRecord& record) {
        if (log_line(record).find("accept") != std::string::npos) ++complaints;
    };
    LoopbackNode a(config);
    LoopbackNode b(config_of("b"));
    connections_to_abort = 1;
    CHECK_FALSE(b->join(a.address()));
    CHECK(connections_to_abort == 0);
    CHECK(b->ping(a->local_node()));
    CHECK(b->join(a.address()));
    CHECK(blocking_accepts == 0);
    CHECK(complaints == 0);
}

TEST_CASE("a child takes over the port of a parent that is still ending, as after daemon()") {
    const auto config_of = GENERATE(&over_sockets, &over_transport);
    Memberlist node = Memberlist::create(config_of("a")).value();
    Config successor = config_of("successor");
    successor.bind_port = node.bound_address().port;
    const Signal was_refused;
    const Signal has_stopped;
    // The refused call returns only when the port is free, so a slow parent fails nothing.
    const std::function<void()> let_parent_stop = [&] {
        was_refused.give();
        has_stopped.await();
    };
    const Child child([&] {
        on_refused_bind = &let_parent_stop;
        CHILD_CHECK(Memberlist::create(successor));
    });
    was_refused.await();
    node.shutdown();
    has_stopped.give();
    CHECK(child.succeeds());
}

TEST_CASE("a child keeps none of the parent's connections open") {
    const auto config_of = GENERATE(&over_sockets, &over_transport);
    const int before = open_sockets();
    LoopbackNode a(config_of("a"));
    LoopbackNode b(config_of("b"));
    REQUIRE(b->join(a.address()));
    a->on_message("topic", [](const TopicMessage&) {});
    REQUIRE(b->send("a", "topic", "text", SendMode::stream));  // its connection lasts
    CHECK(Child([&] { CHILD_CHECK(open_sockets() == before); }).succeeds());
}

TEST_CASE("a child keeps a descriptor that has the number of a closed socket that still exists") {
    const net::OwnContext context;
    const net::Strand strand(context.make_reactor(), net::Strand::Thread::ours);
    std::error_code error;
    net::Socket socket = strand.open(AF_INET, net::Socket::Kind::datagrams, error);
    const int number = socket.handle();
    socket.close();
    REQUIRE(::dup2(STDERR_FILENO, number) == number);
    CHECK(Child([&] { CHILD_CHECK(::close(number) == 0); }).succeeds());
    ::close(number);
}

TEST_CASE("create() reports a lack of descriptors as an error, whichever one is missing") {
    const Child child([] {
        rlimit limit{};
        CHILD_CHECK(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
        for (limit.rlim_cur = 3;; ++limit.rlim_cur) {
            CHILD_CHECK(limit.rlim_cur < 256 && ::setrlimit(RLIMIT_NOFILE, &limit) == 0);
            const auto node = Memberlist::create(quick_config("a"));
            if (node) return;
            CHILD_CHECK(node.error().code == Errc::bind_failed);
        }
    });
    CHECK(child.succeeds());
}

}  // namespace
}  // namespace memberlist::test::descriptors_test
