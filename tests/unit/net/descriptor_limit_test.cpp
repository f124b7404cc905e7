// A process with few file descriptors, or none left.
#include "net/descriptor_limit.hpp"

#include <arpa/inet.h>
#include <sys/resource.h>

#include <asio/io_context.hpp>

#include "net/bound_sockets.hpp"
#include "net/listener.hpp"
#include "support/catch.hpp"
#include "unit/net/asio_sockets.hpp"

using namespace memberlist;
using namespace memberlist::net;

namespace {

// Keeps the process from opening another file descriptor.
class NoMoreDescriptors {
public:
    NoMoreDescriptors() {
        REQUIRE(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
        const int next = ::dup(STDIN_FILENO);
        REQUIRE(next >= 0);
        ::close(next);
        rlimit lower = before_;
        lower.rlim_cur = static_cast<rlim_t>(next);
        REQUIRE(::setrlimit(RLIMIT_NOFILE, &lower) == 0);
    }
    ~NoMoreDescriptors() { ::setrlimit(RLIMIT_NOFILE, &before_); }
    NoMoreDescriptors(const NoMoreDescriptors&) = delete;
    NoMoreDescriptors& operator=(const NoMoreDescriptors&) = delete;

private:
    rlimit before_{};
};

struct Accepted final : Listener::Observer {
    void on_accepted(Socket, const SocketAddress&) override { ++count; }
    int count = 0;
};

// UBSan needs a pipe when it first checks a type, so it must see a listener's types while
// descriptors are left.
void show_types_to_ubsan() {
    asio::io_context context;
    auto sockets = bind_to_loopback(strand_of(context));
    Accepted accepted;
    const auto listener =
        std::make_shared<Listener>(strand_of(context), std::move(sockets.listening), accepted, Logger());
    listener->start();
    asio::ip::tcp::socket peer(context);
    peer.connect(to_tcp_endpoint(sockets.address));
    while (accepted.count == 0) context.run_one();
    listener->close();
}

}  // namespace

TEST_CASE("accepted streams take at most half of the descriptors") {
    const endpoint::StreamLimits usual;
    const auto same = fit_to_descriptors(usual, 1024);
    CHECK(same.accepted_max == usual.accepted_max);
    CHECK(same.accepted_per_source_max == usual.accepted_per_source_max);
    CHECK(same.push_pulls_max == usual.push_pulls_max);

    const auto fewer = fit_to_descriptors(usual, 64);
    CHECK(fewer.accepted_max == 32);
    CHECK(fewer.accepted_per_source_max == 8);
    CHECK(fewer.push_pulls_max == 16);

    const auto fewest = fit_to_descriptors(usual, 1);
    CHECK(fewest.accepted_max == 1);
    CHECK(fewest.accepted_per_source_max == 1);
    CHECK(fewest.push_pulls_max == 1);
}

TEST_CASE("without a free descriptor, a connection is closed at once, and later ones are accepted") {
    show_types_to_ubsan();
    asio::io_context context;
    auto sockets = bind_sockets(strand_of(context), *SocketAddress::parse("127.0.0.1:0"));
    REQUIRE(sockets);
    const auto address = to_tcp_endpoint(sockets->address);
    Accepted accepted;
    const auto listener =
        std::make_shared<Listener>(strand_of(context), std::move(sockets->listening), accepted, Logger());
    listener->start();
    asio::io_context peers;
    asio::ip::tcp::socket refused(peers, address.protocol()), welcome(peers, address.protocol());
    {
        const NoMoreDescriptors none;
        refused.connect(address);
        context.run_one();
        std::array<char, 1> nothing{};
        std::error_code error;
        refused.read_some(asio::buffer(nothing), error);
        CHECK(error == asio::error::eof);
        CHECK(accepted.count == 0);
    }
    welcome.connect(address);
    while (accepted.count == 0) context.run_one();
    CHECK(accepted.count == 1);
    listener->close();
}
