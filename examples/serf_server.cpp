// A server on Asio that is a member of a Serf cluster. The node and all coroutines share one
// thread. A client that connects gets a line for each ready server: its name, and how many clients
// it has had. After SIGTERM or Ctrl-C, the server leaves the cluster and stops.
#include <asio/co_spawn.hpp>
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/redirect_error.hpp>
#include <asio/signal_set.hpp>
#include <asio/use_awaitable.hpp>
#include <asio/write.hpp>
#include <serf/asio.hpp>

#include <csignal>
#include <functional>
#include <iostream>

namespace serf = memberlist::serf;
using namespace std::chrono_literals;
using asio::use_awaitable;
using asio::ip::tcp;
using memberlist::Executor;
using memberlist::Memberlist;
using memberlist::Result;
using memberlist::with_detail;

void report(const Result<void>& result) {
    if (!result) std::cerr << result.error().message() << '\n';
}

// Prints the exception with which a coroutine has ended, if any.
void report_exception(const std::exception_ptr& thrown) try {
    if (thrown) std::rethrow_exception(thrown);
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
}

class Server {
public:
    Server(serf::Serf node, tcp::acceptor acceptor)
        : node_(std::move(node)), acceptor_(std::move(acceptor)) {}

    // --- the loop ---
    // Returns when the node has stopped.
    asio::awaitable<void> handle_events(serf::EventChannel events) {
        while (const auto record = co_await async_next(events, with_detail(use_awaitable))) {
            if (const auto* change = std::get_if<serf::MemberEvent>(&record->event)) {
                for (const serf::Member& member : change->members)
                    std::cout << serf::member_change_name(change->change) << ' ' << member.name << std::endl;
            } else if (const auto* query = std::get_if<serf::Query>(&record->event)) {
                const std::string count = std::to_string(clients_);
                if (query->name == "clients") report(node_.respond(*query, memberlist::as_bytes(count)));
            }
        }
    }
    // --- end ---

    // Joins the cluster, tells it that this server is ready, and accepts clients.
    asio::awaitable<void> serve() {
        co_await async_wait_until_ready(node_, memberlist::no_timeout, use_awaitable);
        // A variable, because GCC 12 rejects a braced list inside co_await.
        const serf::Tags ready{{"state", "ready"}};
        report(co_await async_set_tags(node_, ready, with_detail(use_awaitable)));

        while (acceptor_.is_open()) {
            std::error_code error;
            tcp::socket client = co_await acceptor_.async_accept(asio::redirect_error(use_awaitable, error));
            if (error == asio::error::operation_aborted) break;
            if (error) throw std::system_error(error);
            ++clients_;
            asio::co_spawn(acceptor_.get_executor(), answer(std::move(client)), report_exception);
        }
    }

    // --- stopping ---
    asio::awaitable<void> stop_after_signal(asio::signal_set& signals) {
        co_await signals.async_wait(use_awaitable);
        acceptor_.close();
        report(co_await async_leave(node_, 15s, with_detail(use_awaitable)));
        node_.shutdown();  // only asks the node to stop; the end of the channel says when it has
    }
    // --- end ---

private:
    // --- asking ---
    asio::awaitable<void> answer(tcp::socket client) {
        const std::vector<serf::Member> ready = node_.find_members([](const serf::MemberView& member) {
            return member.status == serf::MemberStatus::alive && member.tag("state") == "ready";
        });
        serf::QueryOptions options;
        options.tags = {{"state", "^ready$"}};
        const serf::QueryReplies replies =
            co_await async_query(node_, "clients", "", options, /*enough=*/ready.size(), use_awaitable);

        std::string lines;
        for (const auto& [name, count] : replies.answers)
            lines += name + ' ' + std::string(memberlist::as_text(count)) + '\n';
        co_await asio::async_write(client, asio::buffer(lines), use_awaitable);
    }
    // --- end ---

    serf::Serf node_;
    tcp::acceptor acceptor_;
    std::size_t clients_ = 0;
};

int main(int argc, char** argv) try {
    if (argc < 4) {
        std::cerr << "usage: serf_server NAME GOSSIP-IP:PORT CLIENT-IP:PORT [SEED...]\n";
        return 2;
    }
    const auto gossip = memberlist::SocketAddress::parse(argv[2]).value();
    const auto clients = memberlist::SocketAddress::parse(argv[3]).value();

    serf::Config config = serf::Config::lan();
    config.node.name = argv[1];
    config.node.bind_host = gossip.ip.to_string();
    config.node.bind_port = gossip.port;
    config.node.seeds.assign(argv + 4, argv + argc);
    config.tags = {{"state", "starting"}};

    // --- creating ---
    asio::io_context context;  // declared first, because it must outlive the node
    const serf::EventChannel events;
    config.events = events;
    const auto on_context = std::bind_front(Memberlist::create_on, Executor(context.get_executor()));
    const serf::Serf node = serf::Serf::create(config, on_context).value();
    // --- end ---

    asio::signal_set signals(context, SIGINT, SIGTERM);
    tcp::acceptor acceptor(context,
                           tcp::endpoint(asio::ip::make_address(clients.ip.to_string()), clients.port));
    std::cout << "gossip " << node.memberlist().bound_address().to_string() << '\n';
    std::cout << "clients " << acceptor.local_endpoint() << std::endl;
    Server server(node, std::move(acceptor));

    asio::co_spawn(context, server.serve(), [](const std::exception_ptr& thrown) {
        report_exception(thrown);
        if (thrown) std::raise(SIGTERM);  // a server that cannot serve leaves the cluster
    });
    asio::co_spawn(context, server.stop_after_signal(signals), report_exception);
    // --- running ---
    asio::co_spawn(context, server.handle_events(events), [&context](const std::exception_ptr& thrown) {
        report_exception(thrown);
        context.stop();
    });
    context.run();
    // --- end ---
    std::cout << "stopped\n";
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
