// One file with both Asios. A node runs on each, and is driven with the tokens of the other.
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>

#include "memberlist/asio.hpp"
#include "memberlist/boost_asio.hpp"
#include "serf/asio.hpp"
#include "serf/boost_asio.hpp"
#include "visit.hpp"

namespace {

template <class Pool, class UseFuture>
void visit_on(int number, const UseFuture& use_future) {
    Pool pool(1);
    auto node = memberlist::Memberlist::create_on(pool.get_executor(), host::config_of_node(number)).value();
    memberlist::async_join(node, host::seeds(), host::patience, use_future).get();
    auto reply = memberlist::async_request(node, host::go_node, host::go_topic,
                                           memberlist::to_bytes(std::string_view(host::own_topic)),
                                           host::patience, memberlist::SendMode::automatic, use_future);
    host::require_reply(reply.get());
    memberlist::async_leave(node, host::patience, use_future).get();
    node.shutdown();
    pool.join();
}

template <class UseFuture>
void use_serf(const UseFuture& use_future) {
    namespace serf = memberlist::serf;
    const serf::EventChannel events;
    serf::Config config = serf::Config::local();
    config.node.name = "alone";
    config.node.bind_host = "127.0.0.1";
    config.node.bind_port = 0;
    config.events = events;
    const serf::Serf node = serf::Serf::create(config).value();
    async_wait_until_ready(node, host::patience, use_future).get();
    async_set_tags(node, {{"role", "web"}}, use_future).get();
    host::require(async_next(events, use_future).get().sequence == 1, "a channel has the node's first event");
}

}  // namespace

int main() {
    visit_on<asio::thread_pool>(1, boost::asio::use_future);
    visit_on<boost::asio::thread_pool>(2, asio::use_future);
    use_serf(asio::use_future);
    use_serf(boost::asio::use_future);
}
