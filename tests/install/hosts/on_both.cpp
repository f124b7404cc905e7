// One file with both Asios. A node runs on each, and is driven with the tokens of the other.
#include <asio/thread_pool.hpp>
#include <asio/use_future.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>

#include "memberlist/asio.hpp"
#include "memberlist/boost_asio.hpp"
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

}  // namespace

int main() {
    visit_on<asio::thread_pool>(1, boost::asio::use_future);
    visit_on<boost::asio::thread_pool>(2, asio::use_future);
}
